// The grades of a change's consequences, and the gate that turns them into an exit code. The browser loads this file too.
import type { Report } from "./report.ts";

/** The grades, from the worst to the best. They are values of the JSON output and of `--fail-on`. */
export const grades = ["data-lost", "outage", "degraded", "brief-gap", "unknown", "harmless"] as const;

/** A grade says how bad a consequence is. `unknown` is for a difference that no rule knows to be harmless. */
export type Grade = (typeof grades)[number];

/** A gate is the best grade that fails a plan. */
export type Gate = Exclude<Grade, "harmless">;

/** The default gate fails a plan for every harm, and lets pass what is not known. */
export const gateDefault: Gate = "brief-gap";

/** These are the names of the grades in a report. */
export const gradeTitles: Readonly<Record<Grade, string>> = {
  "data-lost": "Data lost",
  outage: "Lasting outage",
  degraded: "Less capacity or protection",
  "brief-gap": "Brief gap",
  unknown: "Not known",
  harmless: "Harmless",
};

/** Orders grades with the worst first. */
export function compareGrades(a: Grade, b: Grade): number {
  return grades.indexOf(a) - grades.indexOf(b);
}

/** Returns whether a grade stands for harm that the plan has found, as opposed to none or to what it does not know. */
export function isHarm(grade: Grade): boolean {
  return compareGrades(grade, "unknown") < 0;
}

/** Returns the worst grade among consequences, which is `harmless` if there are none. */
export function worstGrade(consequences: readonly { readonly grade: Grade }[]): Grade {
  return grades.find((grade) => consequences.some((one) => one.grade === grade)) ?? "harmless";
}

/**
 * Returns the exit code of `keelson plan`: 2 for harm that reaches the gate, 3 for what is not known, and otherwise 0.
 * A plan that lacks an essential part, such as the list of nodes, passes no gate that the unseen harm could reach.
 */
export function exitCodeOf(
  report: Pick<Report, "grade" | "notSimulated"> & Partial<Pick<Report, "consequences">>,
  gate: Gate = gateDefault,
): 0 | 2 | 3 {
  const { accepted = [], open = [] } = Object.groupBy(report.consequences ?? [], ({ isAccepted }) =>
    isAccepted === true ? "accepted" : "open",
  );
  const grade = accepted.length === 0 ? report.grade : worstGrade(open);
  const reachesGate = (one: Grade): boolean => compareGrades(one, gate) <= 0;
  if (reachesGate(grade)) return isHarm(grade) ? 2 : 3;
  const gaps = report.notSimulated.filter(
    ({ topic, message }) => topic === "incomplete" && !accepted.some((one) => one.message === message),
  );
  return gaps.some(({ mayHide = "data-lost" }) => reachesGate(mayHide)) ? 3 : 0;
}
