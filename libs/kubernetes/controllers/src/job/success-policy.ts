// Evaluates an Indexed Job's successPolicy, which lets it succeed before all indexes do. The first matching rule
// applies.
import type { Job } from "@keelson/api";
import { parseIntervals } from "./indexes.ts";

/** The message for the matching rule; undefined if none matches. */
export function successMessage({ spec }: Job, completed: ReadonlySet<number>): string | undefined {
  if (completed.size === 0) return undefined;
  const beyond = spec?.completions ?? 0;
  const at = (spec?.successPolicy?.rules ?? []).findIndex(({ succeededCount, succeededIndexes }) => {
    if (succeededIndexes === undefined) return succeededCount !== undefined && completed.size >= succeededCount;
    // An interval can be much larger than the completed set, so it is never expanded.
    const intervals = parseIntervals(succeededIndexes)
      .filter(({ first }) => first < beyond)
      .map(({ first, last }) => ({ first, last: Math.min(last, beyond - 1) }));
    const wanted = intervals.reduce((sum, { first, last }) => sum + last - first + 1, 0);
    const isWanted = (index: number): boolean => intervals.some(({ first, last }) => first <= index && index <= last);
    const done = [...completed].filter(isWanted).length;
    return wanted > 0 && (done === wanted || (succeededCount !== undefined && done >= succeededCount));
  });
  return at < 0 ? undefined : `Matched rules at index ${at}`;
}
