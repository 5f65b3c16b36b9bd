// Runs one scenario on upstream's control plane and on Keelson's, in turns, and prints the medians and their ratios.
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
    const [peer, own] = [median(results.kubernetes, name), median(results.keelson, name)];
    printRow(name, [peer.toFixed(1), own.toFixed(1), (own / peer).toFixed(2)]);
  }
}

async function runOn(kind: ServerKind, scenario: Scenario): Promise<Figures> {
  const beganMs = performance.now();
  const plane = await startControlPlane(kind);
  try {
    const figures = await scenario(plane, (performance.now() - beganMs) / 1000);
    printRow(kind, ["PSS MB", "RSS MB", "CPU s"]);
    const supervisor = plane.supervisor === undefined ? [] : [["supervisor (not compared)", plane.supervisor] as const];
    for (const [name, pid] of [...plane.pids, ...supervisor]) {
      const { pssMb, rssMb } = memoryOf(pid);
      printRow(`  ${name}`, [pssMb.toFixed(0), rssMb.toFixed(0), usageOf(pid).cpuSeconds.toFixed(1)]);
    }
    return figures;
  } finally {
    await plane.stop();
  }
}

/** Of all components since their start. */
export function cpuSecondsOf({ pids }: ControlPlane): number {
  return pids.values().reduce((sum, pid) => sum + usageOf(pid).cpuSeconds, 0);
}

/** The PSS of all components. */
export function memoryMbOf({ pids }: ControlPlane): number {
  return pids.values().reduce((sum, pid) => sum + memoryOf(pid).pssMb, 0);
}

function median(results: readonly Figures[], name: string): number {
  const sorted = results.map((figures) => figures[name] ?? Number.NaN).sort((a, b) => a - b);
  return sorted[sorted.length >> 1] ?? Number.NaN;
}

function printRow(name: string, cells: readonly string[]): void {
  process.stdout.write(`${name.padEnd(36)}${cells.map((cell) => cell.padStart(12)).join("")}\n`);
}
