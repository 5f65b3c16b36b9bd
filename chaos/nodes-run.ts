// Runs one scenario with real containers: two nodes, each with a pod that must not be disturbed. After the faults the
// scenario's pods are deleted, and the nodes must have leaked nothing.
import { setTimeout as sleep } from "node:timers/promises";
import { becomes } from "./becomes.ts";
import { disturbed, runningOf } from "./checkers/containers.ts";
import { type Census, leftovers, takeCensus } from "./checkers/leftovers.ts";
import { NodesCluster } from "./cluster/nodes-cluster.ts";
import type { NodesScenario, Violation } from "./contract.ts";
import type { RunOptions, RunResult } from "./result.ts";
import { createWaitingStage } from "./waiting-stage.ts";

/** Bounds for machines that are busy with other things; how long it should take is the scenario's objective. */
const startLimitMs = 300_000;
/** The kubelet looks for what former pods left once a minute. */
export const settleLimitMs = 150_000;

export async function runNodesScenario(scenario: NodesScenario, options: RunOptions): Promise<RunResult> {
  const cluster = await NodesCluster.start(options.onStart);
  try {
    return await runOn(cluster, scenario, options);
  } finally {
    await cluster.stop();
  }
}

/** The cluster can be used again afterwards. */
export async function runOn(
  cluster: NodesCluster,
  scenario: NodesScenario,
  options: Pick<RunOptions, "seed" | "seconds" | "faults" | "say">,
): Promise<RunResult> {
  const steady = await steadyPods(cluster);
  const before = await takeCensus(cluster);
  const running = runningOf(await cluster.pods());
  const startedMs = performance.now();
  const { record, soon, fault } = createWaitingStage(scenario.name, options, true);
  const { stage } = record;
  await scenario.run({ ...stage, fault, cluster, soon });
  options.say("          healing and checking");
  const answers = await Promise.all(steady.map((name) => cluster.ask(name)));
  const silent = steady.filter((name, i) => answers[i] !== name).map((name) => `${name} does not answer`);
  const changes = disturbed(running, runningOf(await cluster.pods()));
  const left = await leftAfter(cluster, { steady, before });
  const report = (checker: string, texts: readonly string[]): Violation[] => texts.map((text) => ({ checker, text }));
  return {
    scenario,
    startedMs,
    endMs: performance.now(),
    marks: record.marks,
    recoveries: record.recoveries([], performance.now()),
    checkers: ["bystanders", "leftovers"],
    violations: [...record.violations, ...report("bystanders", [...silent, ...changes]), ...report("leftovers", left)],
    calls: [],
    counts: { "pods that must not notice": steady.length, "things counted on the nodes": before.size },
  };
}

/**
 * Starts one pod on each node, and creates and deletes another, since the first pod sets up resources that all share.
 */
async function steadyPods(cluster: NodesCluster): Promise<readonly string[]> {
  const steady = cluster.nodes.map((node) => `steady-${node}`);
  for (const node of cluster.nodes) {
    await cluster.create(`steady-${node}`, node);
    await cluster.create(`first-${node}`, node);
  }
  await cluster.kubectl("wait", "pod", "--all", "--for=condition=Ready", `--timeout=${startLimitMs / 1_000}s`);
  await cluster.kubectl("delete", "pod", ...cluster.nodes.map((node) => `first-${node}`));
  await sleep(2_000);
  return steady;
}

/** Deletes the scenario's pods and returns what the nodes have leaked after time to clean up. */
async function leftAfter(
  cluster: NodesCluster,
  { steady, before }: { readonly steady: readonly string[]; readonly before: Census },
): Promise<readonly string[]> {
  const others = [...(await cluster.pods()).keys()].filter((name) => !steady.includes(name));
  if (others.length > 0) await cluster.kubectl("delete", "pod", ...others);
  let left: readonly string[] = [];
  await becomes(async () => {
    left = leftovers(before, await takeCensus(cluster));
    return left.length === 0;
  }, settleLimitMs);
  return left;
}
