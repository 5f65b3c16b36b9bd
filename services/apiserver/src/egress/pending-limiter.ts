// Limits pending requests per target server, so that a hanging server cannot use up the capacity of the others.

export class PendingLimiter {
  readonly #pendingMax: number;
  readonly #counts = new Map<string, number>();

  constructor(pendingMax: number) {
    this.#pendingMax = pendingMax;
  }

  /** Acquires a slot and returns an idempotent release function. Undefined if the limit is reached. */
  enter(key: string): (() => void) | undefined {
    const count = this.#counts.get(key) ?? 0;
    if (count >= this.#pendingMax) return undefined;
    this.#counts.set(key, count + 1);
    let isHeld = true;
    return () => {
      if (!isHeld) return;
      isHeld = false;
      const left = (this.#counts.get(key) ?? 1) - 1;
      if (left === 0) this.#counts.delete(key);
      else this.#counts.set(key, left);
    };
  }
}
