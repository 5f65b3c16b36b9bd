// Benchmarks pod throughput of a whole cluster: kubectl scales one Deployment, and its pods become Running on simulated
// nodes. Prints pods per second, CPU time and writes per pod, and request latencies. If `kwok` is on PATH, repeats the
// run on its nodes.
import { readFileSync, writeFileSync } from "node:fs";
import { cpus } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { cpuSeconds, residentMb } from "../harness/process-usage.ts";
import {
  type LocalCluster,
  onPath,
  smallControlPlane,
  startLocalCluster,
  temporaryDirectory,
} from "../e2e/local-cluster.ts";
import { adminKeys, type ApiClient, connect } from "./apiserver/client.ts";
import { untilReady } from "./cluster/deployment.ts";
import { startKwok } from "./cluster/kwok.ts";
import { clusterPids } from "./cluster/pids.ts";
import { readySince } from "./cluster/ready-nodes.ts";
import { quantile, readRequests, type Requests, since } from "./cluster/requests.ts";
import { compareWithUpstream } from "./upstream/compare.ts";
import { scaleUp } from "./upstream/scenarios.ts";

const options = {
  pods: { type: "string", default: "10000" },
  nodes: { type: "string", default: "1000" },
  /** The control plane that `keelson up` makes by itself: three members, two API servers and so on. */
  full: { type: "boolean", default: false },
  /** "own" or "kwok": only these nodes. */
  only: { type: "string" },
  /** Then stop the cluster and start it again, with its pods. */
  restart: { type: "boolean", default: false },
  /** Further flags of `keelson up`, such as "--nats-servers=0". */
  up: { type: "string", default: "" },
  /** Directory for CPU profiles of every process. */
  "cpu-prof": { type: "string" },
  /** Also report the CPU time of the longest turn of each process's event loop. */
  turns: { type: "boolean", default: false },
  /** Instead compare with upstream's control plane from PATH, for this many rounds. */
  upstream: { type: "string" },
} as const;

const turnProbe = new URL("cluster/turn-probe.ts", import.meta.url).href;
/** Nodes and leases are made before the measurement; what follows them has ended by then. */
const settleMs = 5_000;

export async function cluster(args: readonly string[]): Promise<void> {
  const { values } = parseArgs({ args: [...args], options });
  const [pods, nodes] = [Number(values.pods), Number(values.nodes)];
  const profiles = values["cpu-prof"];
  if (profiles !== undefined) process.env["NODE_OPTIONS"] = `--cpu-prof --cpu-prof-dir=${profiles}`;
  if (values.upstream !== undefined) return compareWithUpstream(Number(values.upstream), scaleUp({ nodes, pods }));
  if (values.turns) {
    process.env["KEELSON_BENCH_TURNS"] = temporaryDirectory("turns");
    process.env["NODE_OPTIONS"] = `${process.env["NODE_OPTIONS"] ?? ""} --import=${turnProbe}`;
  }
  const flags = [
    "--port-base=27800",
    "--runtime=hollow",
    ...(values.full ? [] : smallControlPlane),
    ...values.up.split(" ").filter(Boolean),
  ];
  print(
    `${pods} pods on ${nodes} nodes, ${cpus().length} cores, ${values.full ? "a redundant" : "a small"} control plane`,
  );
  if (values.only !== "kwok") {
    const own = await startLocalCluster([...flags, `--nodes=${nodes}`]);
    try {
      await measure(own, pods);
      if (values.restart) await restart(own, pods);
    } finally {
      await own.remove();
    }
  }
  if (values.only === "own") return;
  if (!onPath("kwok")) return print("kwok is not on PATH: its nodes are left out");
  const empty = await startLocalCluster([...flags, "--nodes=0"]);
  try {
    const kwok = await startKwok(empty, nodes);
    print(`the same on nodes of ${kwok.version}`);
    await measure(empty, pods, { kwok: kwok.pid }).finally(kwok.stop);
  } finally {
    await empty.remove();
  }
}

