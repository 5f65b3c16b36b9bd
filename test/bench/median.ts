// The median of several rounds.

/** Figures that are missing do not count; undefined when all are. */
export function median(figures: readonly (number | undefined)[]): number | undefined {
  const sorted = figures.filter((figure) => figure !== undefined).sort((a, b) => a - b);
  const middle = sorted.length >> 1;
  const [below, upper] = [sorted[middle - 1], sorted[middle]];
  return sorted.length % 2 === 1 || below === undefined || upper === undefined ? upper : (below + upper) / 2;
}
