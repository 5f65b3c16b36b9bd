// Runs one scenario that watches an application on several machines. For each fault, clients call the application on a
// group of paths, and the time from the fault to the last failed attempt is the recovery of that path.
import { join } from "node:path";
import { becomes } from "./becomes.ts";
import { isExposed, judgePaths, type PathOutcome } from "./checkers/connections.ts";
import { AlertWatch } from "./cluster/alert-watch.ts";
import { ApplicationCluster, startLimitMs } from "./cluster/application-cluster.ts";
import type { ApplicationScenario, ApplicationStage, Outage, Recovery, Stage } from "./contract.ts";
import type { RunOptions, RunResult } from "./result.ts";
import { monotonicMs } from "./traffic/application/probe.ts";
import { groupOf, type PathGroup, type PlannedProbe, planProbes, startProbes } from "./traffic/application-clients.ts";
import { createWaitingStage } from "./waiting-stage.ts";

/** The objective for a path whose address must move to another machine. */
const moveObjectiveMs = 5_000;
/** A path that still fails this long after the fault never recovers. Marking the Node NotReady takes 50 s. */
const observationMsMax = 75_000;
/** A program compiles its code during its first requests. With all machines on one host, that would delay the first failover. */
const warmUpMs = 40_000;
/** A machine that fails again within seconds of its return would have one incident for both faults. */
const betweenFaultsMs = 15_000;
const warmPaths = new WeakMap<ApplicationCluster, ReadonlySet<PathGroup>>();

export async function runApplicationScenario(scenario: ApplicationScenario, options: RunOptions): Promise<RunResult> {
  try {
    const cluster = await ApplicationCluster.start(
      { ...options.application, machines: scenario.machines },
      options.onStart,
    );
    await awaitWhole(cluster);
    // Another version may not send alerts.
    if (options.application?.checkout !== undefined) return await runOn(cluster, scenario, options);
    return await runWithAlerts(cluster, scenario, options);
  } catch (error) {
    await ApplicationCluster.stop(); // the next scenario must not inherit a fault
    throw error;
  }
}

async function runWithAlerts(
  cluster: ApplicationCluster,
  scenario: ApplicationScenario,
  options: RunOptions,
): Promise<RunResult> {
  const { lab, machines } = cluster;
  const keelson = (...words: readonly string[]) => lab.keelson("cp-1", ...words);
  const alerts = await AlertWatch.start({ folder: join(lab.folder, "machines"), machines, keelson, say: options.say });
  try {
    const result = await runOn(cluster, scenario, options);
    const violations = [...result.violations, ...(await alerts.judge(result.marks, scenario.isAlerted))];
    return { ...result, checkers: [...result.checkers, "alerts"], violations };
  } finally {
    await alerts.stop();
  }
}

async function runOn(
  cluster: ApplicationCluster,
  scenario: ApplicationScenario,
  options: RunOptions,
): Promise<RunResult> {
  const startedMs = performance.now();
  const { record, fault } = createWaitingStage(scenario.name, options, false);
  const { stage } = record;
  const recoveries: Recovery[] = [];
  const counts: Record<string, number> = {};
  const count: ApplicationStage["count"] = (name, amount) => void (counts[name] = (counts[name] ?? 0) + amount);
  const measure: ApplicationStage["measure"] = async (outage) => {
    const planned = await prepare(cluster, outage);
    const outcomes = await observe({ ...stage, fault, cluster, count }, outage, planned);
    for (const { path, lastFailureMs: ms, lastError, hasRecovered } of outcomes ?? []) {
      const moves = planned.some((probe) => probe.path === path && probe.moves);
      const isBystander = planned.some((probe) => probe.path === path && probe.client === outage.bystander);
      const objectiveMs = moves ? moveObjectiveMs : scenario.objectiveMs;
      recoveries.push({ label: `${outage.kind}: ${path}`, ms, objectiveMs });
      if (!hasRecovered) stage.violation("connections", `${outage.label}: ${path} did not recover (${lastError})`);
      else if (lastError !== undefined && isBystander)
        stage.violation("connections", `${outage.label}: ${path} failed (${lastError})`);
      else if (ms > (objectiveMs ?? Infinity))
        options.say(`          ${path}, after ${Math.round(ms)} ms: ${lastError}`);
    }
    if (outcomes !== undefined) await stage.sleep(betweenFaultsMs);
    await awaitWhole(cluster);
    return outcomes !== undefined;
  };
  await scenario.run({ ...stage, fault, cluster, measure, count });
  await awaitWhole(cluster);
  const { marks, violations } = record;
  const endMs = performance.now();
  return { scenario, startedMs, endMs, marks, recoveries, checkers: ["connections"], violations, calls: [], counts };
}

/** Waits until nothing is left of an earlier fault. */
async function awaitWhole(cluster: ApplicationCluster): Promise<void> {
  const isWhole = async (): Promise<boolean> =>
    (await cluster.isWhole().catch(() => false)) && (await cluster.returnAddresses());
  if (!(await becomes(isWhole, startLimitMs))) throw new Error("the cluster and its application did not become ready");
}

async function prepare(cluster: ApplicationCluster, outage: Outage): Promise<readonly PlannedProbe[]> {
  // After a move, the client may still send to the stand-in, which forwards. The next fault would then not affect it.
  await cluster.lab.runOutside(["ip", "neighbour", "flush", "all"]);
  const surroundings = { holders: await cluster.holders(), credentials: await cluster.credentials() };
  return planProbes(cluster, outage, surroundings).filter((probe) => groupOf(probe) === outage.paths);
}

async function observe(
  { cluster, fault, heal, sleep, count }: Stage & Pick<ApplicationStage, "cluster" | "count">,
  outage: Outage,
  planned: readonly PlannedProbe[],
): Promise<readonly PathOutcome[] | undefined> {
  const { records, stop } = startProbes(cluster, planned);
  try {
    const warm = warmPaths.get(cluster) ?? new Set();
    if (!warm.has(outage.paths)) await sleep(warmUpMs);
    warmPaths.set(cluster, new Set([...warm, outage.paths]));
    if (!(await becomes(() => Promise.resolve(records.every(isExposed)), startLimitMs))) {
      const unexposed = records.filter((one) => !isExposed(one));
      const told = unexposed.map(({ path, attempts }) => `${path} (${JSON.stringify(attempts.at(-1))})`);
      throw new Error(`before the fault, these paths fail or leave out a pod: ${told.join(", ")}`);
    }
    if ((await outage.isIntended?.()) === false) return undefined;
    const faultMs = monotonicMs();
    await fault(outage.label, outage.begin);
    await sleep(outage.observeMsMin);
    const judge = (): readonly PathOutcome[] => judgePaths(records, { faultMs, nowMs: monotonicMs() });
    const hasRecovered = (): Promise<boolean> => Promise.resolve(judge().every((path) => path.hasRecovered));
    await becomes(hasRecovered, faultMs + observationMsMax - monotonicMs());
    const outcomes = judge();
    stop();
    const attempts = records.flatMap((one) => one.attempts).filter(({ startedMs }) => startedMs >= faultMs);
    count("faults", 1);
    count("attempts", attempts.length);
    count("failed attempts", attempts.filter(({ node }) => node === undefined).length);
    const slowest = outcomes.toSorted((a, b) => b.lastFailureMs - a.lastFailureMs)[0];
    await heal(
      `repaired; the last failure was after ${Math.round(slowest?.lastFailureMs ?? 0)} ms (${slowest?.path})`,
      outage.end,
    );
    return outcomes;
  } finally {
    stop();
  }
}
