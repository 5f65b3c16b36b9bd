// A process's CPU time, wake-ups and memory, from /proc. Memory is PSS, so shared pages are counted once in the sum
// over processes.
import { readdirSync, readFileSync } from "node:fs";

const ticksPerSecond = 100;

export type Usage = {
  readonly cpuSeconds: number;
  /** Times that one of its threads began to run after a wait. */
  readonly wakeUps: number;
};

export function usageOf(pid: number): Usage {
  // Fields after the command name, which may hold spaces: utime and stime are the 14th and 15th of the whole line.
  const fields = fieldsOfStat(pid);
  const threads = readdirSync(`/proc/${pid}/task`).map((thread) =>
    numberIn(`/proc/${pid}/task/${thread}/status`, "voluntary_ctxt_switches"),
  );
  return {
    cpuSeconds: (Number(fields[11]) + Number(fields[12])) / ticksPerSecond,
    wakeUps: threads.reduce((sum, switches) => sum + switches, 0),
  };
}

export type Memory = { readonly pssMb: number; readonly rssMb: number };

export function memoryOf(pid: number): Memory {
  const rollup = `/proc/${pid}/smaps_rollup`;
  return { pssMb: numberIn(rollup, "Pss") / 1024, rssMb: numberIn(rollup, "Rss") / 1024 };
}

/** Seconds after the machine's start at which the process began, to a hundredth. */
export function startOf(pid: number): number {
  return Number(fieldsOfStat(pid)[19]) / ticksPerSecond;
}

export function machineUptime(): number {
  return Number(readFileSync("/proc/uptime", "utf8").split(" ")[0]);
}

function fieldsOfStat(pid: number): readonly string[] {
  return readFileSync(`/proc/${pid}/stat`, "utf8")
    .replace(/^.*\) /s, "")
    .split(" ");
}

function numberIn(file: string, name: string): number {
  return Number(new RegExp(`^${name}:\\s+(\\d+)`, "m").exec(readFileSync(file, "utf8"))?.[1] ?? 0);
}
