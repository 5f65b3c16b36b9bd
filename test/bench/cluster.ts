// Keelson's control plane beside upstream's, each with one of every component: its start, its cost while idle, and how
// fast it runs the pods of one large Deployment on the same simulated nodes. Every turn gets a new cluster.
import type { FlagSpec } from "@keelson/process";
import { measureIdle } from "./cluster/idle.ts";
import { withProfiler } from "./cluster/profiles.ts";
import { measureScaleUp } from "./cluster/scale-up.ts";
import { readFlags } from "./flags.ts";
import { comparisonFlags, prepareSides, printComparison, runTurns, type Scenario } from "./upstream/compare.ts";

const flags = {
  settle: { kind: "int", default: 20, min: 0, max: 600, help: "seconds from the start to the idle measurement" },
  window: { kind: "int", default: 60, min: 1, max: 600, help: "length of the idle measurement, in seconds" },
  nodes: { kind: "int", default: 1_000, min: 1, max: 10_000, help: "simulated nodes, which join after that" },
  pods: { kind: "int", default: 10_000, min: 0, max: 150_000, help: "pods of the Deployment; 0: no nodes and no pods" },
  up: { kind: "list", default: [], help: "further flags of `keelson up`, such as --up=--nats-servers=0" },
  ...comparisonFlags,
} as const satisfies FlagSpec;

export async function cluster(args: readonly string[]): Promise<void> {
  const values = readFlags("cluster", flags, args);
  if (values === undefined) return;
  const sides = await prepareSides(values.side);
  if (values["cpu-prof"] !== undefined) withProfiler(values["cpu-prof"]);
  const scenario: Scenario = async (plane, startSeconds) => {
    const idle = { "start, seconds": startSeconds, ...(await measureIdle(plane, values)) };
    return values.pods === 0 ? idle : { ...idle, ...(await measureScaleUp(plane, values)) };
  };
  const plane = { portBase: values["port-base"], upFlags: values.up };
  printComparison(await runTurns(scenario, { sides, turns: values.turns, plane }));
}
