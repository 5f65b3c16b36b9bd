// The CPU time and peak memory of each process over a run in which processes are killed and started again.
import { readFileSync } from "node:fs";
import type { ClusterReport } from "@keelson/supervisor";
import { memoryOf, usageOf } from "../footprint/process-usage.ts";

type Row = { cpuSeconds: number; anonymousMb: number; pssMb: number };

export class UsageLog {
  readonly #tools: Readonly<Record<string, number>>;
  readonly #rows = new Map<string, Row>();
  /** By pid, the CPU time at the previous sample. */
  readonly #cpuSeconds = new Map<number, number>();
  readonly #startedMs = performance.now();
  #sampledMs = this.#startedMs;

  /** `tools`: the pids of programs that are listed, but do not count as the cluster's. */
  constructor(tools: Readonly<Record<string, number>>) {
    this.#tools = tools;
  }

  /** Returns a line about the cluster since the previous sample. */
  sample({ dataDir, processes }: ClusterReport): string {
    const { supervisor } = JSON.parse(readFileSync(`${dataDir}/run/processes.json`, "utf8")) as { supervisor: number };
    const cluster = [...processes, { name: "supervisor", pid: supervisor }].map(({ name, pid }) =>
      this.#read(name, pid),
    );
    const sum = (figure: keyof Row): number => cluster.reduce((total, row) => total + row[figure], 0);
    const all = { cpuSeconds: sum("cpuSeconds"), anonymousMb: sum("anonymousMb"), pssMb: sum("pssMb") };
    this.#add("the cluster", all);
    for (const [name, pid] of Object.entries(this.#tools)) this.#read(name, pid);
    const nowMs = performance.now();
    const cores = all.cpuSeconds / ((nowMs - this.#sampledMs) / 1000);
    this.#sampledMs = nowMs;
    const revision = Math.max(...processes.map((one) => one.revision ?? 0));
    const memory = `${all.anonymousMb.toFixed(0)} MB anonymous, ${all.pssMb.toFixed(0)} MB PSS`;
    return `${((nowMs - this.#startedMs) / 60_000).toFixed(1)} min: revision ${revision}, ${cores.toFixed(2)} cores, ${memory}`;
  }

  totals(): string {
    const line = (name: string, cells: readonly string[]): string =>
      name.padEnd(24) + cells.map((cell) => cell.padStart(20)).join("");
    const rows = [...this.#rows].map(([name, row]) =>
      line(
        name,
        [row.cpuSeconds, row.anonymousMb, row.pssMb].map((figure) => figure.toFixed(0)),
      ),
    );
    return ["", line("process", ["CPU seconds", "peak anonymous MB", "peak PSS MB"]), ...rows].join("\n");
  }

  #read(name: string, pid: number | undefined): Row {
    const totals = pid === undefined ? undefined : totalsOf(pid);
    if (pid === undefined || totals === undefined) return { cpuSeconds: 0, anonymousMb: 0, pssMb: 0 };
    const { cpuSeconds, anonymousMb, pssMb } = totals;
    const row = { cpuSeconds: cpuSeconds - (this.#cpuSeconds.get(pid) ?? 0), anonymousMb, pssMb };
    this.#cpuSeconds.set(pid, cpuSeconds);
    this.#add(name, row);
    return row;
  }

  #add(name: string, { cpuSeconds, anonymousMb, pssMb }: Row): void {
    const before = this.#rows.get(name) ?? { cpuSeconds: 0, anonymousMb: 0, pssMb: 0 };
    this.#rows.set(name, {
      cpuSeconds: before.cpuSeconds + cpuSeconds,
      anonymousMb: Math.max(before.anonymousMb, anonymousMb),
      pssMb: Math.max(before.pssMb, pssMb),
    });
  }
}

/** Undefined for a process that has exited, also if it has not been reaped yet. */
function totalsOf(pid: number): Row | undefined {
  try {
    return { ...usageOf(pid), ...memoryOf(pid) };
  } catch (error) {
    if (["ENOENT", "ESRCH"].includes((error as NodeJS.ErrnoException).code ?? "")) return undefined;
    throw error;
  }
}
