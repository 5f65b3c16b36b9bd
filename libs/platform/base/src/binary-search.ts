// Binary search over positions, like Go's `sort.Search`.

/**
 * Returns the first position in [from, to) that passes the test, or `to` if none does. Every position after one that
 * passes must pass too. The range has fewer than 2^32 positions, which may themselves be larger.
 */
export function firstPassing(from: number, to: number, passes: (position: number) => boolean): number {
  let low = from;
  let high = to;
  while (low < high) {
    const middle = low + ((high - low) >>> 1);
    if (passes(middle)) high = middle;
    else low = middle + 1;
  }
  return low;
}
