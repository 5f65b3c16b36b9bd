// New pods at a fixed rate, on upstream's control plane and on Keelson's. Each has three store members with mutual TLS,
// one of each other component, and the same simulated nodes. Every turn gets a new cluster.
import { type FlagSpec, flagsHelp, parseFlags } from "@keelson/process";
import type { ServerKind } from "./apiserver/servers.ts";
import { withProfiler } from "./steady/profiles.ts";
import { largestLoad } from "./steady/search.ts";
import { type Load, steadyLoad } from "./steady/turn.ts";
import { missedLimits } from "./steady/verdict.ts";
import { bothSides, type Figures, prepare, printComparison, runOn } from "./upstream/compare.ts";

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
  side: { kind: "string", default: "both", oneOf: ["both", "keelson", "kubernetes"], help: "the control plane to run" },
  turns: { kind: "int", default: 1, min: 1, max: 99, help: "turns for each side; the figures are their medians" },
  search: {
    kind: "bool",
    default: false,
    help: "scale --nodes and --rate together, to the largest load that each side holds",
  },
  "cpu-prof": {
    kind: "string",
    default: undefined,
    help: "directory for CPU profiles of Keelson's components under the measured load",
  },
  "port-base": { kind: "int", default: 27_400, min: 1_024, max: 65_336, help: "the first of 200 ports" },
} as const satisfies FlagSpec;

type Run = { readonly load: Load; readonly turns: number; readonly portBase: number };

export async function steady(args: readonly string[]): Promise<void> {
  if (args.includes("--help")) return print(`npm run bench -- steady [FLAGS]\n${flagsHelp(flags)}`);
  const parsed = parseFlags(flags, { argv: args });
  if (!parsed.ok) throw new RangeError(parsed.problems.join("; "));
  if (parsed.positional.length > 0) throw new RangeError(`unexpected argument: ${parsed.positional.join(" ")}`);
  const { values } = parsed;
  const { nodes, rate, seconds, "cpu-prof": profileTo } = values;
  const load = { nodes, rate, seconds, warmUpSeconds: values["warm-up"], killEverySeconds: values["kill-every"] };
  const run = { load, turns: values.turns, portBase: values["port-base"] };
  const sides = bothSides.filter((kind) => values.side === "both" || values.side === kind);
  await prepare(sides);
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
async function compare(sides: readonly ServerKind[], { load, turns, portBase }: Run): Promise<boolean> {
  const kills = load.killEverySeconds === 0 ? "" : `, the store's leader killed every ${load.killEverySeconds} s`;
  print(`\n${nameOf(load)}, for ${load.seconds} s after ${load.warmUpSeconds} s of warm-up${kills}`);
  const results: Record<ServerKind, Figures[]> = { kubernetes: [], keelson: [] };
  for (let turn = 1; turn <= turns; turn++) {
    for (const kind of turn % 2 === 1 ? sides : sides.toReversed()) {
      const figures = await runOn(kind, steadyLoad(load), { storeMembers: 3, portBase });
      results[kind].push(figures);
      process.stderr.write(`turn ${turn}: ${verdictOf(kind, missedLimits([figures], load))}\n`);
    }
  }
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

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}
