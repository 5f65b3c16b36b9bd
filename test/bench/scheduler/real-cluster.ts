// The scheduler as its own process, with an API server and a single-member store. Nodes have no kubelets, so a pod is
// done once it is bound.
import { spawn } from "node:child_process";
import { closeSync, mkdtempSync, openSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { ObjectLike, Pod } from "@keelson/api";
import { endProcess } from "../../harness/end-process.ts";
import { cpuSeconds } from "../../harness/process-usage.ts";
import { repeat } from "../apiserver/repeat.ts";
import { type BenchServer, startServer, stopMs } from "../apiserver/servers.ts";
import { makeNode, makePod, type Result, type Shape } from "./shapes.ts";

const main = new URL("../../../services/scheduler/src/main.ts", import.meta.url).pathname;
const inFlight = 64;

export async function runRealCluster(shape: Shape, portBase: number, profileTo: string | undefined): Promise<Result> {
  const { nodes, placed, measured, services = [], zones } = shape;
  const directory = mkdtempSync(join(tmpdir(), "bench-scheduler-"));
  const plugins = { "disable-admission-plugins": "ServiceAccount,TaintNodesByCondition" };
  const server = await startServer("keelson", directory, portBase, plugins, { profileTo });
  const health = `127.0.0.1:${portBase + 15}`;
  const profile = profileTo === undefined ? [] : ["--cpu-prof", `--cpu-prof-dir=${profileTo}`];
  const flags = [`--kubeconfig=${server.kubeconfig}`, "--leader-elect=false", `--health-address=${health}`];
  const log = openSync(join(directory, "scheduler.log"), "a");
  try {
    const nodeOf = (index: number): string => makeNode(index % nodes).metadata.name ?? "";
    for (const name of ["sched-0", "sched-1"]) await create(server, "/api/v1/namespaces", [{ metadata: { name } }]);
    await create(
      server,
      "/api/v1/nodes",
      Array.from({ length: nodes }, (_, i) => makeNode(i, zones)),
    );
    await create(server, "/api/v1/namespaces/default/services", services);
    await createPods(
      server,
      Array.from({ length: placed.count }, (_, i) => makePod(`placed-${i}`, placed.pod, nodeOf(i))),
    );
    const child = spawn(process.execPath, [...profile, main, ...flags], { stdio: ["ignore", log, log] });
    try {
      await createPods(server, [makePod("first", { namespace: "default" })]);
      await allBound(server, health, 1);
      const [startedMs, cpu, others] = [performance.now(), cpuSeconds(child.pid ?? 0), server.cpu()];
      await createPods(
        server,
        Array.from({ length: measured.count }, (_, i) => makePod(`measured-${i}`, measured.pod)),
      );
      const p99Ms = await allBound(server, health, measured.count + 1);
      return {
        seconds: (performance.now() - startedMs) / 1_000,
        cpuSeconds: cpuSeconds(child.pid ?? 0) - cpu,
        p99Ms,
        serverCpuSeconds: server.cpu() - others,
      };
    } finally {
      await endProcess(child, "SIGTERM", stopMs);
    }
  } finally {
    closeSync(log);
    await server.stop();
    rmSync(directory, { recursive: true, force: true });
  }
}

async function createPods(server: BenchServer, pods: readonly Pod[]): Promise<void> {
  const namespace = pods[0]?.metadata.namespace ?? "default";
  await create(server, `/api/v1/namespaces/${namespace}/pods`, pods);
}

async function create({ client }: BenchServer, path: string, objects: readonly ObjectLike[]): Promise<void> {
  await repeat(objects.length, (index) => client.ask("POST", path, objects[index]), inFlight);
}

/** Waits until so many pods were decided on and none is left without a node; returns the 99th percentile of a decision. */
async function allBound({ client }: BenchServer, health: string, pods: number): Promise<number> {
  let seen = await read(health);
  for (; seen.decisions < pods; seen = await read(health)) await sleep(20);
  // Only the API server knows whether an attempt that got no answer was the last one.
  for (let isAny = true; isAny; await sleep(20)) {
    const { body } = await client.ask("GET", "/api/v1/pods?limit=1&fieldSelector=spec.nodeName%3D");
    isAny = (JSON.parse(body.toString()) as { readonly items: readonly unknown[] }).items.length > 0;
  }
  return seen.p99Ms;
}

/** What the scheduler says of its decisions. */
async function read(health: string): Promise<{ readonly decisions: number; readonly p99Ms: number }> {
  const text = await fetch(`http://${health}/metrics`)
    .then((answer) => answer.text())
    .catch(() => "");
  const name = "scheduler_scheduling_algorithm_duration_seconds";
  const buckets = [...text.matchAll(new RegExp(`^${name}_bucket\\{le="([^"]+)"\\} (\\d+)`, "gm"))];
  const decisions = Number(buckets.at(-1)?.[2] ?? 0);
  const bucket = buckets.find(([, , count]) => Number(count) >= 0.99 * decisions);
  return { decisions, p99Ms: Number(bucket?.[1] ?? Number.NaN) * 1_000 };
}
