// Lets a user accept consequences by name: `REASON:NAMESPACE/KIND/NAME` for one, or `REASON` for all of a rule.
import { rules } from "./grading/rules.ts";
import type { Caveat, Consequence } from "./report.ts";
import { consequenceName } from "./wording.ts";

/** The reasons that no rule gives. `incomplete` is not among them: nobody can accept what may hide any harm. */
const otherReasons = [
  "not-understood",
  "room-not-known",
  "autoscaler",
  "input",
  "operator",
  "scheduler",
  "unlisted",
  "webhook",
];

/** Says what is wrong with a name, or returns undefined. */
export function problemWithAcceptance(name: string): string | undefined {
  const [, reason] = /^([a-z-]+)(?::(?:[^/\s]+\/){1,2}[^/]+)?$/.exec(name) ?? [];
  if (reason === undefined) return `"${name}" is neither REASON nor REASON:[NAMESPACE/]KIND/NAME`;
  const isKnown = otherReasons.includes(reason) || rules.some((rule) => rule.name === reason);
  return isKnown ? undefined : `"${reason}" is not a reason that can be accepted`;
}

/** Returns whether one of the names accepts the consequence. */
export function isAcceptedBy(
  names: readonly string[],
  consequence: Pick<Consequence, "grade" | "reason" | "object">,
): boolean {
  const { grade, reason } = consequence;
  return (
    grade !== "harmless" &&
    reason !== "incomplete" &&
    (names.includes(reason) || names.includes(consequenceName(consequence)))
  );
}

/** Returns a caveat for each name of a single consequence that the plan does not have. */
export function unusedAcceptances(names: readonly string[], consequences: readonly Consequence[]): readonly Caveat[] {
  const used = new Set(consequences.map(consequenceName));
  return names
    .filter((name) => name.includes(":") && !used.has(name))
    .map((name) => ({ topic: "input", message: `${name} is accepted, and does not occur.` }));
}
