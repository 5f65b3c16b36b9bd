// A cluster in bad shape that has lost no machine: no node may be avoided, and no connection cut.
import { messageOf } from "@keelson/base";
import { becomes } from "../becomes.ts";
import { isExposed, type ProbeRecord } from "../checkers/connections.ts";
import { type ApplicationCluster, startLimitMs } from "../cluster/application-cluster.ts";
import type { ApplicationScenario, ApplicationStage } from "../contract.ts";
import { dropAtRandom, framesDropped, repairNetwork } from "../faults/machine-network.ts";
import { saturateCpus } from "../faults/starve.ts";
import { planHeldConnections, startProbes } from "../traffic/application-clients.ts";

const lossPercent = 2;
const restartEveryMs = 45_000;
const proxyMetricsPort = 10_249;

/** How often the proxies have begun to avoid a node. Their logs outlast restarts, unlike their metrics. */
async function countLosses({ lab, machines }: ApplicationCluster): Promise<number> {
  const count = "cat /var/lib/keelson/logs/*proxy* | grep --count 'a node is unreachable'";
  const counts = await Promise.all(machines.map((name) => lab.run(name, ["sh", "-c", count])));
  return counts.reduce((sum, { out }) => sum + Number(out), 0);
}

/** A node that has never answered cannot be avoided, so a run in which that is so would prove nothing. */
async function isMonitoring(cluster: ApplicationCluster): Promise<boolean> {
  const all = await Promise.all(cluster.machines.map((name) => cluster.metrics(name, proxyMetricsPort)));
  return all.every((metrics) => /^keelson_proxy_unmonitored_nodes 0$/m.test(metrics));
}

function isCut({ attempts }: ProbeRecord): boolean {
  return attempts.at(-1)?.node === undefined;
}

async function overloadWithConnections(stage: ApplicationStage): Promise<void> {
  const { records, stop } = startProbes(stage.cluster, planHeldConnections(stage.cluster));
  try {
    if (!(await becomes(() => Promise.resolve(records.every(isExposed)), startLimitMs)))
      throw new Error("the pods did not connect to each other");
    await overload(stage, records);
  } finally {
    stop();
  }
}

async function overload(stage: ApplicationStage, connections: readonly ProbeRecord[]): Promise<void> {
  const { cluster, fault, heal, prng, count, violation } = stage;
  const { lab, machines } = cluster;
  const awaitMonitoring = async (): Promise<void> => {
    if (!(await becomes(() => isMonitoring(cluster), startLimitMs))) violation("avoidance", "a node is not monitored");
  };
  await awaitMonitoring();
  const before = await countLosses(cluster);
  const stopBurners = saturateCpus();
  try {
    await fault(`all CPUs are busy, and ${lossPercent} % of the frames are lost`, () => dropAtRandom(lab, lossPercent));
    do {
      const pause = stage.sleep(restartEveryMs);
      const name = prng.pick(machines);
      const label = `the agent of ${name} is killed; nodes avoided so far: ${(await countLosses(cluster)) - before}`;
      // How long a starved machine takes to start is not the subject here, as long as its proxy monitors again.
      await fault(label, () => lab.restartAgent(name).catch((error: unknown) => stage.note(messageOf(error))));
      await awaitMonitoring();
      count("restarts of an agent", 1);
      await pause;
    } while (stage.timeFor(0));
    count("frames dropped", await framesDropped(lab));
  } finally {
    stopBurners();
  }
  const losses = (await countLosses(cluster)) - before;
  count("times a node was avoided", losses);
  if (losses > 0) violation("avoidance", `a node was avoided ${losses} times`);
  count("connections held", connections.length);
  for (const { path } of connections.filter(isCut)) violation("connections", `the connection ${path} was cut`);

  const lost = machines.at(-1) ?? "";
  await fault(`power cut of ${lost}, to show that a loss would be counted`, () => lab.freeze(lost));
  if (!(await becomes(async () => (await countLosses(cluster)) > before + losses, restartEveryMs)))
    violation("avoidance", `${lost} was not avoided after its power cut`);
  const toLost = connections.filter(({ loses }) => loses === lost);
  if (!(await becomes(() => Promise.resolve(toLost.every(isCut)), restartEveryMs)))
    violation("connections", `a connection to ${lost} outlasted its power cut`);
  await heal("everything is repaired", () => Promise.all([lab.restorePower(lost), repairNetwork(lab)]));
}

export const overloadScenario: ApplicationScenario = {
  name: "application-overload",
  starts: "application",
  machines: ["cp-1", "worker-1", "worker-2"],
  fault: `all CPUs are saturated, ${lossPercent} % of the frames are lost, and agents are killed`,
  invariant: "no node is avoided, and no connection is cut",
  objectiveMs: undefined,
  objective: "none",
  seconds: 120,
  // An agent that is back within seconds is no problem.
  isAlerted: (label) => label.startsWith("power cut"),
  run: overloadWithConnections,
};
