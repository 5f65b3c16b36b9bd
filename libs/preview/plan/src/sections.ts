// A report in words, the worst first. The terminal and the dashboard show the same verdict and sections.
import { counted } from "@keelson/base";
import { type Grade, gradeTitles, isHarm, worstGrade } from "./grades.ts";
import { verdictCharsMax } from "./limits.ts";
import type { Caveat, ChangedField, Consequence, ObjectRef, Report } from "./report.ts";
import { nameOf, podText, volumeText } from "./wording.ts";

export { nameOf } from "./wording.ts";

/** A row is about one object, or without one about the plan as a whole. */
export type Row = { readonly object?: ObjectRef; readonly text: string; readonly fields: readonly ChangedField[] };

/** A section has the consequences of one grade, or lists what happens without judging it. */
export type Section = {
  readonly title: string;
  readonly grade?: Grade;
  readonly isHarmful: boolean;
  readonly rows: readonly Row[];
};

/** Returns the sections that have rows. Harmless consequences and the report's `notSimulated` are not among them. */
export function sectionsOf(report: Report): readonly Section[] {
  const chance = (runs: number): string => (runs < report.runs ? ` (in ${runs} of ${report.runs} simulations)` : "");
  const shown = report.consequences.filter(({ grade }) => grade !== "harmless");
  const graded = [...Map.groupBy(shown, titleOf)].map(([title, same]) => ({
    title,
    grade: worstGrade(same),
    isHarmful: isHarm(worstGrade(same.filter(({ isAccepted }) => isAccepted !== true))),
    rows: same.map(({ object, message, fields, runs }) => ({
      ...(object && { object }),
      text: message + chance(runs),
      fields,
    })),
  }));
  const others = Object.entries({
    Pods: report.pods.map((one) => ({ object: one.object, text: podText(one) + chance(one.runs), fields: [] })),
    "Volumes retained": report.volumes
      .filter(({ fate }) => fate === "retained")
      .map((one) => ({ object: one.object, text: volumeText(one) + chance(one.runs), fields: [] })),
    Objects: report.objects.map(({ object, action, fields, runs }) => ({
      object,
      text: action + chance(runs),
      fields,
    })),
  }).map(([title, rows]) => ({ title, isHarmful: false, rows }));
  return [...graded, ...others].filter(({ rows }) => rows.length > 0);
}

/** Returns the verdict in one line: the worst grade, and the first consequence that has it. What is accepted comes last. */
export function verdictText({ consequences, notSimulated }: Report): string {
  const open = consequences.filter((one) => one.grade !== "harmless" && one.isAccepted !== true);
  const leading = open.length > 0 ? open : consequences;
  const grade = worstGrade(leading);
  const [first, ...others] = leading.filter((one) => one.grade === grade);
  const has = (wanted: Caveat["topic"]): boolean => notSimulated.some(({ topic }) => topic === wanted);
  if (first === undefined)
    return has("assumption") ? "Nothing changes, if the assumptions below hold." : "Nothing changes.";
  if (grade === "harmless") {
    const conditions = [
      ...(has("containers") ? ["the new containers work"] : []),
      ...(has("assumption") ? ["the assumptions below hold"] : []),
    ];
    const proviso = conditions.length === 0 ? "" : `, if ${conditions.join(" and ")}`;
    return `Harmless${proviso}: every difference is of a kind that is known to do no harm.`;
  }
  const more = others.length === 0 ? "" : ` (and ${counted(others.length, "other")})`;
  return `${titleOf(first)}: ${shortened(first.object ? `${nameOf(first.object)} ${first.message}` : first.message)}${more}.`;
}

/** A change that does not go through has the grade of lost capacity, whose title would mislead. */
function titleOf({ grade, reason, isAccepted }: Consequence): string {
  const title = reason === "rejected" ? "Rejected" : reason === "blocked" ? "Blocked" : gradeTitles[grade];
  return isAccepted === true ? `${title} (accepted)` : title;
}

function shortened(text: string): string {
  const line = text.replace(/\s+/g, " ").replace(/\.$/, "");
  return line.length <= verdictCharsMax ? line : `${line.slice(0, verdictCharsMax - 1).toWellFormed()}…`;
}
