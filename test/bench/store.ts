// The store against etcd: failover, the restart of a member, and many watchers. Three members of each run at the same
// time, with fsync on, and are measured in turns. store-go.ts has the rates and latencies of requests.
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { cpus, tmpdir } from "node:os";
import { join } from "node:path";
import type { FlagSpec, FlagValues } from "@keelson/process";
import { readFlags } from "./flags.ts";
import { print } from "./print.ts";
import { startCluster, type BenchCluster } from "./store/cluster.ts";
import { ComparisonTable } from "./store/comparison-table.ts";
import { measureGap, measureReturn } from "./store/failover.ts";
import { fill } from "./store/fill.ts";
import { runWatchers } from "./store/watch-load.ts";

const flags = {
  only: { kind: "string", default: ".", help: "a regular expression that selects among watch, kill, term and return" },
  side: { kind: "string", default: "both", oneOf: ["both", "etcd", "keelson"], help: "the cluster to run" },
  etcd: { kind: "string", default: "etcd", help: "the peer's program" },
  keys: { kind: "int", default: 20_000, min: 0, help: "keys of 512 bytes that the cluster holds" },
  watchers: { kind: "list", default: ["1", "100", "1000"], help: "how many watch at a time" },
  seconds: { kind: "int", default: 3, min: 1, help: "length of each turn of the watchers" },
  turns: { kind: "int", default: 3, min: 1, help: "turns for each number of watchers and cluster" },
  rounds: { kind: "int", default: 10, min: 1, help: "failovers of each kind" },
  "port-base": { kind: "int", default: 27_800, min: 1_024, max: 65_516, help: "the first of 20 ports" },
  "cpu-prof": { kind: "string", default: undefined, help: "directory for CPU profiles of the store's members" },
} as const satisfies FlagSpec;

type Settings = FlagValues<typeof flags>;

const valueBytes = 512;

export async function store(args: readonly string[]): Promise<void> {
  const settings = readFlags("store", flags, args);
  if (settings === undefined) return;
  const { side, etcd, keys, "port-base": portBase, "cpu-prof": profileTo } = settings;
  const kinds = (["etcd", "keelson"] as const).filter((kind) => side === "both" || side === kind);
  const only = new RegExp(settings.only);
  const directory = mkdtempSync(join(tmpdir(), "bench-store-"));
  const table = new ComparisonTable();
  const all: BenchCluster[] = [];
  try {
    for (const [i, kind] of kinds.entries()) {
      const own = join(directory, kind);
      all.push(await startCluster({ kind, directory: own, portBase: portBase + 10 * i, profileTo, etcd }));
    }
    for (const cluster of all) await fill(cluster, { prefix: "/bench/data/", keys, valueBytes, lease: 0n });
    if (only.test("watch")) await measureWatchers(all, settings, table);
    for (const cluster of all) await measureFailovers(cluster, { only, rounds: settings.rounds }, table);
  } finally {
    await Promise.all(all.map((cluster) => cluster.stop()));
    rmSync(directory, { recursive: true, force: true });
  }
  const peer = kinds.includes("etcd") ? `, ${versionOf(etcd)}` : "";
  print(`${new Date().toISOString().slice(0, 10)}, ${cpus().length} × ${cpus()[0]?.model ?? "?"}${peer}\n`);
  process.stdout.write(table.toString());
}

async function measureWatchers(
  all: readonly BenchCluster[],
  { seconds, turns, watchers: counts }: Settings,
  table: ComparisonTable,
): Promise<void> {
  for (const watchers of counts.map(Number)) {
    const [wanted, cpuWanted] = watchers < 100 ? ["≥ 1.2", ""] : ["≥ 1.5", "≤ 0.8 s"];
    const name = `${watchers} watchers: `;
    for (let turn = 0; turn < turns; turn++) {
      for (const cluster of turn % 2 === 0 ? all : all.toReversed()) {
        const figures = await runWatchers(cluster, { watchers, seconds, valueBytes });
        const note = (what: string, unit: string, digits: number, bound: string, figure: number): void =>
          table.note({ name: name + what, unit, digits, wanted: bound }, cluster.kind, { figure });
        note("events delivered", "/s", 0, wanted, figures.eventsPerSecond);
        note("CPU per million events", "s", 2, cpuWanted, figures.cpuPerMillion);
        note("puts beside them", "/s", 0, "", figures.putsPerSecond);
      }
    }
  }
}

async function measureFailovers(
  cluster: BenchCluster,
  { only, rounds }: { readonly only: RegExp; readonly rounds: number },
  table: ComparisonTable,
): Promise<void> {
  for (const [group, signal, wanted] of [
    ["kill", "SIGKILL", "≤ 0.15"],
    ["term", "SIGTERM", "≤ 20 ms"],
  ] as const) {
    if (!only.test(group)) continue;
    const name = `longest gap in writes, ${signal} of the leader, median of ${rounds}`;
    const figure = await measureGap(cluster, signal, rounds);
    table.note({ name, unit: "ms", wanted, digits: 0 }, cluster.kind, { figure });
  }
  if (!only.test("return")) return;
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
