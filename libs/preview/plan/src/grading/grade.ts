// Grades a simulation: each difference gets the grade of the first rule that claims it, and is not known if none does.
import { isBuiltIn } from "../cluster/snapshot.ts";
import type { Workload } from "../findings/workloads.ts";
import type { Grade } from "../grades.ts";
import { idOf } from "../names.ts";
import type { Findings } from "../report.ts";
import type { Simulation } from "../simulation/simulate.ts";
import { listed } from "../wording.ts";
import { differencesOf } from "./differences.ts";
import { Moment } from "./moment.ts";
import type { Context, Difference, Rule, RuleOf } from "./rule.ts";
import { findingText } from "./rules/findings.ts";

/** A difference with its grade. `reason` is the name of the rule that claimed it, or `not-understood`. */
export type Graded = {
  readonly difference: Difference;
  readonly grade: Grade;
  readonly reason: string;
  readonly message: string;
  readonly assumption?: string | undefined;
};

/** Returns a function that grades every difference of a simulation by the rules that it is given. */
export function graderOf(
  simulation: Simulation,
  findings: Findings,
  all: readonly Workload[],
): (rules: readonly Rule[]) => readonly Graded[] {
  const { snapshot } = simulation.scenario;
  const workloads = new Map(all.map((workload) => [idOf(workload.object), workload]));
  const blindSpots = new Set<string>();
  const writes = simulation.replayed.flatMap(({ write, result }) => (result === "rejected" ? [] : write));
  const context: Context = {
    simulation,
    before: new Moment(simulation.before.state, snapshot, { blindSpots, writes: [] }),
    after: new Moment(simulation.after.state, snapshot, { blindSpots, writes }),
    workloadOf: (ref) => workloads.get(idOf(ref)),
  };
  const differences = differencesOf(simulation, findings, workloads);
  const gradeOne = (difference: Difference, rules: readonly Rule[]): Graded => {
    for (const rule of rules.filter((one) => concerns(one, difference))) {
      blindSpots.clear();
      const message = (rule as RuleOf<Difference["type"]>).claim(difference, context);
      if (message === false) continue;
      if (blindSpots.size === 0 || rule.grade === "unknown")
        return { difference, grade: rule.grade, reason: rule.name, message, assumption: rule.assumption };
      const unseen = `${describe(difference)}, and what follows depends on ${listed(blindSpots)}, which you may not list`;
      return { difference, grade: "unknown", reason: "unlisted", message: unseen };
    }
    if (difference.type === "doubt")
      return { difference, grade: "unknown", reason: "not-understood", message: `is in doubt: ${difference.text}` };
    const message = `${describe(difference)}, and no rule knows that to be harmless`;
    return { difference, grade: "unknown", reason: "not-understood", message };
  };
  return (rules) => differences.map((difference) => gradeOne(difference, rules));
}

/** Returns whether a rule is asked about a difference. */
export function concerns({ type, kinds, pattern }: Rule, difference: Difference): boolean {
  if (type !== difference.type) return false;
  const isCustom = "resourceType" in difference && !isBuiltIn(difference.resourceType);
  if (kinds !== undefined && (isCustom || !kinds.includes(difference.ref.kind))) return false;
  return pattern === undefined || (difference.type === "field" && pattern.test(difference.pattern));
}

function describe(difference: Difference): string {
  switch (difference.type) {
    case "created":
    case "deleted":
      return `is ${difference.type}`;
    case "generated":
      return "is needed, and does not exist";
    case "field":
      return "is updated";
    case "finding":
      return findingText(difference);
    case "node":
      return `is ${difference.event}`;
    case "pods":
      return `goes from ${difference.change.readyBefore} to ${difference.change.readyAfter} ready pods`;
    default:
      return "is affected";
  }
}
