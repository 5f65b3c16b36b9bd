// Judges an answer of `why` against the known culprit.
import type { ExplainedFinding } from "@keelson/why";
import type { Report } from "@keelson/why/examine";

/** From the best to the worst. */
const outcomes = [
  "nobody named",
  "not seen",
  "named",
  "ranked first",
  "without its field",
  "ranked lower",
  "silent",
  "innocent named",
] as const;

/**
 * `nobody named` is the right answer when there is no culprit, and `not seen` when the history begins after the harm.
 * `without its field`: the culprit replaced an object, and the answer does not say what differs. `silent`: the culprit is
 * neither the cause nor a suspect.
 */
export type Outcome = (typeof outcomes)[number];

export function outcomeOf(
  waits: readonly ExplainedFinding[],
  culprit: string | undefined,
  { isReplaced = false } = {},
): Outcome {
  const all = flatten(waits);
  const causes = all.flatMap(({ change }) => change?.user ?? []);
  if (causes.some((user) => user !== culprit)) return "innocent named";
  if (culprit === undefined) return "nobody named";
  const changes = [
    ...all.flatMap(({ change }) => change ?? []),
    ...all.flatMap(({ suspects }) => suspects.map(({ change }) => change)),
  ];
  const rank = changes.findIndex(({ user }) => user === culprit);
  if (rank !== 0) return rank > 0 ? "ranked lower" : "silent";
  if (isReplaced && changes[0]?.fields.length === 0) return "without its field";
  return causes.length > 0 ? "named" : "ranked first";
}

/** Judges an answer about a namespace. Only its first problem counts, but no problem may blame somebody innocent. */
export function outcomeOfReport({ problems }: Report, culprit: string): Outcome {
  const verdicts = problems.map(({ history }) => history);
  if (verdicts.some((verdict) => verdict?.change !== undefined && verdict.change.user !== culprit))
    return "innocent named";
  const [first] = verdicts;
  if (first?.change !== undefined) return "named";
  if (first?.suspects[0]?.change.user === culprit) return "ranked first";
  const changes = verdicts.flatMap((verdict) => [verdict, ...(verdict?.suspects ?? [])].map((one) => one?.change));
  return changes.some((change) => change?.user === culprit) ? "ranked lower" : "silent";
}

/** Judges the answer of a history that does not have the harm. Whatever it has is innocent. */
export function lateOutcomeOf(waits: readonly ExplainedFinding[]): Outcome {
  const all = flatten(waits);
  if (all.some(({ change }) => change !== undefined)) return "innocent named";
  return all.some(({ unseen }) => unseen !== undefined) ? "not seen" : "silent";
}

export function worseOf(a: Outcome, b: Outcome): Outcome {
  return outcomes.indexOf(a) > outcomes.indexOf(b) ? a : b;
}

/** Whether the answer is as good as the history allows. */
export function isRight(outcome: Outcome): boolean {
  return outcomes.indexOf(outcome) <= outcomes.indexOf("ranked first");
}

/** In the order in which they are printed. */
export function flatten(waits: readonly ExplainedFinding[]): readonly ExplainedFinding[] {
  return waits.flatMap((wait) => [wait, ...flatten(wait.waits)]);
}

/** One line for each problem, cause and suspect. */
export function describeWaits(waits: readonly ExplainedFinding[]): string {
  const lines = flatten(waits).flatMap(({ object, message, change, suspects }) => [
    `${object} ${message}`,
    ...(change === undefined ? [] : [`  cause: ${change.user} on ${change.object}: ${change.did}`]),
    ...suspects.map(({ change: one, text }) => `  suspect: ${one.user} on ${one.object}: ${one.did} (${text})`),
  ]);
  return lines.join("\n");
}
