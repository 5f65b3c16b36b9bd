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
import { type BenchCluster, type ClusterOptions, startCluster } from "./store/cluster.ts";
import { ComparisonTable, type Figures, type Row } from "./store/comparison-table.ts";
import { checkoutHelp, refuseBesideCheckout, type Side, sideOf, sidesWithCheckout } from "./store/sides.ts";

const help = `npm run bench -- store-go [FLAGS]     (needs Go)
  --etcd PATH      the peer's program (etcd, from PATH)
  --checkout DIR   ${checkoutHelp}
  --only REGEX     loads to run, such as "put, 1 ", "fixed rate" or "page of 500," (all)
  --side NAME      run only etcd, or only keelson
  --rate N         puts per second at the fixed rate (300)
  --rate-seconds N length of each turn at that rate (20)
  --seconds N      length of each turn (3); the store's concurrent puts take one segment of its archive
  --turns N        turns for each load and cluster (3)
  --keys N         distinct keys (20000)
  --port-base N    the first of 20 ports (27900)
  --cpu-prof DIR   write CPU profiles of the store's members
`;

const options = {
  etcd: { type: "string" },
  checkout: { type: "string" },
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
type Load = Order & {
  readonly name: string;
  readonly wanted: string;
  /** Each side first takes this many puts, which are not measured. */
  readonly putsBefore?: number;
};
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
      { name: "first puts", load: "put", wanted: "" },
      { name: "put", load: "put", inFlight: 256, wanted: "≥ 2" },
      { name: "linearizable get", load: "get", inFlight: 256, wanted: "≥ 2" },
      { name: "get, then compare-and-swap", load: "swap", inFlight: 256, wanted: "≥ 2" },
      { name: "put", load: "put", inFlight: 1, wanted: "≥ 1" },
      { name: "linearizable get", load: "get", inFlight: 1, wanted: "≥ 1" },
      { name: "later puts", load: "put", putsBefore: 200_000, wanted: "" },
      { name: "page of 500", load: "page", inFlight: 16, wanted: "≥ 2" },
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
type Contender = { readonly side: Side; readonly cluster: BenchCluster; peakMb: number };
type Bench = {
  readonly program: string;
  readonly tls: TlsFiles;
  readonly keys: number;
  readonly seconds: string;
  readonly rate: { readonly perSecond: string; readonly seconds: string };
  readonly turns: number;
  readonly sides: readonly Side[];
  readonly only: RegExp;
  readonly table: ComparisonTable;
  readonly servers: Pick<ClusterOptions, "directory" | "portBase" | "etcd" | "profileTo">;
};

export async function storeGo(args: readonly string[]): Promise<void> {
  const { values } = parseArgs({ args: [...args], options });
  if (values.help) return void process.stdout.write(help);
  refuseBesideCheckout(values, ["etcd"]);
  const { etcd = "etcd" } = values;
  const both = values.checkout === undefined ? allKinds.map(sideOf) : await sidesWithCheckout(values.checkout);
  const sides = both.filter(({ name }) => name === (values.side ?? name));
  if (sides.length === 0) throw new RangeError(`--side must be ${both.map(({ name }) => name).join(" or ")}`);
  const directory = mkdtempSync(join(tmpdir(), "bench-store-go-"));
  const table = new ComparisonTable(both[0]?.name);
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
      sides,
      only: new RegExp(values.only),
      table,
      servers: { directory, portBase: Number(values["port-base"]), etcd, profileTo: values["cpu-prof"] },
    };
    await measureLoads(bench);
    await measureDisk(bench);
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
  const peer = values.checkout ?? (await run(etcd, ["--version"])).stdout.split("\n")[0];
  process.stdout.write(`${peer}\n\n${table.toString()}`);
}

