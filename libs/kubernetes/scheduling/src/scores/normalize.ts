// Normalizes raw scores to 0 … 100, in place.
import { nodeScoreMax } from "../limits.ts";

/** Largest becomes 100; with `reverse` the largest becomes 0. All zero: all 0, or all 100 reversed. */
export function normalizeScores(raw: Float64Array, reverse = false): Float64Array {
  let largest = 0;
  for (let i = 0; i < raw.length; i++) largest = Math.max(largest, raw[i] as number);
  if (largest === 0) return raw.fill(reverse ? nodeScoreMax : 0);
  for (let i = 0; i < raw.length; i++) {
    const scaled = Math.floor(((raw[i] as number) * nodeScoreMax) / largest);
    raw[i] = reverse ? nodeScoreMax - scaled : scaled;
  }
  return raw;
}

/** Smallest becomes 0 and largest 100; all equal: all 0. */
export function normalizeRange(raw: Float64Array): Float64Array {
  let smallest = Number.POSITIVE_INFINITY;
  let largest = Number.NEGATIVE_INFINITY;
  for (let i = 0; i < raw.length; i++) {
    smallest = Math.min(smallest, raw[i] as number);
    largest = Math.max(largest, raw[i] as number);
  }
  const range = largest - smallest;
  if (range === 0) return raw.fill(0);
  for (let i = 0; i < raw.length; i++) raw[i] = Math.floor(nodeScoreMax * (((raw[i] as number) - smallest) / range));
  return raw;
}
