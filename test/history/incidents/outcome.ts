// Judges an answer of `why` against the known culprit.
import type { Wait } from "@keelson/history";

export const outcomes = ["named", "ranked first", "ranked lower", "silent", "innocent named", "nobody named"] as const;

/**
 * `silent`: the culprit is neither the cause nor a suspect. `nobody named` is the right answer when there is no
 * culprit.
 */
export type Outcome = (typeof outcomes)[number];

export function outcomeOf(waits: readonly Wait[], culprit: string | undefined): Outcome {
  const all = flatten(waits);
  const causes = all.flatMap(({ change }) => change?.user ?? []);
  if (causes.some((user) => user !== culprit)) return "innocent named";
  if (culprit === undefined) return "nobody named";
  if (causes.length > 0) return "named";
  const rank = all.flatMap(({ suspects }) => suspects).findIndex(({ change }) => change.user === culprit);
  return rank === 0 ? "ranked first" : rank > 0 ? "ranked lower" : "silent";
}

/** In the order in which they are printed. */
export function flatten(waits: readonly Wait[]): readonly Wait[] {
  return waits.flatMap((wait) => [wait, ...flatten(wait.waits)]);
}

/** One line for each problem, cause and suspect. */
export function describeWaits(waits: readonly Wait[]): string {
  const lines = flatten(waits).flatMap(({ object, message, change, suspects }) => [
    `${object} ${message}`,
    ...(change === undefined ? [] : [`  cause: ${change.user} on ${change.object}: ${change.did}`]),
    ...suspects.map(({ change: one, text }) => `  suspect: ${one.user} on ${one.object}: ${one.did} (${text})`),
  ]);
  return lines.join("\n");
}
