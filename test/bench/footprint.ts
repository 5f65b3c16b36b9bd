// Measures an idle cluster, and the time from the command to Ready nodes: memory, CPU time and wake-ups of every
// process from /proc, and the writes to the store by writer.
import { setTimeout as sleep } from "node:timers/promises";
import type { StoreClient } from "@keelson/client";
import { parseFlags, type FlagSpec, type FlagValues } from "@keelson/process";
import { eventually, keelson, type LocalCluster, startLocalCluster, temporaryDirectory } from "../e2e/local-cluster.ts";
import { memoryOf, usageOf } from "./footprint/process-usage.ts";
import { type Phase, StartPhases } from "./footprint/start-phases.ts";
import { positionOf, storeOf, writesBetween } from "./footprint/store-writes.ts";
import { compareWithUpstream } from "./upstream/compare.ts";
import { idle } from "./upstream/scenarios.ts";

const flags = {
  objects: { kind: "int", default: 0, min: 0, max: 1_000_000, help: "ConfigMaps of 500 bytes that the cluster holds" },
  settle: { kind: "int", default: 20, min: 0, max: 600, help: "seconds before the window begins" },
  window: { kind: "int", default: 60, min: 1, max: 600, help: "seconds that are measured" },
  upstream: { kind: "int", default: 0, min: 0, max: 20, help: "instead compare with upstream, for this many rounds" },
  pods: { kind: "int", default: 0, min: 0, max: 150_000, help: "with --upstream: then create this many bound pods" },
} as const satisfies FlagSpec;

const objectsAtOnce = 64;

/** `footprint [--objects N] [--settle S] [--window S] [--upstream ROUNDS [--pods N]]`; further flags are those of `keelson up`. */
export async function footprint(args: readonly string[]): Promise<void> {
  const isOwn = (word: string): boolean => Object.keys(flags).some((name) => word.startsWith(`--${name}=`));
  const parsed = parseFlags(flags, { argv: args.filter(isOwn) });
  if (!parsed.ok) throw new RangeError(parsed.problems.join("; "));
  if (parsed.values.upstream > 0) return compareWithUpstream(parsed.values.upstream, idle(parsed.values));
  if (parsed.values.pods > 0) throw new RangeError("--pods needs --upstream");
  const dataDir = temporaryDirectory("footprint");
  const phases = new StartPhases(dataDir);
  const began = performance.now();
  const upFlags = ["--port-base=27600", "--runtime=hollow", ...args.filter((word) => !isOwn(word))];
  const cluster = await startLocalCluster(upFlags, dataDir);
  try {
    const readySeconds = secondsSince(began);
    const started = phases.end();
    await nodesReady(cluster);
    print(`every component ready after ${readySeconds} s, every node Ready after ${secondsSince(began)} s`);
    printPhases(started);
    await watchAtRest(cluster, parsed.values, phases.pids());
    await cluster.down();
    const second = new StartPhases(dataDir);
    const again = performance.now();
    await keelson("up", "--detach", "--data-dir", dataDir);
    print(`\nstopped and started again: every component ready after ${secondsSince(again)} s`);
    printPhases(second.end());
  } finally {
    await cluster.remove();
  }
}

async function nodesReady({ kubectl, report }: LocalCluster): Promise<void> {
  await eventually("Ready nodes", async () => {
    const nodes = await kubectl("get", "nodes", "--no-headers");
    return (nodes.out.match(/ Ready /g) ?? []).length === report.nodes.length;
  });
}

async function watchAtRest(
  { report }: LocalCluster,
  { objects, settle, window }: FlagValues<typeof flags>,
  pids: ReadonlyMap<string, number>,
): Promise<void> {
  const store = storeOf(report);
  if (objects > 0) await fill(store, objects);
  print(`\nat rest, with ${objects} further objects: ${window} s after ${settle} s`);
  await sleep(settle * 1000);
  const first = await positionOf(store);
  const before = new Map([...pids].map(([name, pid]) => [name, usageOf(pid)]));
  await sleep(window * 1000);
  const rows = [...pids].map(([name, pid]) => {
    const { cpuSeconds, wakeUps } = usageOf(pid);
    const then = before.get(name) ?? { cpuSeconds, wakeUps };
    const { pssMb, anonymousMb } = memoryOf(pid);
    return {
      name,
      figures: [anonymousMb, pssMb, ((cpuSeconds - then.cpuSeconds) / window) * 100, (wakeUps - then.wakeUps) / window],
    };
  });
  const last = await positionOf(store);
  const total = rows.reduce((sums, { figures }) => sums.map((sum, i) => sum + (figures[i] ?? 0)), [0, 0, 0, 0]);
  printRow(["process", "anon. MB", "PSS MB", "CPU %", "wake-ups/s"]);
  for (const { name, figures } of [...rows, { name: "all", figures: total }])
    printRow([name, ...figures.map((figure, i) => figure.toFixed(i === 2 ? 2 : 0))]);
  const [totalMb = 0, , totalPercent = 0] = total;
  print(`\nidle: ${totalMb.toFixed(0)} MB of anonymous memory, ${totalPercent.toFixed(1)} % of a core`);

  const perMinute = (count: number): string => ((count * 60) / window).toFixed(1);
  const revisions = last.revision - first.revision;
  print(
    `\nwrites a minute: ${perMinute(revisions)}, for each node ${perMinute(revisions / Math.max(1, report.nodes.length))}; ` +
      `entries of the store's log: ${perMinute(last.logIndex - first.logIndex)}`,
  );
  for (const { what, who, count } of await writesBetween(store, first.revision, last.revision))
    print(`${perMinute(count).padStart(8)}  ${what}  ${who}`);
  store.close();
}

/** Straight into the store: the load on the API servers is not what is measured. */
async function fill(store: StoreClient, count: number): Promise<void> {
  let next = 0;
  const write = async (): Promise<void> => {
    while (next < count) {
      const name = `filler-${next++}`;
      const metadata = {
        name,
        namespace: "default",
        uid: crypto.randomUUID(),
        creationTimestamp: "2000-01-01T00:00:00Z",
      };
      const object = { kind: "ConfigMap", apiVersion: "v1", metadata, data: { text: "x".repeat(300) } };
      await store.put(`/registry/configmaps/default/${name}`, JSON.stringify(object));
    }
  };
  await Promise.all(Array.from({ length: objectsAtOnce }, write));
}

function printPhases(phases: readonly Phase[]): void {
  printRow(["process", "began s", "ready s", "CPU s"]);
  for (const { name, beganS, readyS, cpuS } of phases)
    printRow([name, beganS.toFixed(2), readyS.toFixed(2), cpuS.toFixed(2)]);
  printRow(["all", "", "", phases.reduce((sum, { cpuS }) => sum + cpuS, 0).toFixed(2)]);
}

function printRow([name = "", ...figures]: readonly string[]): void {
  print(`${name.padEnd(22)} ${figures.map((figure) => figure.padStart(10)).join(" ")}`);
}

function secondsSince(began: number): string {
  return ((performance.now() - began) / 1000).toFixed(1);
}

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}
