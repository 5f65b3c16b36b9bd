// Parses /proc/PID/stat of Linux, as proc_pid_stat(5) describes it. The caller reads the file.

/** The kernel reports times in ticks of USER_HZ, which is 100 on every architecture that Keelson runs on. */
const tickMs = 10;

/** The fields of a process or thread that Keelson uses. */
export type ProcessStat = {
  /** One letter, such as `R` for running or runnable, `S` for sleeping, and `D` for waiting for a disk. */
  readonly state: string;
  readonly parentPid: number;
  /** The CPU time that it has used, in user and kernel mode. */
  readonly cpuMs: number;
  /** The same for its children that have ended and were waited for. */
  readonly childrenCpuMs: number;
  /** When it started, in clock ticks since the machine booted. */
  readonly startTicks: number;
};

/** Parses the file's text. Text that is empty or cut short gives NaN for the numbers that are missing. */
export function parseProcessStat(stat: string): ProcessStat {
  // Field 2 is the program's name in parentheses. It may hold spaces and parentheses itself, so count from its end.
  const afterName = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  const field = (number: number): number => Number(afterName[number - 3]);
  return {
    state: afterName[0] ?? "",
    parentPid: field(4),
    cpuMs: (field(14) + field(15)) * tickMs,
    childrenCpuMs: (field(16) + field(17)) * tickMs,
    startTicks: field(22),
  };
}
