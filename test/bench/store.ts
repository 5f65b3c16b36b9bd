// The store against etcd: three members of each, running at the same time and loaded in turns, with fsync on for both. The load is
// distinct keys and values from a seed (load/). For each row: requests per second, and the CPU time that all three members
// took for one request, which holds on a busy machine too.
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { cpus, tmpdir } from "node:os";
import { join } from "node:path";
import { startCluster, type BenchCluster, type ServerKind } from "./store/cluster.ts";
import { measureGap, measureReturn } from "./store/failover.ts";
import { type Load, type LoadOrder, startLoad } from "./store/load/load.ts";
import { runWatchers } from "./store/watch-load.ts";
import { ComparisonTable } from "./store/comparison-table.ts";

type Settings = {
  readonly seconds: number;
  /** Load before gets and before writes that is not counted: servers run for months, not for seconds. */
  readonly warmSeconds: number;
  readonly turns: number;
  readonly rounds: number;
  readonly only: RegExp;
  readonly kinds: readonly ServerKind[];
  readonly portBase: number;
  readonly profileTo: string | undefined;
  readonly etcd: string;
  readonly seed: string;
  readonly keyCount: number;
  readonly watcherCounts: readonly number[];
};

const help = `npm run bench -- store [--only REGEX] [--kinds etcd,keelson] [--etcd PATH] [--seconds N] [--turns N] [--warm N]
    [--rounds N] [--keys N] [--watchers N,N] [--seed TEXT] [--port-base N] [--cpu-prof DIR]
  --only      groups among get range put txn kubernetes watch kill term return (all)
  --etcd      the peer's program (etcd, from PATH)
  --seconds   length of each load (3); --turns: how often each is measured, by turns with the peer (3)
  --warm      seconds of load before reads and before writes that are not counted (6)
  --rounds    failovers per kind (10)
  --keys      how many there are (20000); --seed: what they and the values are made from
  --watchers  how many watch at a time (1,100,1000)
`;

type Group = {
  readonly name: string;
  /** Comes before the loads and is not counted. */
  readonly warmUp: LoadOrder["load"];
  readonly loads: readonly (Omit<LoadOrder, "port" | "seconds"> & {
    readonly name: string;
    /** Bounds on ours / etcd's: of the rate and of the CPU time. */
    readonly wanted: string;
  })[];
};

const [small, middle, large] = [128, 512, 4_096];
const usual = { inFlight: 256, valueBytes: [middle] };
const alone = { inFlight: 1, valueBytes: [middle] };

/** Reads first: what is read then are the values that the keys were made with. */
const groups: readonly Group[] = [
  {
    name: "get",
    warmUp: "get",
    loads: [
      { ...usual, name: "linearizable get", load: "get", wanted: "≥ 2" },
      { ...usual, name: "serializable get", load: "serializable-get", wanted: "≥ 2" },
      { ...alone, name: "linearizable get", load: "get", wanted: "≥ 1" },
    ],
  },
  {
    name: "range",
    warmUp: "range",
    loads: [{ ...usual, inFlight: 16, name: "range of 500", load: "range", wanted: "≥ 2" }],
  },
  {
    name: "put",
    warmUp: "put",
    loads: [
      { ...usual, name: `put of ${middle} bytes`, load: "put", wanted: "≥ 1.5, CPU ≤ 0.5" },
      { ...usual, valueBytes: [small], name: `put of ${small} bytes`, load: "put", wanted: "≥ 1.5, CPU ≤ 0.5" },
      { ...usual, valueBytes: [large], name: `put of ${large} bytes`, load: "put", wanted: "≥ 1.5, CPU ≤ 0.5" },
      { ...alone, name: `put of ${middle} bytes`, load: "put", wanted: "≥ 1" },
    ],
  },
  {
    name: "txn",
    warmUp: "swap",
    loads: [
      { ...usual, name: "compare-and-swap", load: "swap", wanted: "≥ 1.5" },
      { ...alone, name: "compare-and-swap", load: "swap", wanted: "≥ 1" },
    ],
  },
  {
    name: "kubernetes",
    warmUp: "kubernetes",
    loads: [{ ...usual, inFlight: 64, name: "as Kubernetes writes", load: "kubernetes", wanted: "≥ 1.5" }],
  },
];

type Contender = { readonly cluster: BenchCluster; readonly load: Load };

export async function store(args: readonly string[]): Promise<void> {
  const settings = readSettings(args);
  if (settings === undefined) {
    process.stderr.write(help);
    process.exitCode = 1;
    return;
  }
  const { kinds, portBase, profileTo, etcd, seed, keyCount } = settings;
  const directory = mkdtempSync(join(tmpdir(), "bench-store-"));
  const table = new ComparisonTable();
  const all: Contender[] = [];
  try {
    for (const [i, kind] of kinds.entries()) {
      const own = join(directory, kind);
      const cluster = await startCluster({ kind, directory: own, portBase: portBase + 10 * i, profileTo, etcd });
      all.push({ cluster, load: startLoad(cluster, { seed, keyCount }) });
    }
    for (const { load } of all) await load.run({ ...usual, load: "put", requests: keyCount });
    for (const group of groups) if (settings.only.test(group.name)) await measureGroup(all, group, settings, table);
    if (settings.only.test("watch")) await measureWatchers(all, settings, table);
    for (const { cluster } of all) await measureFailovers(cluster, settings, table);
  } finally {
    await Promise.all(all.flatMap(({ cluster, load }) => [load.stop(), cluster.stop()]));
    rmSync(directory, { recursive: true, force: true });
  }
  const peer = kinds.includes("etcd") ? `, ${versionOf(etcd)}` : "";
  process.stdout.write(
    `${new Date().toISOString().slice(0, 10)}, ${cpus().length} × ${cpus()[0]?.model ?? "?"}${peer}\n\n`,
  );
  process.stdout.write(table.toString());
}

