// Runs one scenario on upstream's control plane and on Keelson's, in turns, and prints the medians, ranges and ratios.
import { ensureBundles } from "@keelson/supervisor";
import { onPath } from "../../e2e/local-cluster.ts";
import type { ServerKind } from "../apiserver/servers.ts";
import { memoryOf, usageOf } from "../footprint/process-usage.ts";
import { type ControlPlane, startControlPlane, upstreamPrograms } from "./control-planes.ts";

/** By the figure's name, which includes its unit. */
export type Figures = Readonly<Record<string, number>>;

export type Scenario = (plane: ControlPlane, startSeconds: number) => Promise<Figures>;

export async function compareWithUpstream(rounds: number, scenario: Scenario): Promise<void> {
  const missing = upstreamPrograms.filter((program) => !onPath(program));
  if (missing.length > 0) throw new Error(`not on PATH: ${missing.join(", ")}`);
  await ensureBundles();
  const results: Record<ServerKind, Figures[]> = { kubernetes: [], keelson: [] };
  for (let round = 0; round < rounds; round++)
    for (const kind of ["keelson", "kubernetes"] as const) results[kind].push(await runOn(kind, scenario));
  printRow("", ["kubernetes", "keelson", "ratio"]);
  for (const name of Object.keys(results.keelson[0] ?? {})) {
    const [peer, own] = [spreadOf(results.kubernetes, name), spreadOf(results.keelson, name)];
    printRow(name, [peer.median.toFixed(1), own.median.toFixed(1), (own.median / peer.median).toFixed(2)]);
    if (rounds > 1) printRow("  range", [peer.range, own.range]);
  }
}

async function runOn(kind: ServerKind, scenario: Scenario): Promise<Figures> {
  const beganMs = performance.now();
  const plane = await startControlPlane(kind);
  try {
    const figures = await scenario(plane, (performance.now() - beganMs) / 1000);
    printRow(kind, ["anonymous MB", "PSS MB", "CPU s"]);
    for (const [name, pid] of processesOf(plane)) {
      const { pssMb, anonymousMb } = memoryOf(pid);
      printRow(`  ${name}`, [anonymousMb.toFixed(0), pssMb.toFixed(0), usageOf(pid).cpuSeconds.toFixed(1)]);
    }
    return figures;
  } finally {
    await plane.stop();
  }
}

function processesOf({ pids, supervisor }: ControlPlane): readonly (readonly [name: string, pid: number])[] {
  return supervisor === undefined ? [...pids] : [...pids, ["supervisor", supervisor]];
}

/** Of all processes since their start. */
export function cpuSecondsOf(plane: ControlPlane): number {
  return processesOf(plane).reduce((sum, [, pid]) => sum + usageOf(pid).cpuSeconds, 0);
}

/** The memory of all processes, as figures whose names begin with `when`. */
export function memoryFigures(plane: ControlPlane, when: string): Figures {
  const all = processesOf(plane).map(([, pid]) => memoryOf(pid));
  return {
    [`${when}, anonymous MB`]: all.reduce((sum, { anonymousMb }) => sum + anonymousMb, 0),
    [`${when}, PSS MB`]: all.reduce((sum, { pssMb }) => sum + pssMb, 0),
  };
}

function spreadOf(results: readonly Figures[], name: string): { readonly median: number; readonly range: string } {
  const sorted = results.map((figures) => figures[name] ?? Number.NaN).sort((a, b) => a - b);
  return {
    median: sorted[sorted.length >> 1] ?? Number.NaN,
    range: `${sorted[0]?.toFixed(1)}–${sorted.at(-1)?.toFixed(1)}`,
  };
}

function printRow(name: string, cells: readonly string[]): void {
  process.stdout.write(`${name.padEnd(40)}${cells.map((cell) => cell.padStart(16)).join("")}\n`);
}
