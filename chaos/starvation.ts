// Measures how much CPU a run was denied: use by other programs, hypervisor steal time, and this process's run queue
// wait. The recovery times of a starved run are meaningless, but its safety violations still count.
import { existsSync, readFileSync } from "node:fs";
import { cpus } from "node:os";

export type Starvation = {
  /**
   * Share of all processors that programs outside the run used, 0 … 1. Children must have ended when it is taken. Undefined where
   * the run has processes that are not its children.
   */
  readonly othersShare: number | undefined;
  /** Share of all processors that the hypervisor gave to somebody else. */
  readonly stolenShare: number;
  /** Share of the time in which the harness itself was ready to run and did not. */
  readonly waitedShare: number;
};

/** Above any of these a missed objective is inconclusive. */
const othersShareMax = 0.12;
const stolenShareMax = 0.05;

const ticksPerSecond = 100;

/** Starts measuring; the returned function ends it. `knowsOwn`: all processes of the run are its children. */
export function measureStarvation(knowsOwn: boolean): () => Starvation {
  const before = sample();
  return () => {
    const after = sample();
    const seconds = Math.max(0.001, (after.atMs - before.atMs) / 1000);
    const capacity = seconds * ticksPerSecond * cpus().length;
    const share = (ticks: number): number => Math.min(1, Math.max(0, ticks / capacity));
    return {
      othersShare: knowsOwn && after.busy > 0 ? share(after.busy - before.busy - (after.own - before.own)) : undefined,
      stolenShare: share(after.stolen - before.stolen),
      waitedShare: Math.min(1, (after.waitedMs - before.waitedMs) / (seconds * 1000)),
    };
  };
}

export function starved({ othersShare = 0, stolenShare }: Starvation): boolean {
  return othersShare > othersShareMax || stolenShare > stolenShareMax;
}

export function describeStarvation({ othersShare, stolenShare, waitedShare }: Starvation): string {
  const percent = (share: number): string => `${Math.round(share * 100)} %`;
  const others = othersShare === undefined ? "" : ` and others used ${percent(othersShare)}`;
  return `of the processors ${percent(stolenShare)} were stolen${others}; the harness waited ${percent(waitedShare)} of the time`;
}

type Sample = {
  readonly atMs: number;
  /** Clock ticks of all processors. */
  readonly busy: number;
  readonly stolen: number;
  /** Clock ticks of this process and of its children that have ended. */
  readonly own: number;
  readonly waitedMs: number;
};

function sample(): Sample {
  const [user = 0, nice = 0, system = 0, , , interrupts = 0, softInterrupts = 0, stolen = 0] = numbers(
    readStatistics("/proc/stat")
      .split("\n")[0]
      ?.replace(/^cpu\s+/, "") ?? "",
  );
  // Fields count from behind the name in brackets, which may hold anything.
  const fields = numbers(readStatistics("/proc/self/stat").replace(/^.*\)\s+\S+\s+/, ""));
  const [ownUser = 0, ownSystem = 0, childrenUser = 0, childrenSystem = 0] = fields.slice(10, 14);
  const [, waitedNs = 0] = numbers(readStatistics("/proc/self/schedstat"));
  return {
    atMs: performance.now(),
    busy: user + nice + system + interrupts + softInterrupts,
    stolen,
    own: ownUser + ownSystem + childrenUser + childrenSystem,
    waitedMs: waitedNs / 1e6,
  };
}

/** The text is empty on a system that lacks the file, such as macOS. */
function readStatistics(path: string): string {
  return existsSync(path) ? readFileSync(path, "utf8") : "";
}

function numbers(text: string): number[] {
  return text.trim().split(/\s+/).map(Number);
}