async function measureGroup(
  all: readonly Contender[],
  { warmUp, loads }: Group,
  { seconds, warmSeconds, turns }: Settings,
  table: ComparisonTable,
): Promise<void> {
  if (warmSeconds > 0) for (const { load } of all) await load.run({ ...usual, load: warmUp, seconds: warmSeconds });
  for (const { name, wanted, ...order } of loads) {
    for (let turn = 0; turn < turns; turn++) {
      for (const { cluster, load } of turn % 2 === 0 ? all : all.toReversed()) {
        const { perSecond, cpuMicros } = await load.measure({ ...order, seconds });
        const row = { name: `${name}, ${order.inFlight} in flight`, unit: "/s", wanted, digits: 0 };
        table.note(row, cluster.kind, { figure: perSecond, cpuMicros });
      }
    }
  }
}

async function measureWatchers(
  all: readonly Contender[],
  { seconds, turns, watcherCounts }: Settings,
  table: ComparisonTable,
): Promise<void> {
  for (const watchers of watcherCounts) {
    const [wanted, cpuWanted] = watchers < 100 ? ["≥ 1.2", ""] : ["≥ 1.5", "≤ 0.8 s"];
    const name = `${watchers} watchers: `;
    for (let turn = 0; turn < turns; turn++) {
      for (const { cluster, load } of turn % 2 === 0 ? all : all.toReversed()) {
        const figures = await runWatchers(cluster, load, { watchers, seconds, valueBytes: middle });
        const note = (what: string, unit: string, digits: number, bound: string, figure: number): void =>
          table.note({ name: name + what, unit, digits, wanted: bound }, cluster.kind, { figure });
        note("events delivered", "/s", 0, wanted, figures.eventsPerSecond);
        note("CPU per million events", "s", 2, cpuWanted, figures.cpuPerMillion);
        note("puts beside them", "/s", 0, "", figures.putsPerSecond);
      }
    }
  }
}

async function measureFailovers(cluster: BenchCluster, settings: Settings, table: ComparisonTable): Promise<void> {
  for (const [group, signal, wanted] of [
    ["kill", "SIGKILL", "≤ 0.15"],
    ["term", "SIGTERM", "≤ 20 ms"],
  ] as const) {
    if (!settings.only.test(group)) continue;
    const name = `longest gap in writes, ${signal} of the leader, median of ${settings.rounds}`;
    const figure = await measureGap(cluster, signal, settings.rounds);
    table.note({ name, unit: "ms", wanted, digits: 0 }, cluster.kind, { figure });
  }
  if (!settings.only.test("return")) return;
  const { rounds } = settings;
  for (const role of ["leader", "follower"] as const) {
    const name = `until a killed ${role} serves again, median of ${rounds}`;
    const figure = await measureReturn(cluster, { role, rounds });
    table.note({ name, unit: "ms", wanted: "≤ 1", digits: 0 }, cluster.kind, { figure });
  }
}

function versionOf(etcd: string): string {
  const text = execFileSync(etcd, ["--version"], { encoding: "utf8" });
  return `etcd ${/etcd Version: (\S+)/.exec(text)?.[1] ?? "?"}`;
}

const defaults: Readonly<Record<string, string>> = {
  "--seconds": "3",
  "--turns": "3",
  "--warm": "6",
  "--rounds": "10",
  "--only": ".",
  "--kinds": "etcd,keelson",
  "--port-base": "27800",
  "--cpu-prof": "",
  "--etcd": "etcd",
  "--seed": "1",
  "--keys": "20000",
  "--watchers": "1,100,1000",
};

function readSettings(args: readonly string[]): Settings | undefined {
  const given = new Map(Object.entries(defaults));
  for (let i = 0; i < args.length; i += 2) given.set(args[i] as string, args[i + 1] ?? "");
  if (given.size > Object.keys(defaults).length || args.length % 2 !== 0) return undefined;
  const option = (name: string): string => given.get(name) as string;
  const kinds = option("--kinds").split(",");
  if (!kinds.every((kind) => kind === "etcd" || kind === "keelson")) return undefined;
  return {
    seconds: Number(option("--seconds")),
    warmSeconds: Number(option("--warm")),
    turns: Number(option("--turns")),
    rounds: Number(option("--rounds")),
    only: new RegExp(option("--only")),
    kinds: kinds as ServerKind[],
    portBase: Number(option("--port-base")),
    profileTo: option("--cpu-prof") === "" ? undefined : option("--cpu-prof"),
    etcd: option("--etcd"),
    seed: option("--seed"),
    watcherCounts: option("--watchers").split(",").map(Number),
    keyCount: Number(option("--keys")),
  };
}
