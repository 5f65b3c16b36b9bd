// The store against etcd as users run them: three members of each, fsync on, mutual TLS between all of them, and the official
// Go client (store-go/), which spreads its requests over the members. The clusters are loaded in turns. The store
// writes its archive meanwhile, as it does in every cluster.
import { execFile } from "node:child_process";
import { mkdtempSync, readdirSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs, promisify } from "node:util";
import { sealRevisionsMax } from "../../services/store/src/member/archive/limits.ts";
import { anonymousMb, cpuSeconds } from "../harness/process-usage.ts";
import type { TlsFiles } from "../harness/store-members.ts";
import { writeCertificates } from "./store/certificates.ts";
import { type BenchCluster, type ClusterOptions, type ServerKind, startCluster } from "./store/cluster.ts";
import { ComparisonTable, type Figures, type Row } from "./store/comparison-table.ts";

const help = `npm run bench -- store-go [FLAGS]     (needs Go)
  --etcd PATH      the peer's program (etcd, from PATH)
  --only REGEX     loads to run, such as "put, 1 ", "fixed rate" or "page of 500," (all)
  --side NAME      run only etcd, or only keelson
  --rate N         puts per second at the fixed rate (300)
  --rate-seconds N length of each turn at that rate (20)
  --seconds N      length of each turn (3); the store's concurrent puts take one segment of its archive
  --turns N        turns for each load and cluster (3)
  --keys N         distinct keys (20000)
  --port-base N    the first of 30 ports (27900)
  --cpu-prof DIR   write CPU profiles of the store's members
`;

const options = {
  etcd: { type: "string", default: "etcd" },
  only: { type: "string", default: "." },
  side: { type: "string" },
  rate: { type: "string", default: "300" },
  "rate-seconds": { type: "string", default: "20" },
  seconds: { type: "string", default: "3" },
  turns: { type: "string", default: "3" },
  keys: { type: "string", default: "20000" },
  "port-base": { type: "string", default: "27900" },
  "cpu-prof": { type: "string" },
  help: { type: "boolean", default: false },
} as const;

/** What the Go client is asked to do. Values are random bytes, unless `objects` is set. */
type Order = {
  readonly load: string;
  /** Without it, requests are sent at the fixed rate, whether or not earlier ones have been answered. */
  readonly inFlight?: number;
  readonly valueBytes?: number;
  readonly objects?: boolean;
  readonly requests?: number;
};
type Load = Order & { readonly name: string; readonly wanted: string };
type Percentiles = Readonly<Record<"p50" | "p99" | "max", number>>;

/** What the Go client prints. Only a load at the fixed rate has latencies, which count from when a put was due. */
type Done = Readonly<Record<"requests" | "seconds" | "cpuSeconds", number>> & {
  readonly putMs?: Percentiles;
  readonly watchMs?: Percentiles;
};

/** Every key gets a value of the group's size before the group's loads run. */
const groups: readonly { readonly valueBytes: number; readonly loads: readonly Load[] }[] = [
  {
    valueBytes: 512,
    loads: [
      { name: "put", load: "put", inFlight: 256, wanted: "≥ 1" },
      { name: "linearizable get", load: "get", inFlight: 256, wanted: "≥ 1.5" },
      { name: "get, then compare-and-swap", load: "swap", inFlight: 256, wanted: "≥ 1" },
      { name: "put", load: "put", inFlight: 1, wanted: "≥ 1" },
      { name: "linearizable get", load: "get", inFlight: 1, wanted: "≥ 1" },
      { name: "put", load: "put", wanted: "" },
      { name: "page of 500", load: "page", inFlight: 16, wanted: "≥ 1.5" },
    ],
  },
  {
    valueBytes: 4096,
    loads: [
      { name: "put of 4 KB", load: "put", inFlight: 256, wanted: "≥ 1" },
      { name: "small change to 4 KB", load: "put", objects: true, inFlight: 256, wanted: "≥ 1" },
      { name: "page of 500 of 4 KB", load: "page", inFlight: 16, wanted: "≥ 1.5" },
    ],
  },
];
/** Each runs on a new member: every key is written once, and then `diskPutsPerKey` times on average. */
const diskLoads = [
  { name: "puts of 4 KB", valueBytes: 4096 },
  { name: "small changes to 4 KB", valueBytes: 4096, objects: true },
  { name: "puts of 512 bytes", valueBytes: 512 },
  { name: "small changes to 512 bytes", valueBytes: 512, objects: true },
];
const diskPutsPerKey = 4;
const allKinds = ["etcd", "keelson"] as const;
const databaseDirectory = { etcd: "member/snap", keelson: "data" };
const memorySampleMs = 100;
const idleSampleMs = 250;
const idleSamplesMax = 240;
const idleCoresMax = 0.2;
const run = promisify(execFile);

