// The CPU time and memory of a control plane's processes, as figures of a comparison.
import { anonymousMb, cpuSeconds, pssMb } from "../../harness/process-usage.ts";
import type { Figures } from "../upstream/compare.ts";
import type { ControlPlane } from "../upstream/control-planes.ts";

/** The sum over all processes under `name`, followed by a figure for each process. */
export function processFigures(plane: ControlPlane, name: string, measure: (pid: number) => number): Figures {
  const rows = [...plane.pids()].map(([component, pid]) => [`${name}, ${component}`, measure(pid)] as const);
  return { [name]: rows.reduce((sum, [, figure]) => sum + figure, 0), ...Object.fromEntries(rows) };
}

/** The names of the figures begin with `when`. */
export function memoryFigures(plane: ControlPlane, when: string): Figures {
  return {
    ...processFigures(plane, `${when}, anonymous MB`, anonymousMb),
    [`${when}, PSS MB`]: [...plane.pids().values()].reduce((sum, pid) => sum + pssMb(pid), 0),
  };
}

/** Returns a function that gives the CPU seconds that a process has used since this call. */
export function startCpuClock(plane: ControlPlane): (pid: number) => number {
  const before = new Map([...plane.pids().values()].map((pid) => [pid, cpuSeconds(pid)]));
  return (pid) => cpuSeconds(pid) - (before.get(pid) ?? 0);
}
