// Runs one scenario on upstream's control plane and on Keelson's, in turns, and prints the medians, ranges and ratios.
import { ensureBundles } from "@keelson/supervisor";
import { onPath } from "../../e2e/local-cluster.ts";
import type { ServerKind } from "../apiserver/servers.ts";
import { memoryOf, usageOf } from "../footprint/process-usage.ts";
import { median } from "../median.ts";
import { type ControlPlane, type PlaneOptions, startControlPlane, upstreamPrograms } from "./control-planes.ts";

/** By the figure's name, which includes its unit. */
export type Figures = Readonly<Record<string, number>>;

/** The figures of each turn. */
export type Results = Readonly<Record<ServerKind, readonly Figures[]>>;

export type Scenario = (plane: ControlPlane, startSeconds: number) => Promise<Figures>;

export const bothSides: readonly ServerKind[] = ["keelson", "kubernetes"];

export async function compareWithUpstream(rounds: number, scenario: Scenario): Promise<void> {
  const withProcesses: Scenario = async (plane, startSeconds) => ({
    ...(await scenario(plane, startSeconds)),
    ...Object.fromEntries([...plane.pids()].map(([name, pid]) => [`anonymous MB, ${name}`, memoryOf(pid).anonymousMb])),
  });
  await prepare(bothSides);
  const results: Record<ServerKind, Figures[]> = { kubernetes: [], keelson: [] };
  for (let round = 0; round < rounds; round++)
    for (const kind of bothSides) results[kind].push(await runOn(kind, withProcesses));
  printComparison(results);
}

/** Throws if a side lacks a program, before any time is spent on the other. */
export async function prepare(sides: readonly ServerKind[]): Promise<void> {
  const missing = sides.includes("kubernetes") ? upstreamPrograms.filter((program) => !onPath(program)) : [];
  if (missing.length > 0) throw new Error(`not on PATH: ${missing.join(", ")}`);
  await ensureBundles();
}

/** Gives the scenario a new control plane, and removes it afterwards. */
export async function runOn(kind: ServerKind, scenario: Scenario, options: PlaneOptions = {}): Promise<Figures> {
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

/** Of all processes since their start. */
export function cpuSecondsOf(plane: ControlPlane): number {
  return [...plane.pids().values()].reduce((sum, pid) => sum + usageOf(pid).cpuSeconds, 0);
}

/** The memory of all processes, as figures whose names begin with `when`. */
export function memoryFigures(plane: ControlPlane, when: string): Figures {
  const all = [...plane.pids().values()].map(memoryOf);
  return {
    [`${when}, anonymous MB`]: all.reduce((sum, { anonymousMb }) => sum + anonymousMb, 0),
    [`${when}, PSS MB`]: all.reduce((sum, { pssMb }) => sum + pssMb, 0),
  };
}

function rangeOf(values: readonly number[]): string {
  return values.length === 0 ? "" : `${shown(Math.min(...values))}–${shown(Math.max(...values))}`;
}

function shown(figure: number | undefined): string {
  if (figure === undefined) return "";
  return figure.toFixed(Number.isInteger(figure) || figure >= 100 ? 0 : figure >= 10 ? 1 : 2);
}

function printRow(name: string, cells: readonly string[]): void {
  process.stdout.write(`${name.padEnd(48)}${cells.map((cell) => cell.padStart(14)).join("")}\n`);
}