type Turn = Figures & Pick<Done, "putMs" | "watchMs">;
type Contender = { readonly cluster: BenchCluster; peakMb: number };
type Bench = {
  readonly program: string;
  readonly tls: TlsFiles;
  readonly keys: number;
  readonly seconds: string;
  readonly rate: { readonly perSecond: string; readonly seconds: string };
  readonly turns: number;
  readonly kinds: readonly ServerKind[];
  readonly only: RegExp;
  readonly table: ComparisonTable;
  readonly servers: Pick<ClusterOptions, "directory" | "portBase" | "etcd" | "profileTo">;
};

export async function storeGo(args: readonly string[]): Promise<void> {
  const { values } = parseArgs({ args: [...args], options });
  if (values.help) return void process.stdout.write(help);
  const kinds = allKinds.filter((kind) => kind === (values.side ?? kind));
  if (kinds.length === 0) throw new RangeError(`--side must be ${allKinds.join(" or ")}`);
  const directory = mkdtempSync(join(tmpdir(), "bench-store-go-"));
  const table = new ComparisonTable();
  try {
    const program = join(directory, "store-load");
    await run("go", ["build", "-C", join(import.meta.dirname, "store-go"), "-o", program, "."], {
      env: { ...process.env, CGO_ENABLED: "0" },
    });
    const bench: Bench = {
      program,
      tls: await writeCertificates(directory),
      keys: Number(values.keys),
      seconds: values.seconds,
      rate: { perSecond: values.rate, seconds: values["rate-seconds"] },
      turns: Number(values.turns),
      kinds,
      only: new RegExp(values.only),
      table,
      servers: { directory, portBase: Number(values["port-base"]), etcd: values.etcd, profileTo: values["cpu-prof"] },
    };
    await measureLoads(bench);
    await measureDisk(bench);
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
  const [version] = (await run(values.etcd, ["--version"])).stdout.split("\n");
  process.stdout.write(`${version}\n\n${table.toString()}`);
}

async function measureLoads(bench: Bench): Promise<void> {
  const { servers, tls, only, kinds } = bench;
  const chosen = groups
    .map((group) => ({ ...group, loads: group.loads.filter((load) => only.test(nameOf(load))) }))
    .filter(({ loads }) => loads.length > 0);
  if (chosen.length === 0) return;
  const all: Contender[] = [];
  const sampling = setInterval(() => all.forEach(sampleMemory), memorySampleMs);
  try {
    for (const [i, kind] of kinds.entries()) {
      const place = { directory: join(servers.directory, kind), portBase: servers.portBase + 10 * i };
      const flags = kind === "keelson" ? { archive: "true" } : {};
      all.push({ cluster: await startCluster({ ...servers, kind, tls, flags, ...place }), peakMb: 0 });
    }
    for (const group of chosen) await measureGroup(bench, all, group);
  } finally {
    clearInterval(sampling);
    await Promise.all(all.map(({ cluster }) => cluster.stop()));
  }
}

async function measureGroup(
  bench: Bench,
  all: readonly Contender[],
  { valueBytes, loads }: (typeof groups)[number],
): Promise<void> {
  // Not counted: servers run for months, not for seconds.
  for (const load of ["fill", "swap"])
    for (const { cluster } of all) await measure(bench, cluster, { load, inFlight: 256, valueBytes });
  for (const load of loads) {
    for (let turn = 0; turn < bench.turns; turn++)
      for (const { cluster } of turn % 2 === 0 ? all : all.toReversed())
        noteTurn(bench.table, load, {
          kind: cluster.kind,
          ...(await measure(bench, cluster, turnOf({ ...load, valueBytes }, cluster))),
        });
  }
  const name = `peak anonymous memory of a member, values of up to ${valueBytes} bytes`;
  for (const { cluster, peakMb } of all)
    bench.table.note({ name, unit: "MB", digits: 0, wanted: "" }, cluster.kind, { figure: peakMb });
}

function noteTurn(table: ComparisonTable, load: Load, turn: Turn & { readonly kind: ServerKind }): void {
  const { kind, putMs, watchMs, ...figures } = turn;
  const name = nameOf(load);
  if (putMs === undefined || watchMs === undefined)
    return table.note({ name, unit: "/s", digits: 0, wanted: load.wanted }, kind, figures);
  const row = (what: string, wanted = ""): Row => ({ name: `${name}: ${what}`, unit: "ms", digits: 1, wanted });
  table.note(row("p50", "≤ 1.2"), kind, { ...figures, figure: putMs.p50 });
  table.note(row("p99", "≤ 1"), kind, { figure: putMs.p99 });
  table.note(row("slowest"), kind, { figure: putMs.max });
  table.note(row("p50 to a watcher"), kind, { figure: watchMs.p50 });
  table.note(row("p99 to a watcher", "≤ 1"), kind, { figure: watchMs.p99 });
}

/** The store archives its revisions in segments. A shorter turn of puts could leave out that work. */
function turnOf(order: Order, { kind }: BenchCluster): Order {
  return kind === "keelson" && order.load === "put" && (order.inFlight ?? 0) > 1
    ? { ...order, requests: sealRevisionsMax }
    : order;
}

function nameOf({ name, inFlight }: Load): string {
  return inFlight === undefined ? `${name} at a fixed rate` : `${name}, ${inFlight} in flight`;
}

/** The space that one member takes after a fixed number of writes, without a compaction. */
async function measureDisk(bench: Bench): Promise<void> {
  const { servers, tls, table, keys, kinds } = bench;
  const directory = join(servers.directory, "disk");
  for (const { name, ...values } of diskLoads.filter((load) => bench.only.test(`disk after ${load.name}`))) {
    for (const kind of Array.from({ length: bench.turns }, () => kinds).flat()) {
      const place = { directory, portBase: servers.portBase + 20, profileTo: undefined };
      const cluster = await startCluster({ ...servers, kind, tls, members: 1, ...place });
      try {
        await measure(bench, cluster, { load: "fill", inFlight: 250, ...values });
        await measure(bench, cluster, { load: "put", inFlight: 250, requests: diskPutsPerKey * keys, ...values });
      } finally {
        await cluster.stop();
      }
      const row = { unit: "MB", digits: 0, wanted: "≤ 1" };
      const member = join(directory, "m1");
      table.note({ ...row, name: `disk after ${name}` }, kind, { figure: allocatedMb(member) });
      const database = allocatedMb(join(member, databaseDirectory[kind]));
      table.note({ ...row, name: `disk after ${name}, without the WAL` }, kind, { figure: database });
      rmSync(directory, { recursive: true });
    }
  }
}

function allocatedMb(directory: string): number {
  const names = readdirSync(directory, { recursive: true, encoding: "utf8" });
  return names.reduce((sum, name) => sum + statSync(join(directory, name)).blocks * 512, 0) / 1024 ** 2;
}

/** Requests per second, and the CPU time for one request: of the client, and of all members until they are idle again. */
async function measure(bench: Bench, { members }: BenchCluster, order: Order): Promise<Turn> {
  const { program, tls } = bench;
  const cpu = (): number => members.reduce((sum, { pid }) => sum + cpuSeconds(pid), 0);
  const flags = {
    endpoints: members.map(({ clientPort }) => `https://127.0.0.1:${clientPort}`).join(","),
    cacert: tls.caFile,
    cert: tls.certFile,
    key: tls.keyFile,
    keys: bench.keys,
    duration: `${bench.seconds}s`,
    load: order.load,
    "in-flight": order.inFlight,
    "value-bytes": order.valueBytes,
    objects: order.objects,
    requests: order.requests,
    ...(order.inFlight === undefined && { rate: bench.rate.perSecond, duration: `${bench.rate.seconds}s` }),
  };
  const cpuBefore = cpu();
  const { stdout } = await run(
    program,
    Object.entries(flags).flatMap(([name, value]) => (value === undefined ? [] : `-${name}=${value}`)),
  );
  await untilIdle(cpu);
  const { requests, seconds, cpuSeconds: clientSeconds, ...latencies } = JSON.parse(stdout) as Done;
  return {
    ...latencies,
    figure: requests / seconds,
    cpuMicros: ((cpu() - cpuBefore) * 1e6) / requests,
    clientMicros: (clientSeconds * 1e6) / requests,
  };
}

/** What a load leaves to do, such as archiving, counts towards it and must not slow the next one. */
async function untilIdle(cpu: () => number): Promise<void> {
  for (let sample = 0; sample < idleSamplesMax; sample++) {
    const before = cpu();
    await sleep(idleSampleMs);
    if (cpu() - before < (idleCoresMax * idleSampleMs) / 1_000) return;
  }
}

function sampleMemory(contender: Contender): void {
  contender.peakMb = Math.max(contender.peakMb, ...contender.cluster.members.map(({ pid }) => anonymousMb(pid)));
}
