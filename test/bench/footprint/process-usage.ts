// A process's CPU time, wake-ups and memory, from /proc. PSS counts shared pages once in the sum over processes.
// Anonymous memory leaves out mapped files, such as the program, which the kernel can drop.
import { readdirSync, readFileSync } from "node:fs";
import { parseProcessStat } from "@keelson/base";

const ticksPerSecond = 100;

export type Usage = {
  readonly cpuSeconds: number;
  /** Times that one of its threads began to run after a wait. */
  readonly wakeUps: number;
};

export function usageOf(pid: number): Usage {
  const threads = readdirSync(`/proc/${pid}/task`).map((thread) =>
    numberIn(`/proc/${pid}/task/${thread}/status`, "voluntary_ctxt_switches"),
  );
  return {
    cpuSeconds: statOf(pid).cpuMs / 1_000,
    wakeUps: threads.reduce((sum, switches) => sum + switches, 0),
  };
}

export type Memory = { readonly pssMb: number; readonly rssMb: number; readonly anonymousMb: number };

export function memoryOf(pid: number): Memory {
  const rollup = `/proc/${pid}/smaps_rollup`;
  const mb = (name: string): number => numberIn(rollup, name) / 1024;
  return { pssMb: mb("Pss"), rssMb: mb("Rss"), anonymousMb: mb("Anonymous") };
}

/** Seconds after the machine's start at which the process began, to a hundredth. */
export function startOf(pid: number): number {
  return statOf(pid).startTicks / ticksPerSecond;
}

export function machineUptime(): number {
  return Number(readFileSync("/proc/uptime", "utf8").split(" ")[0]);
}

function statOf(pid: number): ReturnType<typeof parseProcessStat> {
  return parseProcessStat(readFileSync(`/proc/${pid}/stat`, "utf8"));
}

function numberIn(file: string, name: string): number {
  return Number(new RegExp(`^${name}:\\s+(\\d+)`, "m").exec(readFileSync(file, "utf8"))?.[1] ?? 0);
}
