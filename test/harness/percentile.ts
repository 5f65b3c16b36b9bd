// Percentiles of measurements, for benchmarks and checkers.

/** By the nearest rank. NaN without values. */
export function percentile(values: readonly number[], percent: number): number {
  return values.toSorted((a, b) => a - b)[Math.ceil((values.length * percent) / 100) - 1] ?? Number.NaN;
}
