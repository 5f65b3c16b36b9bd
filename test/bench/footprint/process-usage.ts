// A process's CPU time, wake-ups and memory, from /proc. PSS counts shared pages once in the sum over processes.
// Anonymous memory leaves out mapped files, such as the program, which the kernel can drop.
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

export type Memory = { readonly pssMb: number; readonly rssMb: number; readonly anonymousMb: number };

export function memoryOf(pid: number): Memory {
  const rollup = `/proc/${pid}/smaps_rollup`;
  const mb = (name: string): number => numberIn(rollup, name) / 1024;
  return { pssMb: mb("Pss"), rssMb: mb("Rss"), anonymousMb: mb("Anonymous") };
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
