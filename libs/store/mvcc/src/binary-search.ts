// The one binary search of this package.

/** The first position from `from` on and before `to` that passes a test which all later ones pass too; else `to`. */
export function firstPassing(from: number, to: number, passes: (position: number) => boolean): number {
  let low = from;
  for (let high = to; low < high;) {
    const middle = (low + high) >> 1;
    if (passes(middle)) high = middle;
    else low = middle + 1;
  }
  return low;
}
