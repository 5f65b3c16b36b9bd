// Reduces the faults of a failed run to a set from which none can be removed.

/**
 * Yields sets to try, and is told whether each still fails. `faults` are in the order in which they acted. Most
 * failures need one fault, usually the last, so those are tried first.
 */
export function* shrink<Item>(faults: readonly Item[]): Generator<readonly Item[], readonly Item[], boolean> {
  if (faults.length <= 1) return faults;
  for (const fault of faults.toReversed()) if (yield [fault]) return [fault];
  let kept = faults;
  // One fault can hide the need for another, so each removal starts the round again.
  for (let at = 0; at < kept.length && kept.length > 2; at++) {
    const fewer = kept.toSpliced(at, 1);
    if (!(yield fewer)) continue;
    kept = fewer;
    at = -1;
  }
  return kept;
}
