// Benchmarks the change feed on a local cluster with `keelson relay up`: the delay from a write to a JetStream consumer and
// to `follow()`, how fast each catches up with a backlog, and the relay's memory meanwhile.
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { cpus } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { Worker } from "node:worker_threads";
import { streamName } from "@keelson/eventlog";
import { decodeEnvelope } from "@keelson/wire";
import { connect as connectToNats, type NatsConnection, nkeyAuthenticator } from "nats";
import { type FeedEvent, follow } from "../../libs/history/change-feed/src/library/mod.ts";
import { eventually, keelson, type LocalCluster, startLocalCluster } from "../e2e/local-cluster.ts";
import { cpuSeconds } from "../harness/process-usage.ts";
import { adminKeys, type ApiClient, connect } from "./apiserver/client.ts";
import type { Source } from "./feed/consumer.ts";

const options = {
  /** Writes per second while the delay is measured. */
  rate: { type: "string", default: "300" },
  seconds: { type: "string", default: "20" },
  /** Changes that are made while the relay is stopped. */
  backlog: { type: "string", default: "50000" },
  members: { type: "string", default: "3" },
} as const;

const shape = [
  "--runtime=hollow",
  "--nodes=0",
  "--nats-servers=1",
  "--apiservers=1",
  "--schedulers=1",
  "--controller-managers=1",
];
const maps = "/api/v1/namespaces/default/configmaps";
const objects = 500;
const padding = "x".repeat(600);
const backlogWriters = 32;
/** What the cluster itself writes during a measurement. */
const otherWritesMax = 500;
/** A new consumer compiles its code during its first events. */
const warmUpSeconds = 5;
const limitMs = 300_000;

type Bench = { readonly cluster: LocalCluster; readonly api: ApiClient; readonly nats: NatsConnection };
type Write = { readonly revision: number; readonly sentMs: number; readonly answeredMs: number };
type Load = Pick<Bench, "api" | "cluster"> & { readonly rate: number; readonly seconds: number };

export async function feed(args: readonly string[]): Promise<void> {
  const { values } = parseArgs({ args: [...args], options });
  await using cleanup = new AsyncDisposableStack();
  const cluster = await startLocalCluster(["--port-base=25800", `--store-members=${values.members}`, ...shape]);
  cleanup.defer(() => cluster.remove());
  const api = connect(cluster.report.apiservers[0] ?? "", adminKeys(cluster.dataDir), 1);
  cleanup.defer(api.close);
  for (let i = 0; i < objects; i++) await api.ask("POST", maps, { metadata: { name: `map-${i}` } });
  const url = new URL(await control(cluster, "relay", "up", "--kinds=configmaps"));
  const nats = await connectToNats({ servers: url.host, user: url.username, pass: url.password });
  cleanup.defer(() => nats.close());
  print(`updates of ${objects} ConfigMaps of 1 KB, ${values.members} store members, ${cpus().length} cores`);
  // The backlog comes first, because it also warms up every process.
  await measureCatchUp({ cluster, api, nats }, Number(values.backlog));
  const load = { cluster, api, rate: Number(values.rate), seconds: Number(values.seconds) };
  await measureDelay("a JetStream consumer", { natsUrl: url.href }, load);
  await control(cluster, "stop", "relay");
  await measureDelay("follow()", { kubeconfig: cluster.report.kubeconfig }, load);
}

async function measureCatchUp({ cluster, api, nats }: Bench, backlog: number): Promise<void> {
  const { streams } = await nats.jetstreamManager();
  const stored = async (): Promise<number> => (await streams.info("KEELSON")).state.last_seq;
  const synced = await eventually("the snapshot", () =>
    streams.getMessage("KEELSON", { last_by_subj: "keelson.control.synced" }),
  );
  await control(cluster, "stop", "relay");
  let written = 0;
  const writer = async (): Promise<void> => {
    while (written < backlog) await update(api, written++);
  };
  await Promise.all(Array.from({ length: backlogWriters }, writer));

  const before = await stored();
  const servers = (await cluster.status()).processes.filter(({ kind }) =>
    /^(?:store|apiserver|relay-nats)$/.test(kind),
  );
  const cpuBefore = new Map(servers.map(({ name, pid = 0 }) => [name, cpuSeconds(pid)]));
  await control(cluster, "start", "relay");
  await eventually("the relay to catch up", async () => (await stored()) >= before + backlog, limitMs);
  const storedAtMs = async (seq: number) => (await streams.getMessage("KEELSON", { seq })).time.getTime();
  const relayMs = (await storedAtMs(before + backlog)) - (await storedAtMs(before + 1));
  const relay = await cluster.process("relay");
  const peakMb = Number(/^VmHWM:\s+(\d+)/m.exec(readFileSync(`/proc/${relay.pid}/status`, "utf8"))?.[1]) / 1024;
  print(
    `the relay catches up with ${backlog} changes: ${perSecond(backlog, relayMs)}, peak memory ${peakMb.toFixed(0)} MB`,
  );
  for (const { name, pid = 0 } of [...servers, relay]) {
    const microseconds = ((cpuSeconds(pid) - (cpuBefore.get(name) ?? 0)) * 1e6) / backlog;
    print(`  ${name.padEnd(12)} ${microseconds.toFixed(0)} µs of CPU time per change`);
  }

  const { cursor } = synced.json<{ data: FeedEvent }>().data;
  const startedMs = performance.now();
  let followed = 0;
  for await (const { type } of followMaps(cluster, cursor)) if (type === "update" && ++followed === backlog) break;
  print(`follow() catches up: ${perSecond(backlog, performance.now() - startedMs)}`);
}

