// Runs one scenario on upstream's control plane and on Keelson's, in turns, and prints the medians, ranges and ratios.
import type { FlagSpec } from "@keelson/process";
import { ensureBundles } from "@keelson/supervisor";
import { onPath } from "../../e2e/local-cluster.ts";
import type { ServerKind } from "../apiserver/servers.ts";
import { median } from "../median.ts";
import { print } from "../print.ts";
import { type ControlPlane, type PlaneOptions, startControlPlane, upstreamPrograms } from "./control-planes.ts";

/** By the figure's name, which includes its unit. */
export type Figures = Readonly<Record<string, number>>;

/** The figures of each turn. */
export type Results = Readonly<Record<ServerKind, readonly Figures[]>>;

export type Scenario = (plane: ControlPlane, startSeconds: number) => Promise<Figures>;

export type Turns = {
  readonly sides: readonly ServerKind[];
  /** For each side. */
  readonly turns: number;
  readonly plane: PlaneOptions;
  /** A line about a finished turn, for standard error. */
  readonly progressOf?: (kind: ServerKind, figures: Figures) => string;
};

/** The flags of every benchmark that compares control planes. */
export const comparisonFlags = {
  side: { kind: "string", default: "both", oneOf: ["both", "keelson", "kubernetes"], help: "the control plane to run" },
  turns: { kind: "int", default: 1, min: 1, max: 99, help: "turns for each side; the figures are their medians" },
  "cpu-prof": {
    kind: "string",
    default: undefined,
    help: "directory for CPU profiles of Keelson's components under the measured load",
  },
  "port-base": { kind: "int", default: 27_400, min: 1_024, max: 65_336, help: "the first of 200 ports" },
} as const satisfies FlagSpec;

/** The sides that `--side` selects. Throws if one lacks a program, before any time is spent on the other. */
export async function prepareSides(side: string): Promise<readonly ServerKind[]> {
  const sides = (["keelson", "kubernetes"] as const).filter((kind) => side === "both" || side === kind);
  const missing = sides.includes("kubernetes") ? upstreamPrograms.filter((program) => !onPath(program)) : [];
  if (missing.length > 0) throw new Error(`not on PATH: ${missing.join(", ")}`);
  await ensureBundles();
  return sides;
}

/** The sides alternate in going first. */
export async function runTurns(scenario: Scenario, { sides, turns, plane, progressOf }: Turns): Promise<Results> {
  const results: Record<ServerKind, Figures[]> = { kubernetes: [], keelson: [] };
  for (let turn = 1; turn <= turns; turn++) {
    for (const kind of turn % 2 === 1 ? sides : sides.toReversed()) {
      const figures = await runOn(kind, scenario, plane);
      results[kind].push(figures);
      if (progressOf !== undefined) process.stderr.write(`turn ${turn}: ${progressOf(kind, figures)}\n`);
    }
  }
  return results;
}

/** Gives the scenario a new control plane, and removes it afterwards. */
async function runOn(kind: ServerKind, scenario: Scenario, options: PlaneOptions): Promise<Figures> {
  const beganMs = performance.now();
  const plane = await startControlPlane(kind, options);
  try {
    return await scenario(plane, (performance.now() - beganMs) / 1000);
  } finally {
    await plane.stop();
  }
}

/** A cell is empty where a side lacks the figure. */
export function printComparison({ kubernetes, keelson }: Results): void {
  printRow("", ["kubernetes", "keelson", "ratio"]);
  for (const name of new Set([...keelson, ...kubernetes].flatMap((figures) => Object.keys(figures)))) {
    const sides = [kubernetes, keelson].map((turns) => turns.flatMap((figures) => figures[name] ?? []));
    const [peer, own] = sides.map((values) => median(values));
    const ratio = peer === undefined || peer === 0 || own === undefined ? "" : (own / peer).toFixed(2);
    printRow(name, [shown(peer), shown(own), ratio]);
    if (sides.some((values) => values.length > 1)) printRow("  range", sides.map(rangeOf));
  }
}

function rangeOf(values: readonly number[]): string {
  return values.length === 0 ? "" : `${shown(Math.min(...values))}–${shown(Math.max(...values))}`;
}

function shown(figure: number | undefined): string {
  if (figure === undefined) return "";
  return figure.toFixed(Number.isInteger(figure) || figure >= 100 ? 0 : figure >= 10 ? 1 : 2);
}

function printRow(name: string, cells: readonly string[]): void {
  print(`${name.padEnd(48)}${cells.map((cell) => cell.padStart(14)).join("")}`);
}