async function measure(
  cluster: LocalCluster,
  pods: number,
  others: Readonly<Record<string, number>> = {},
): Promise<void> {
  const servers = clientsOf(cluster);
  const { out, err, code } = await cluster.kubectl("create", "deployment", "web", "--image=web", "--replicas=0");
  if (code !== 0) throw new Error(`${out}${err}`);
  const nodesBefore = await readySince(servers[0] as ApiClient);
  await sleep(settleMs);
  const processes = processesOf(cluster, others);
  const turns = process.env["KEELSON_BENCH_TURNS"];
  if (turns !== undefined) for (const { pid } of processes) writeFileSync(`${turns}/${pid}`, "");
  const before = processes.map(({ pid }) => cpuSeconds(pid));
  const requestsBefore = await readRequests(servers);
  const startedMs = performance.now();
  await cluster.kubectl("scale", "deployment/web", `--replicas=${pods}`);
  await untilReady(servers[0] as ApiClient, pods, startedMs);
  const seconds = (performance.now() - startedMs) / 1000;
  const spent = processes.map(({ name, pid }, i) => ({
    name,
    cpu: cpuSeconds(pid) - (before[i] as number),
    memoryMb: residentMb(pid),
  }));
  const requests = since(requestsBefore, await readRequests(servers));
  const nodesAfter = await readySince(servers[0] as ApiClient);
  for (const server of servers) server.close();
  print(
    `${(pods / seconds).toFixed(0)} pods/s: all ${pods} Running and ready ${seconds.toFixed(1)} s after kubectl scale`,
  );
  const stayed = [...nodesBefore].filter(([name, time]) => nodesAfter.get(name) === time).length;
  print(`${stayed} of ${nodesBefore.size} nodes stayed Ready meanwhile`);
  print(`the leaders have missed ${missedRenewals(cluster)} renew deadlines since they started`);
  report(spent, requests, pods);
  if (turns === undefined) return;
  print(`\n${"process".padEnd(22)} longest turns over 40 ms of CPU time`);
  for (const { name, pid } of processes) {
    const lengths = readFileSync(`${turns}/${pid}`, "utf8").split("\n").filter(Boolean).map(Number);
    print(
      `${name.padEnd(22)} ${lengths
        .sort((a, b) => b - a)
        .slice(0, 5)
        .join(" ")}`,
    );
  }
}

function missedRenewals({ report: { processes } }: LocalCluster): number {
  const leaders = processes.filter(({ kind }) => kind === "scheduler" || kind === "controller-manager");
  const logs = leaders.map(({ logFile }) => readFileSync(logFile, "utf8")).join("");
  return logs.match(/missed the renew deadline|leadership ended/g)?.length ?? 0;
}

/** The cluster is back when it has made one more pod run. */
async function restart(stopped: LocalCluster, pods: number): Promise<void> {
  await stopped.down();
  const startedMs = performance.now();
  const elapsed = (): string => `${((performance.now() - startedMs) / 1000).toFixed(1)} s`;
  const cluster = await startLocalCluster([], stopped.dataDir);
  print(`\nstarted again with ${pods} pods: every process ready after ${elapsed()}`);
  const servers = clientsOf(cluster);
  await cluster.kubectl("scale", "deployment/web", `--replicas=${pods + 1}`);
  await untilReady(servers[0] as ApiClient, pods + 1, startedMs);
  print(`one more pod Running and ready after ${elapsed()}`);
  const spent = processesOf(cluster, {}).map(({ name, pid }) => ({
    name,
    cpu: cpuSeconds(pid),
    memoryMb: residentMb(pid),
  }));
  report(spent, await readRequests(servers), pods);
  for (const server of servers) server.close();
}

type Spent = { readonly name: string; readonly cpu: number; readonly memoryMb: number };

function report(spent: readonly Spent[], requests: Requests, pods: number): void {
  const all = spent.reduce(
    (sum, { cpu, memoryMb }) => ({ ...sum, cpu: sum.cpu + cpu, memoryMb: sum.memoryMb + memoryMb }),
    { name: "all", cpu: 0, memoryMb: 0 },
  );
  print(`\n${"process".padEnd(22)} ${"CPU ms per pod".padStart(15)} ${"MB".padStart(7)}`);
  for (const { name, cpu, memoryMb } of [...spent, all])
    print(`${name.padEnd(22)} ${((cpu * 1000) / pods).toFixed(2).padStart(15)} ${memoryMb.toFixed(0).padStart(7)}`);
  print(`\n${"request".padEnd(34)} ${"per pod".padStart(8)} ${"p50 ms".padStart(8)} ${"p99 ms".padStart(8)}`);
  const rows = [...requests].filter(([, { total }]) => total >= pods / 100).sort(([, a], [, b]) => b.total - a.total);
  for (const [name, latency] of [...rows, ["all", sumOf(requests)] as const]) {
    const [median, worst] = [0.5, 0.99].map((share) => (quantile(latency, share) * 1000).toFixed(0).padStart(8));
    print(`${name.padEnd(34)} ${(latency.total / pods).toFixed(2).padStart(8)} ${median} ${worst}`);
  }
}

function sumOf(requests: Requests): { readonly total: number; readonly upTo: ReadonlyMap<number, number> } {
  const upTo = new Map<number, number>();
  let total = 0;
  for (const latency of requests.values()) {
    total += latency.total;
    for (const [bound, count] of latency.upTo) upTo.set(bound, (upTo.get(bound) ?? 0) + count);
  }
  return { total, upTo };
}

function processesOf(
  { dataDir }: LocalCluster,
  others: Readonly<Record<string, number>>,
): readonly { readonly name: string; readonly pid: number }[] {
  return [...clusterPids(dataDir), ...Object.entries(others)].map(([name, pid]) => ({ name, pid }));
}

function clientsOf({ dataDir, report: { apiservers } }: LocalCluster): readonly ApiClient[] {
  return apiservers.map((url) => connect(url, adminKeys(dataDir)));
}

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}