async function measureDelay(consumer: string, source: Source, load: Load): Promise<void> {
  const [warmUp, count] = [load.rate * warmUpSeconds, load.rate * load.seconds];
  const workerData = { source, count: warmUp + count };
  await using reader = new Worker(new URL("feed/consumer.ts", import.meta.url), { workerData });
  const signal = AbortSignal.timeout(limitMs + load.seconds * 1_000);
  await once(reader, "message", { signal });
  const [[report], all] = await Promise.all([once(reader, "message", { signal }), writeSteadily(load, warmUp + count)]);
  const arrivals = report as ReadonlyMap<number, number>;
  const writes = all.slice(warmUp);
  const published = await publicationTimes(load.cluster, count);
  const since = (momentOf: (write: Write) => number): string => {
    const delays = writes.map((one) => (arrivals.get(one.revision) ?? Infinity) - momentOf(one)).sort((a, b) => a - b);
    return [50, 99].map((rank) => `p${rank} ${delays[Math.floor((count * rank) / 100)]?.toFixed(1)} ms`).join(", ");
  };
  print(`to ${consumer} at ${load.rate} writes a second`);
  print(`  from the write's request: ${since(({ sentMs }) => sentMs)}`);
  print(
    `  from its commit:          ${since((one) => Math.min(one.answeredMs, published.get(one.revision) ?? one.sentMs))}`,
  );
}

/** Sends each write when it is due, whether or not the earlier ones are answered. */
async function writeSteadily({ api, rate }: Load, count: number): Promise<Write[]> {
  const pending: Promise<Write>[] = [];
  for (const startedMs = wallMs(); pending.length < count; await sleep(1_000 / rate))
    while (pending.length < Math.min(count, ((wallMs() - startedMs) * rate) / 1_000))
      pending.push(update(api, pending.length));
  return Promise.all(pending);
}

/**
 * When the event log's NATS server received each of the last revisions. The leader
 * publishes a revision as soon as it has applied it, so this is the first sign of a commit outside the store.
 */
async function publicationTimes({ dataDir, report }: LocalCluster, count: number): Promise<Map<number, number>> {
  const nats = await connectToNats({
    servers: [...report.nats.servers],
    tls: { caFile: `${dataDir}/pki/nats-ca.crt` },
    authenticator: nkeyAuthenticator(Buffer.from(readFileSync(`${dataDir}/pki/nats-admin.seed`, "utf8").trim())),
  });
  const times = new Map<number, number>();
  try {
    const { state } = await (await nats.jetstreamManager()).streams.info(streamName);
    const first = Math.max(1, state.last_seq - count - otherWritesMax);
    const consumer = await nats.jetstream().consumers.get(streamName, { opt_start_seq: first });
    for await (const { data, info, seq } of await consumer.consume()) {
      times.set(decodeEnvelope(data)?.record.revision ?? 0, info.timestampNanos / 1e6);
      if (seq >= state.last_seq) break;
    }
  } finally {
    await nats.close();
  }
  return times;
}

function followMaps({ report }: LocalCluster, cursor: string | undefined): AsyncGenerator<FeedEvent, void> {
  return follow({ kubeconfig: report.kubeconfig, kinds: ["configmaps"], cursor, signal: AbortSignal.timeout(limitMs) });
}

async function update(api: ApiClient, index: number): Promise<Write> {
  const name = `map-${index % objects}`;
  const sentMs = wallMs();
  const { status, body } = await api.ask("PUT", `${maps}/${name}`, {
    metadata: { name },
    data: { padding, at: String(sentMs) },
  });
  if (status !== 200) throw new Error(`a write failed: ${body.toString()}`);
  return {
    revision: Number(JSON.parse(body.toString()).metadata.resourceVersion),
    sentMs,
    answeredMs: wallMs(),
  };
}

async function control({ dataDir }: LocalCluster, ...words: string[]): Promise<string> {
  const { code, out, err } = await keelson(...words, `--data-dir=${dataDir}`);
  if (code !== 0) throw new Error(err);
  return out.trim();
}

function wallMs(): number {
  return performance.timeOrigin + performance.now();
}

function perSecond(count: number, ms: number): string {
  return `${((count * 1_000) / ms).toFixed(0)} a second`;
}

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}
