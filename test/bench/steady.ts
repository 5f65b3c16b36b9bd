// New pods at a fixed rate, on upstream's control plane and on Keelson's. Each has three store members with mutual TLS,
// one of each other component, and the same simulated nodes. Every turn gets a new cluster.
import type { FlagSpec } from "@keelson/process";
import type { ServerKind } from "./apiserver/servers.ts";
import { withProfiler } from "./cluster/profiles.ts";
import { readFlags } from "./flags.ts";
import { print } from "./print.ts";
import { largestLoad } from "./steady/search.ts";
import { type Load, steadyLoad } from "./steady/turn.ts";
import { missedLimits } from "./steady/verdict.ts";
import { comparisonFlags, prepareSides, printComparison, runTurns } from "./upstream/compare.ts";

const nodesMax = 10_000;

const flags = {
  nodes: {
    kind: "int",
    default: 1_500,
    min: 1,
    max: nodesMax,
    help: "simulated nodes; each renews its Lease every 10 s",
  },
  rate: { kind: "int", default: 30, min: 1, max: 1_000, help: "new pods per second" },
  seconds: { kind: "int", default: 60, min: 3, max: 3_600, help: "length of the measured load" },
  "warm-up": { kind: "int", default: 10, min: 0, max: 3_600, help: "seconds of the same load before that" },
  "kill-every": { kind: "int", default: 0, min: 0, help: "seconds between kills of the store's leader; 0: none" },
  apiservers: {
    kind: "int",
    default: 1,
    min: 1,
    max: 5,
    help: "Keelson's API servers",
  },
  search: {
    kind: "bool",
    default: false,
    help: "scale --nodes and --rate together, to the largest load that each side holds",
  },
  ...comparisonFlags,
} as const satisfies FlagSpec;

type Run = { readonly load: Load; readonly turns: number; readonly apiservers: number; readonly portBase: number };

export async function steady(args: readonly string[]): Promise<void> {
  const values = readFlags("steady", flags, args);
  if (values === undefined) return;
  const { nodes, rate, seconds, "cpu-prof": profileTo } = values;
  const load = { nodes, rate, seconds, warmUpSeconds: values["warm-up"], killEverySeconds: values["kill-every"] };
  const run = { load, turns: values.turns, apiservers: values.apiservers, portBase: values["port-base"] };
  const sides = await prepareSides(values.side);
  if (profileTo !== undefined) withProfiler(profileTo);
  if (!values.search) return void (await compare(sides, run));

  const summary: string[] = [];
  for (const kind of sides) {
    const holds = (factor: number): Promise<boolean> => compare([kind], { ...run, load: scaled(load, factor) });
    const { held, missed } = await largestLoad(holds, nodesMax / nodes);
    const named = (factor?: number): string => (factor === undefined ? "none tried" : nameOf(scaled(load, factor)));
    summary.push(`${kind}: largest load held: ${named(held)}; smallest load not held: ${named(missed)}`);
  }
  print(`\n${summary.join("\n")}`);
}

/** Resolves with whether the medians of every side are within the limits. */
async function compare(sides: readonly ServerKind[], { load, turns, apiservers, portBase }: Run): Promise<boolean> {
  const kills = load.killEverySeconds === 0 ? "" : `, the store's leader killed every ${load.killEverySeconds} s`;
  print(`\n${nameOf(load)}, for ${load.seconds} s after ${load.warmUpSeconds} s of warm-up${kills}`);
  const results = await runTurns(steadyLoad(load), {
    sides,
    turns,
    plane: { storeMembers: 3, apiservers, portBase },
    progressOf: (kind, figures) => verdictOf(kind, missedLimits([figures], load)),
  });
  printComparison(results);
  for (const kind of sides) print(verdictOf(kind, missedLimits(results[kind], load)));
  return sides.every((kind) => missedLimits(results[kind], load).length === 0);
}

function scaled(load: Load, factor: number): Load {
  const scale = (count: number): number => Math.max(1, Math.round(count * factor));
  return { ...load, nodes: scale(load.nodes), rate: scale(load.rate) };
}

function nameOf({ nodes, rate }: Load): string {
  return `${nodes} nodes and ${rate} pods a second`;
}

function verdictOf(kind: ServerKind, missed: readonly string[]): string {
  if (missed.length > 0) return `${kind} does not hold the load: ${missed.join("; ")}`;
  return `${kind} holds the load: every p99 is within its limit, the backlog is level, and all nodes stay Ready`;
}
