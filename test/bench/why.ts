// `npm run bench -- why`: `keelson why` with a bare kubeconfig against upstream's API server, for a namespace of 100 pods
// and for the whole cluster. The server's audit log tells how many lists were open at a time.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { createServer, type Server } from "node:https";
import { join } from "node:path";
import { parseArgs, promisify } from "node:util";
import { inParallel } from "@keelson/control";
import { compileCache, ensureBundles, mainOf, ownModulesFlag } from "@keelson/supervisor";
import type { Report } from "@keelson/why/examine";
import { temporaryDirectory } from "../e2e/local-cluster.ts";
import { type BenchServer, startServer } from "./apiserver/servers.ts";
import { median } from "./median.ts";
import * as objects from "./why/objects.ts";

const portBase = 27_800;
const kubeletPort = portBase + 20;
const writesAtOnce = 16;
const repeats = 3;

export async function why(args: readonly string[]): Promise<void> {
  const { values } = parseArgs({ args: [...args], options: { pods: { type: "string", default: "10000" } } });
  const pods = Number(values.pods);
  assert(pods > 0 && pods % objects.podsPerNamespace === 0, `--pods must be a multiple of ${objects.podsPerNamespace}`);
  await ensureBundles();
  const directory = temporaryDirectory("why");
  const policy = join(directory, "audit.json");
  const auditLog = join(directory, "audit.log");
  const rules = [{ level: "Metadata", users: ["admin"], verbs: ["get", "list"], omitStages: ["RequestReceived"] }];
  writeFileSync(policy, JSON.stringify({ apiVersion: "audit.k8s.io/v1", kind: "Policy", rules }));
  const server = await startServer("kubernetes", directory, portBase, {
    "audit-policy-file": policy,
    "audit-log-path": auditLog,
    // The first would need service accounts, and the second a controller that takes its taint off the nodes.
    "disable-admission-plugins": "ServiceAccount,TaintNodesByCondition",
  });
  const kubelet = serveLogs(directory);
  try {
    await fill(server, pods);
    const questions = [
      [`a namespace of ${objects.podsPerNamespace} pods`, ["-n", "team-0"], 1],
      [`a cluster of ${pods} pods`, ["-A"], objects.faultsAmong(pods)],
    ] as const;
    for (const [name, words, faults] of questions) {
      const runs: Measured[] = [];
      // The first run fills Node's compile cache, and is not counted.
      for (let run = 0; run <= repeats; run++) runs.push(await measure(server, { words, faults, auditLog }));
      print(name, runs.slice(1));
    }
  } finally {
    kubelet.close().closeAllConnections();
    await server.stop();
    rmSync(directory, { recursive: true });
  }
}

/** Stands for the kubelet of every node, and answers each request with the lines of an access log. */
function serveLogs(directory: string): Server {
  const [cert, key] = ["server.crt", "server.key"].map((name) => readFileSync(join(directory, name)));
  const log = `${new Date().toISOString()} 10.0.0.1 "GET /api/items?page=2 HTTP/1.1" 200 5120 0.004\n`.repeat(200);
  return createServer({ cert, key }, (_, response) => response.end(log)).listen(kubeletPort, "127.0.0.1");
}

async function fill({ client }: BenchServer, pods: number): Promise<void> {
  const send = async (method: string, path: string, body: object): Promise<{ metadata: { uid: string } }> => {
    const answer = await client.ask(method, path, body);
    assert(answer.status < 300, `${method} ${path}: ${String(answer.body)}`);
    return JSON.parse(String(answer.body));
  };
  const create = async ({ path, object }: objects.Entry): Promise<string> => {
    const created = await send("POST", path, object);
    const { metadata, status } = object;
    if (status !== undefined) await send("PUT", `${path}/${metadata.name}/status`, { ...created, status });
    return created.metadata.uid;
  };
  const times = (count: number, run: (index: number) => Promise<unknown>): Promise<unknown> =>
    inParallel([...Array.from({ length: count }).keys()], run, writesAtOnce);
  const nodes = pods / objects.podsPerNode;
  await times(nodes, (index) => create(objects.nodeOf(index, kubeletPort)));
  await times(pods / objects.podsPerNamespace, async (index) => {
    for (const entry of objects.namespaceOf(index)) await create(entry);
  });
  await times(pods / objects.podsPerApplication, (index) => objects.createApplication(index, nodes, create));
}

type Measured = Record<"seconds" | "cpuSeconds" | "serverCpuSeconds" | "memoryMb" | "requests" | "listsAtOnce", number>;
type Question = { readonly words: readonly string[]; readonly faults: number; readonly auditLog: string };

/** It fails unless the answer has exactly the planted faults. */
async function measure(server: BenchServer, { words, faults, auditLog }: Question): Promise<Measured> {
  const command = [process.execPath, ownModulesFlag, mainOf("cli"), "why", ...words, "--json"];
  const env = { ...process.env, NODE_COMPILE_CACHE: compileCache, KUBECONFIG: server.kubeconfig };
  const logStart = statSync(auditLog).size;
  const serverCpuStart = server.cpu();
  const { stdout, stderr } = await promisify(execFile)("time", ["--format=%e %U %S %M", ...command], {
    env,
    maxBuffer: 1 << 28,
  });
  const { problems } = JSON.parse(stdout) as Report;
  assert.deepEqual(
    problems.map(({ reason, title }) => (reason === "KeyNotFound" ? reason : title)),
    Array.from({ length: faults }, () => "KeyNotFound"),
  );
  const [seconds = 0, user = 0, system = 0, memoryKb = 0] = stderr.trim().split(" ").map(Number);
  const lines = readFileSync(auditLog).subarray(logStart).toString().trim().split("\n");
  return {
    seconds,
    cpuSeconds: user + system,
    serverCpuSeconds: server.cpu() - serverCpuStart,
    memoryMb: memoryKb / 1024,
    requests: lines.length,
    listsAtOnce: mostAtOnce(lines.map((line) => JSON.parse(line) as AuditEvent).filter(({ verb }) => verb === "list")),
  };
}

type AuditEvent = Record<"verb" | "requestReceivedTimestamp" | "stageTimestamp", string>;

/** The timestamps have microseconds and one format, so they compare as text. */
function mostAtOnce(events: readonly AuditEvent[]): number {
  const openAt = (time: string): number =>
    events.filter((event) => event.requestReceivedTimestamp <= time && time < event.stageTimestamp).length;
  return Math.max(...events.map((event) => openAt(event.requestReceivedTimestamp)));
}

function print(name: string, runs: readonly Measured[]): void {
  const middle = (figure: keyof Measured): number => median(runs.map((run) => run[figure])) ?? 0;
  const most = (figure: keyof Measured): string => Math.max(...runs.map((run) => run[figure])).toFixed(0);
  process.stdout.write(
    `${name}: ${middle("seconds").toFixed(2)} s, ${middle("cpuSeconds").toFixed(2)} s CPU, ` +
      `${middle("serverCpuSeconds").toFixed(2)} s CPU of the server, at most ${most("memoryMb")} MB, ` +
      `${most("requests")} requests, at most ${most("listsAtOnce")} lists at a time\n`,
  );
}