async function measureLoads(bench: Bench): Promise<void> {
  const { tls, only, sides } = bench;
  const chosen = groups
    .map((group) => ({ ...group, loads: group.loads.filter((load) => only.test(nameOf(load))) }))
    .filter(({ loads }) => loads.length > 0);
  if (chosen.length === 0) return;
  const all: Contender[] = [];
  const sampling = setInterval(() => all.forEach(sampleMemory), memorySampleMs);
  try {
    for (const [i, side] of sides.entries()) {
      const flags = side.kind === "keelson" ? { archive: "true" } : {};
      all.push({ side, cluster: await startCluster({ ...placeOf(bench, side, i), tls, flags }), peakMb: 0 });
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
    await forEachSide(bench, all, ({ cluster }) => measure(bench, cluster, { load, inFlight: 256, valueBytes }));
  for (const load of loads) {
    const earlierPuts = { load: "put", inFlight: 250, valueBytes, requests: load.putsBefore ?? 0 };
    if (earlierPuts.requests > 0) await forEachSide(bench, all, ({ cluster }) => measure(bench, cluster, earlierPuts));
    for (let turn = 0; turn < bench.turns; turn++)
      await forEachSide(bench, turn % 2 === 0 ? all : all.toReversed(), async ({ side, cluster }) => {
        const figures = await measure(bench, cluster, turnOf({ ...load, valueBytes }, cluster));
        noteTurn(bench.table, load, { side: side.name, ...figures });
      });
  }
  const name = `peak anonymous memory of a member, values of up to ${valueBytes} bytes`;
  for (const { side, peakMb } of all)
    bench.table.note({ name, unit: "MB", digits: 0, wanted: "" }, side.name, { figure: peakMb });
}

function placeOf({ servers }: Bench, side: Side, position: number): ClusterOptions {
  const { directory, portBase, profileTo } = servers;
  return {
    ...servers,
    kind: side.kind,
    checkout: side.checkout,
    directory: join(directory, side.name),
    portBase: portBase + 10 * position,
    profileTo: profileTo === undefined ? undefined : join(profileTo, side.name),
  };
}

/** etcd and the store take turns. Two checkouts run at the same time. */
async function forEachSide<One>(bench: Bench, all: readonly One[], act: (one: One) => Promise<unknown>): Promise<void> {
  if (bench.sides.some(({ checkout }) => checkout !== undefined)) await Promise.all(all.map(act));
  else for (const one of all) await act(one);
}

function noteTurn(table: ComparisonTable, load: Load, turn: Turn & { readonly side: Side["name"] }): void {
  const { side, putMs, watchMs, ...figures } = turn;
  const name = nameOf(load);
  if (putMs === undefined || watchMs === undefined)
    return table.note({ name, unit: "/s", digits: 0, wanted: load.wanted }, side, figures);
  const row = (what: string, wanted = ""): Row => ({ name: `${name}: ${what}`, unit: "ms", digits: 1, wanted });
  table.note(row("p50", "≤ 1"), side, { ...figures, figure: putMs.p50 });
  table.note(row("p99", "≤ 1"), side, { figure: putMs.p99 });
  table.note(row("slowest", "≤ 1.5"), side, { figure: putMs.max });
  table.note(row("p50 to a watcher"), side, { figure: watchMs.p50 });
  table.note(row("p99 to a watcher", "≤ 1"), side, { figure: watchMs.p99 });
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
  for (const load of diskLoads.filter(({ name }) => bench.only.test(`disk after ${name}`)))
    for (let turn = 0; turn < bench.turns; turn++)
      await forEachSide(bench, bench.sides, (side) => measureDiskOf(bench, side, load));
}

async function measureDiskOf(bench: Bench, side: Side, { name, ...values }: (typeof diskLoads)[number]): Promise<void> {
  const { tls, table, keys } = bench;
  const directory = join(bench.servers.directory, `disk-${side.name}`);
  const place = { ...placeOf(bench, side, bench.sides.indexOf(side)), directory, profileTo: undefined };
  const cluster = await startCluster({ ...place, tls, members: 1 });
  let puts: Turn;
  try {
    await measure(bench, cluster, { load: "fill", inFlight: 250, ...values });
    puts = await measure(bench, cluster, { load: "put", inFlight: 250, requests: diskPutsPerKey * keys, ...values });
  } finally {
    await cluster.stop();
  }
  const row = { unit: "MB", digits: 0, wanted: "≤ 1" };
  const member = join(directory, "m1");
  table.note({ ...row, name: `disk after ${name}` }, side.name, { ...puts, figure: allocatedMb(member) });
  const database = allocatedMb(join(member, databaseDirectory[side.kind]));
  table.note({ ...row, name: `disk after ${name}, without the WAL` }, side.name, { figure: database });
  rmSync(directory, { recursive: true });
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
