// For work that is written in steps, where the caller has no reason to pause between them.

export function runToEnd<T>(steps: Iterator<unknown, T>): T {
  for (;;) {
    const next = steps.next();
    if (next.done === true) return next.value;
  }
}
