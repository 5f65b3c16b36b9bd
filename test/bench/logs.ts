// Benchmarks cluster logs: ten containers of one node write at a fixed rate, and every line must come back from the logs
// API once and in order. The API's write latency is measured before, during and after. The benchmark itself appends to
// the log files of simulated containers, as a runtime would, so that the rate is exact.
import { appendFileSync, readdirSync } from "node:fs";
import { cpus } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { layoutOf } from "@keelson/supervisor";
import { cpuSeconds, residentMb } from "../harness/process-usage.ts";
import { type LocalCluster, smallControlPlane, startLocalCluster } from "../e2e/local-cluster.ts";
import { adminKeys, type ApiClient, connect } from "./apiserver/client.ts";

const options = {
  /** Lines per second from all containers. */
  rate: { type: "string", default: "20000" },
  seconds: { type: "string", default: "20" },
} as const;

const pods = 10;
const writeEveryMs = 20;
const lines = "/apis/logs.keelson.io/v1/namespaces/default/lines?workload=deployment/web";
const padding = "x".repeat(90);

export async function logs(args: readonly string[]): Promise<void> {
  const { values } = parseArgs({ args: [...args], options });
  const [rate, seconds] = [Number(values.rate), Number(values.seconds)];
  const cluster = await startLocalCluster(["--port-base=27800", "--runtime=hollow", "--nodes=1", ...smallControlPlane]);
  const client = connect(cluster.report.apiservers[0] ?? "", adminKeys(cluster.dataDir));
  try {
    const files = await startPods(cluster);
    const processes = cluster.report.processes.filter(({ kind }) => ["log-store", "apiserver", "node"].includes(kind));
    print(`${rate} lines of 100 bytes a second from ${pods} pods of one node, ${seconds} s, ${cpus().length} cores`);
    print(`idle: ${processes.map(({ name, pid }) => `${name} ${residentMb(pid ?? 0).toFixed(0)} MB`).join(", ")}`);
    await writeLatency(client, 3);
    print(`API writes without logs: ${await writeLatency(client, seconds / 2)}`);
    const cpuBefore = processes.map(({ pid }) => cpuSeconds(pid ?? 0));
    const [each, latency] = await Promise.all([flood(files, rate, seconds), writeLatency(client, seconds)]);
    const lagMs = await untilStored(client, each);
    print(`API writes with logs:    ${latency}`);
    for (const [index, { name, pid = 0 }] of processes.entries()) {
      const share = ((cpuSeconds(pid) - (cpuBefore[index] ?? 0)) / seconds) * 100;
      print(`  ${name.padEnd(12)} ${share.toFixed(0).padStart(3)}% of a core, ${residentMb(pid).toFixed(0)} MB`);
    }
    print(`API writes afterwards:   ${await writeLatency(client, seconds / 2)}`);
    print(`the last line could be read ${lagMs.toFixed(0)} ms after it was written`);
    await verify(client, each);
  } finally {
    client.close();
    await cluster.remove();
  }
}

/** Returns the containers' log files. */
async function startPods(cluster: LocalCluster): Promise<readonly string[]> {
  // The simulated runtime creates a log file with its first line.
  const command = ["--", "sh", "-c", "echo started; sleep 86400"];
  await cluster.kubectl("create", "deployment", "web", "--image=web", `--replicas=${pods}`, ...command);
  const { code, err } = await cluster.kubectl("rollout", "status", "deployment/web", "--timeout=120s");
  if (code !== 0) throw new Error(err);
  await sleep(1_000);
  const root = layoutOf(cluster.dataDir).data("pod-logs/node-1");
  return readdirSync(root)
    .filter((name) => name.startsWith("default_web-"))
    .map((name) => `${root}/${name}/web/0.log`);
}

/** Returns the number of lines per file. */
async function flood(files: readonly string[], rate: number, seconds: number): Promise<number> {
  const startedMs = performance.now();
  const total = Math.round((rate / pods) * seconds);
  for (let written = 0; written < total; await sleep(writeEveryMs)) {
    const due = Math.min(total, Math.floor(((performance.now() - startedMs) / 1000) * (rate / pods)));
    const prefix = `${new Date().toISOString()} stdout F #`;
    let text = "";
    for (; written < due; written++) text += `${prefix}${String(written).padStart(8, "0")} ${padding}\n`;
    for (const file of files) appendFileSync(file, text);
  }
  return total;
}

async function writeLatency(client: ApiClient, seconds: number): Promise<string> {
  const times: number[] = [];
  for (const endMs = performance.now() + seconds * 1000; performance.now() < endMs; await sleep(writeEveryMs)) {
    const startedMs = performance.now();
    const body = { metadata: { generateName: "probe-" } };
    const { status } = await client.ask("POST", "/api/v1/namespaces/default/configmaps", body);
    if (status !== 201) throw new Error(`a write got ${status}`);
    times.push(performance.now() - startedMs);
  }
  times.sort((a, b) => a - b);
  const at = (share: number): string => (times[Math.floor(times.length * share)] ?? 0).toFixed(1);
  return `p50 ${at(0.5)} ms, p99 ${at(0.99)} ms (${times.length} writes)`;
}

async function untilStored(client: ApiClient, each: number): Promise<number> {
  const startedMs = performance.now();
  const last = `#${String(each - 1).padStart(8, "0")}`;
  for (; performance.now() - startedMs < 60_000; await sleep(100))
    if (String((await client.ask("GET", `${lines}&tail=1`)).body).includes(last)) break;
  return performance.now() - startedMs;
}

async function verify(client: ApiClient, each: number): Promise<void> {
  const startedMs = performance.now();
  const next = new Map<string, number>();
  let [inOrder, dropped] = [0, 0];
  for (const line of String((await client.ask("GET", lines)).body)
    .split("\n")
    .filter(Boolean)) {
    const { pod = "", text = "", count = 0 } = JSON.parse(line) as { pod?: string; text?: string; count?: number };
    dropped += count;
    if (count > 0) next.set(pod, (next.get(pod) ?? 0) + count);
    if (!text.startsWith("#")) continue;
    const number = Number(text.slice(1, 9));
    if (number === (next.get(pod) ?? 0)) inOrder++;
    else inOrder--;
    next.set(pod, number + 1);
  }
  const tookMs = performance.now() - startedMs;
  print(
    `${each * pods} written, ${inOrder} read back in order in ${tookMs.toFixed(0)} ms, ${dropped} counted as dropped`,
  );
  const searchMs = performance.now();
  await client.ask("GET", `${lines}&grep=timeout`);
  print(`a search of all of them took ${(performance.now() - searchMs).toFixed(0)} ms`);
  if (inOrder + dropped !== each * pods) throw new Error("lines were lost, repeated or out of order");
}

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}
