// Plans a change: reads the cluster, simulates the change on copies of it, and reports what follows.
import type { Clock } from "@keelson/ports";
import { isAcceptedBy, unusedAcceptances } from "./acceptance.ts";
import type { Change } from "./change.ts";
import type { Charts } from "./cluster/charts/chart.ts";
import { type Send, withoutEffect } from "./cluster/requests.ts";
import { withRetries } from "./cluster/retries.ts";
import { readScenario, type Scenario } from "./cluster/scenario.ts";
import { readSecretKeys } from "./cluster/secret-keys.ts";
import { withoutSecretValues } from "./cluster/secret-values.ts";
import { combined, findingsOf } from "./findings/findings.ts";
import { workloadsOf } from "./findings/workloads.ts";
import { isHarm, worstGrade } from "./grades.ts";
import { causeFinder } from "./grading/causes.ts";
import { assumptionsOf, combinedConsequences, consequencesOf } from "./grading/consequences.ts";
import { graderOf } from "./grading/grade.ts";
import { rules } from "./grading/rules.ts";
import { objectsMax, repeatedWorkMax, runsDefault } from "./limits.ts";
import type { Caveat, Consequence, Findings, Report } from "./report.ts";
import { withShortValues } from "./short-values.ts";
import { simulate } from "./simulation/simulate.ts";

export type PlanOptions = {
  readonly send: Send;
  readonly clock: Clock;
  /** Simulations with different choices among equals. By default several if the cluster is small, and else one. */
  readonly runs?: number | undefined;
  readonly objectsMax?: number | undefined;
  /** What the caller knows to be missing from the change, such as removals that its input does not show. */
  readonly caveats?: readonly Caveat[] | undefined;
  /** The names of the consequences that the user accepts. */
  readonly accepted?: readonly string[] | undefined;
  /** Renders the charts of HelmReleases and Applications. Without it, a change of one is not known. */
  readonly charts?: Charts | undefined;
};

const singleRun: Caveat = {
  topic: "scheduler",
  message: "One simulation was run. Among equally good nodes the scheduler may choose others, with another outcome.",
};

/** Changes nothing in the cluster. Throws AppError `plan.*`, or that of a request that failed. */
export async function planChange(change: Change, options: PlanOptions): Promise<Report> {
  const scenario = await scenarioOf(change, options);
  const { accepted = [] } = options;
  const first = await runOnce(scenario, 0, accepted);
  const placesPods = first.findings.pods.some(({ created, restarted }) => created + restarted > 0);
  const affordable = Math.max(1, Math.min(runsDefault, Math.floor(repeatedWorkMax / first.work)));
  const runs = options.runs ?? (placesPods ? affordable : 1);
  const all = [first];
  while (all.length < runs) all.push(await runOnce(scenario, all.length, accepted));
  const findings = combined(all.map((run) => run.findings));
  const notSimulated = [
    ...(options.caveats ?? []),
    ...scenario.caveats,
    ...findings.notSimulated,
    ...(placesPods && runs === 1 ? [singleRun] : []),
  ];
  const consequences = combinedConsequences(
    all.map((run) => run.consequences),
    notSimulated,
  ).map((one) => (isAcceptedBy(accepted, one) ? { ...one, isAccepted: true } : one));
  notSimulated.push(...unusedAcceptances(accepted, consequences));
  const grade = worstGrade(consequences);
  const verdict = isHarm(grade) ? "harmful" : grade === "unknown" ? "incomplete" : "safe";
  // Secrets are hidden first, because a value that is cut would no longer be found.
  return withShortValues(
    withoutSecretValues({ verdict, grade, consequences, runs, ...findings, notSimulated }, scenario),
  );
}

/** Reads all that a plan needs from the cluster. */
export async function scenarioOf(change: Change, options: PlanOptions): Promise<Scenario> {
  const send = withRetries(withoutEffect(options.send), options.clock);
  const scenario = await readScenario(
    { send, clock: options.clock, objectsMax: options.objectsMax ?? objectsMax, charts: options.charts },
    change,
  );
  await readSecretKeys(send, scenario);
  return scenario;
}

type Run = { readonly findings: Findings; readonly consequences: readonly Consequence[]; readonly work: number };

async function runOnce(scenario: Scenario, index: number, accepted: readonly string[]): Promise<Run> {
  const simulation = await simulate(scenario, `plan-${index}`, { shufflesPods: index > 0 });
  const workloads = workloadsOf(simulation);
  const findings = findingsOf(simulation, workloads);
  const graded = graderOf(simulation, findings, workloads)(rules);
  return {
    findings: { ...findings, notSimulated: [...findings.notSimulated, ...assumptionsOf(graded)] },
    consequences: consequencesOf(simulation, graded, {
      accepted,
      causesOf: causeFinder(simulation, findings, workloads),
    }),
    work: simulation.work,
  };
}
