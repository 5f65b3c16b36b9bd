// Benchmarks nodes with real containers: pod startup latency with the image present, a node at its pod limit, and
// whether a rolling restart fails Service requests. Runs in an isolated network namespace.
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { CoreV1Api, KubeConfig, type V1Pod, type V1PodSpec, Watch } from "@kubernetes/client-node";
import { cpuSeconds } from "../harness/process-usage.ts";
import { type LocalCluster, startLocalCluster } from "../e2e/local-cluster.ts";
import { createOfflineMachine, whyNoMachine } from "../e2e/offline-machine.ts";
import { rollingRestart } from "./nodes/rolling-restart.ts";

const startsMeasured = Number(process.argv.find((word) => word.startsWith("--pods="))?.split("=")[1] ?? 60);
const podsOfOneNode = 110;
const insideVariable = "KEELSON_BENCH_INSIDE";

const parts = { starts, full: fullNode, rolling: rollingRestart } as const;

/** `nodes [starts|full|rolling]… [--pods=N]`: all parts unless some are named; `starts` measures N pods. */
export async function nodes(args: readonly string[]): Promise<void> {
  if (process.env[insideVariable] !== undefined)
    return await measure(args.filter((word) => !word.startsWith("--pods=")));
  const problem = whyNoMachine();
  if (problem !== undefined) return print(`real nodes: ${problem}`);
  const machine = createOfflineMachine(`keelson-bench-${process.pid}`);
  try {
    const [program = "", ...words] = machine.enter;
    const again = [...words, process.execPath, join(import.meta.dirname, "main.ts"), "nodes", ...args];
    spawnSync(program, again, { stdio: "inherit", env: { ...process.env, [insideVariable]: "1" } });
  } finally {
    machine.remove();
  }
}

async function measure(wanted: readonly string[]): Promise<void> {
  const cluster = await startLocalCluster(["--runtime=containerd", "--nodes=2"]);
  const config = new KubeConfig();
  config.loadFromFile(cluster.report.kubeconfig ?? "");
  const running = new RunningPods(config);
  await running.start();
  try {
    for (const [name, part] of Object.entries(parts))
      if (wanted.length === 0 || wanted.includes(name)) await part(cluster, config, running);
  } finally {
    running.stop();
    await cluster.remove();
  }
}

/** When each pod was seen Running, told by one watch. */
class RunningPods {
  readonly #watch: Watch;
  readonly #seenMs = new Map<string, number>();
  #abort: AbortController | undefined;

  constructor(config: KubeConfig) {
    this.#watch = new Watch(config);
  }

  async start(): Promise<void> {
    const onEvent = (kind: string, pod: V1Pod): void => {
      const name = pod.metadata?.name ?? "";
      if (kind === "DELETED") this.#seenMs.delete(name);
      else if (pod.status?.phase === "Running" && !this.#seenMs.has(name)) this.#seenMs.set(name, performance.now());
    };
    this.#abort = await this.#watch.watch("/api/v1/namespaces/default/pods", {}, onEvent, () => undefined);
  }

  get size(): number {
    return this.#seenMs.size;
  }

  async seen(name: string): Promise<number> {
    for (;;) {
      const atMs = this.#seenMs.get(name);
      if (atMs !== undefined) return atMs;
      await sleep(1);
    }
  }

  async count(wanted: number): Promise<void> {
    while (this.#seenMs.size !== wanted) await sleep(5);
  }

  stop(): void {
    this.#abort?.abort();
  }
}

function specOf(cluster: LocalCluster, more: Partial<V1PodSpec> = {}): V1PodSpec {
  const image = cluster.report.sample?.image ?? "";
  return { terminationGracePeriodSeconds: 0, containers: [{ name: "web", image }], ...more };
}

async function starts(cluster: LocalCluster, config: KubeConfig, running: RunningPods): Promise<void> {
  const api = config.makeApiClient(CoreV1Api);
  const tookMs: number[] = [];
  const kubelets = (await cluster.status()).processes.filter(({ name }) => /^node-\d$/.test(name));
  const kubeletCpuMs = (): number => kubelets.reduce((sum, { pid }) => sum + 1_000 * cpuSeconds(pid ?? 0), 0);
  const cpuBeforeMs = kubeletCpuMs();
  for (let i = 0; i < startsMeasured; i++) {
    const name = `start-${i}`;
    const createdMs = performance.now();
    // With time to end, a pod goes from the API when its node is done with it: the next one does not start beside its removal.
    const spec = specOf(cluster, { terminationGracePeriodSeconds: 5 });
    await api.createNamespacedPod({ namespace: "default", body: { metadata: { name }, spec } });
    tookMs.push((await running.seen(name)) - createdMs);
    await api.deleteNamespacedPod({ name, namespace: "default" });
    await running.count(0);
  }
  tookMs.sort((a, b) => a - b);
  const at = (share: number): string => `${Math.round(tookMs[Math.floor(share * (tookMs.length - 1))] ?? 0)} ms`;
  print(`create to Running, image present, ${startsMeasured} pods: median ${at(0.5)}, p99 ${at(0.99)}`);
  const cpuMs = Math.round((kubeletCpuMs() - cpuBeforeMs) / startsMeasured);
  print(`  kubelet: ${cpuMs} ms of CPU per pod started and deleted, ${residentMb(kubelets[0]?.pid ?? 0)} MB`);
}

async function fullNode(cluster: LocalCluster, config: KubeConfig, running: RunningPods): Promise<void> {
  const api = config.makeApiClient(CoreV1Api);
  const startedMs = performance.now();
  const spec = specOf(cluster, { nodeName: "node-1" });
  const names = Array.from({ length: podsOfOneNode }, (_, i) => `full-${i}`);
  await Promise.all(
    names.map((name) => api.createNamespacedPod({ namespace: "default", body: { metadata: { name }, spec } })),
  );
  await running.count(podsOfOneNode);
  print(
    `${podsOfOneNode} pods on one node: all Running after ${((performance.now() - startedMs) / 1000).toFixed(1)} s`,
  );
  for (const { name, pid } of (await cluster.status()).processes)
    if (/^(node|proxy|network|containerd)-1$/.test(name)) print(`  ${name.padEnd(14)} ${residentMb(pid ?? 0)} MB`);
  await api.deleteCollectionNamespacedPod({ namespace: "default" });
  await running.count(0);
}

function residentMb(pid: number): number {
  const status = readFileSync(`/proc/${pid}/status`, "utf8");
  return Math.round(Number(/^VmRSS:\s+(\d+)/m.exec(status)?.[1] ?? 0) / 1024);
}

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}
