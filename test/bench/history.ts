// Measures the history of a month of 100 nodes: the size of its archive, the index of an API server, and queries at its
// far end. The month is generated into a data directory, which a real store member and API server then serve.
import { existsSync, rmSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import type { Change, Retention } from "@keelson/history";
import { eventually, temporaryDirectory } from "../e2e/local-cluster.ts";
import { residentMb } from "../harness/process-usage.ts";
import { type BenchServer, startServer } from "./apiserver/servers.ts";
import { writeDataDirectory } from "./history/data-directory.ts";
import { daySeconds, Month } from "./history/month.ts";
import { print } from "./print.ts";

const options = {
  days: { type: "string", default: "30" },
  "port-base": { type: "string", default: "27600" },
  /** Keeps the month there, and uses one that is there already. */
  directory: { type: "string" },
} as const;
const samples = 21;
const indexLimitMs = 600_000;
const root = "/apis/history.keelson.io/v1";
/** The far end: the first hours are the cluster's creation. */
const farEndMs = 12 * 3_600_000;

/** No two samples ask about the same objects. */
type Sample = {
  readonly until: number;
  readonly namespace: string;
  readonly deployment: string;
  /** It was deleted before `until`. */
  readonly pod: string;
  readonly node: string;
};

const queries: Readonly<Record<string, (sample: Sample) => string>> = {
  "log of a Deployment": ({ deployment, until }) => `${root}/changes?${deployment}&all=true&limit=50&until=${until}`,
  "blame of a Deployment": ({ deployment, until }) => `${root}/blames?${deployment}&until=${until}`,
  "why of a Deployment": ({ deployment, until }) => `${root}/explanations?${deployment}&until=${until}`,
  "why of its image": ({ deployment, until }) => `${root}/explanations?${deployment}&field=image&until=${until}`,
  "log of a deleted pod": ({ pod }) => `${root}/changes?${pod}&all=true`,
  "blame of a deleted pod": ({ pod }) => `${root}/blames?${pod}`,
  "why of a deleted pod": ({ pod }) => `${root}/explanations?${pod}`,
  "log of the cluster": ({ until }) => `${root}/changes?limit=50&until=${until}`,
  "log of a Deployment, whole month": ({ deployment }) => `${root}/changes?${deployment}&limit=50`,
  "blame of a Deployment, whole month": ({ deployment }) => `${root}/blames?${deployment}`,
  "why of a Deployment, whole month": ({ deployment }) => `${root}/explanations?${deployment}`,
  "blame of a Node's status, whole month": ({ node }) => `${root}/blames?${node}&all=true`,
  "at: the pods of a namespace": ({ namespace, until }) =>
    `/api/v1/namespaces/${namespace}/pods?resourceVersion=${until}&resourceVersionMatch=Exact`,
  "diff of a namespace, whole month": ({ namespace, until }) => `${root}/diffs?namespace=${namespace}&since=${until}`,
};

export async function history(args: readonly string[]): Promise<void> {
  const { values } = parseArgs({ args: [...args], options });
  const [days, portBase] = [Number(values.days), Number(values["port-base"])];
  if (!Number.isInteger(days) || days < 2) throw new Error("--days must be a whole number, at least 2");
  const directory = values.directory ?? temporaryDirectory("history");
  try {
    if (!existsSync(join(directory, "store", "m1"))) await generate(directory, { days, portBase });
    // The store reads its flags from the environment too.
    Object.assign(process.env, { ETCD_ARCHIVE: "true", ETCD_ARCHIVE_RETENTION: `${(days + 1) * 24}h` });
    const started = performance.now();
    const server = await startServer("keelson", directory, portBase, { "etcd-compaction-interval": "0s" });
    try {
      print(`store and API server ready after ${secondsSince(started)} s`);
      await measure(server);
    } finally {
      await server.stop();
    }
  } finally {
    if (values.directory === undefined) rmSync(directory, { recursive: true, force: true });
  }
}

async function generate(
  directory: string,
  { days, portBase }: Readonly<Record<"days" | "portBase", number>>,
): Promise<void> {
  const month = new Month(Date.now() - days * daySeconds * 1_000);
  const member = { peerUrl: `http://127.0.0.1:${portBase + 1}`, token: `bench-${portBase}` };
  const bytes = await writeDataDirectory({ ...member, dataDir: join(directory, "store", "m1") }, month, days);
  const { user, system } = process.cpuUsage();
  const { totals, revision } = month.log;
  const kept = totals.values().reduce((sum, { count }) => sum + count, 0);
  print(`${days} days: ${revision} revisions, ${kept} kept, written in ${((user + system) / 1e6).toFixed(0)} s of CPU`);
  for (const [resource, total] of totals)
    print(
      `  ${resource.padEnd(16)}${String(total.count).padStart(9)} changes, ${mebibytes(total.bytes)} MiB of values`,
    );
  print(`archive: ${mebibytes(bytes)} MiB, ${(bytes / kept).toFixed(0)} bytes for each kept revision`);
}

async function measure(server: BenchServer): Promise<void> {
  const [started, cpu, memoryMb] = [performance.now(), server.cpu(), server.memoryMb()];
  // The server responds with 503 if the index takes longer than a request may wait.
  const { oldest } = await eventually("the index", () => ask<Retention>(server, `${root}/revisions/now`), indexLimitMs);
  print(
    `first query, which waits for the index: ${secondsSince(started)} s, ${(server.cpu() - cpu).toFixed(1)} s of CPU`,
  );
  print(`API server: ${memoryMb.toFixed(0)} MB before, ${server.memoryMb().toFixed(0)} MB with the index`);
  const { warnings } = await ask<Retention>(server, `${root}/retention`);
  if (oldest.revision > 2 || warnings.length > 0) throw new Error(`the month is not whole: ${warnings.join("; ")}`);
  const farEnd = new Date((oldest.atMs ?? 0) + farEndMs).toISOString();
  const { revision } = await ask<{ revision: number }>(server, `${root}/revisions/${farEnd}`);
  const chosen = await samplesAt(server, revision);
  print(`median and slowest of ${samples} queries in ms, and the mean CPU time of both servers`);
  for (const [name, target] of Object.entries(queries)) {
    const [times, before]: [number[], number] = [[], server.cpu()];
    for (const sample of chosen) {
      const asked = performance.now();
      await ask(server, target(sample));
      times.push(performance.now() - asked);
    }
    times.sort((a, b) => a - b);
    const figures = [times[samples >> 1], times.at(-1), ((server.cpu() - before) * 1_000) / samples];
    print(`  ${name.padEnd(40)}${figures.map((ms) => (ms ?? 0).toFixed(0).padStart(6)).join("")}`);
  }
  print(
    `afterwards: API server ${server.memoryMb().toFixed(0)} MB, store ${residentMb(server.pids.store).toFixed(0)} MB`,
  );
}

/** Deployments that were rolled out before `until`, each with a pod that this deleted. */
async function samplesAt(server: BenchServer, until: number): Promise<readonly Sample[]> {
  const changes = `${root}/changes?object=pods&by=system:kube-controller-manager&limit=1000&until=${until}`;
  const { items } = await ask<{ items: readonly Change[] }>(server, changes);
  const deleted = items.filter(({ did, ref }) => did === "requested its deletion" && ref.name.startsWith("app-"));
  const byDeployment = new Map(deleted.map(({ ref }) => [ref.name.split("-", 2).join("-"), ref]));
  if (byDeployment.size < samples) throw new Error(`only ${byDeployment.size} Deployments were rolled out`);
  return [...byDeployment].slice(-samples).map(([deployment, { namespace, name }], index) => ({
    until: until - index * 10_000,
    namespace,
    deployment: `object=deploy/${deployment}&namespace=${namespace}`,
    pod: `object=pod/${name}&namespace=${namespace}`,
    node: `object=node/node-${index}`,
  }));
}

async function ask<Answer>({ client }: BenchServer, target: string): Promise<Answer> {
  const { status, body } = await client.ask("GET", target);
  if (status !== 200) throw new Error(`${target}: ${String(body)}`);
  return JSON.parse(String(body)) as Answer;
}

function secondsSince(startedMs: number): string {
  return ((performance.now() - startedMs) / 1_000).toFixed(1);
}

function mebibytes(bytes: number): string {
  return (bytes / 1024 / 1024).toFixed(0);
}
