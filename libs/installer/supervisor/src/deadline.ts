// A time limit that does not count against a slow machine. It runs only while the machine has CPU to spare and the
// awaited processes are not working, so a hang ends a wait at the limit, and slowness merely prolongs it.
import { readFileSync } from "node:fs";
import { cpus } from "node:os";

/** On a machine that is never idle, a limit lasts this many times as long. */
export const stretchMax = 10;
/** The kernel counts CPU time in ticks of 10 ms, which shorter intervals would round away. */
const sampleEveryMs = 200;

/** Counters that only rise. */
export type Meter = {
  readonly nowMs: () => number;
  /** The mean of all CPUs. Waiting for the disk or the hypervisor is not idling. */
  readonly idleMs: () => number;
  /** How long the process's main thread ran or waited for a CPU; undefined where that is unknown. */
  readonly workMs: (pid: number) => number | undefined;
};

type Sample = { readonly nowMs: number; readonly idleMs: number; readonly workMs: ReadonlyMap<number, number> };

export class Deadline {
  readonly #limitMs: number;
  readonly #meter: Meter;
  readonly #startedMs: number;
  #last: Sample;
  #spentMs = 0;

  constructor(limitMs: number, meter: Meter = hostMeter) {
    this.#limitMs = limitMs;
    this.#meter = meter;
    this.#last = this.#sample([]);
    this.#startedMs = this.#last.nowMs;
  }

  /** Real time since it was set, for messages. */
  get waitedSeconds(): number {
    return Math.round((this.#meter.nowMs() - this.#startedMs) / 1_000);
  }

  /** The wait has made progress: the whole limit is left again. */
  renew(): void {
    this.#spentMs = 0;
  }

  /** To be called at each poll. `awaited`: IDs of the processes whose work counts as progress. */
  hasPassed(awaited: readonly (number | undefined)[] = []): boolean {
    const last = this.#last;
    if (this.#meter.nowMs() - last.nowMs >= sampleEveryMs) {
      const now = (this.#last = this.#sample(awaited));
      const elapsedMs = now.nowMs - last.nowMs;
      const workedMs = Math.max(0, ...[...now.workMs].map(([pid, ms]) => ms - (last.workMs.get(pid) ?? ms)));
      this.#spentMs += Math.max(elapsedMs / stretchMax, Math.min(now.idleMs - last.idleMs, elapsedMs - workedMs));
    }
    return this.#spentMs >= this.#limitMs;
  }

  #sample(pids: readonly (number | undefined)[]): Sample {
    const workMs = new Map<number, number>();
    for (const pid of pids) {
      const ms = pid === undefined ? undefined : this.#meter.workMs(pid);
      if (pid !== undefined && ms !== undefined) workMs.set(pid, ms);
    }
    return { nowMs: this.#meter.nowMs(), idleMs: this.#meter.idleMs(), workMs };
  }
}

/** Calls `onPassed` once, unless the returned function is called first. */
export function whenPassed(
  deadline: Deadline,
  onPassed: () => void,
  awaited: () => readonly (number | undefined)[] = () => [],
): () => void {
  const timer = setInterval(() => {
    if (!deadline.hasPassed(awaited())) return;
    clearInterval(timer);
    onPassed();
  }, sampleEveryMs);
  return () => clearInterval(timer);
}

const hostMeter: Meter = {
  nowMs: () => performance.now(),
  idleMs: () => {
    const all = cpus();
    // Without statistics, all time counts.
    return all.length === 0 ? performance.now() : all.reduce((sum, { times }) => sum + times.idle, 0) / all.length;
  },
  workMs: (pid) => {
    try {
      const [runNs = 0, waitNs = 0] = readFileSync(`/proc/${pid}/schedstat`, "utf8").split(" ").map(Number);
      return (runNs + waitNs) / 1e6;
    } catch {
      return undefined; // it has exited, or this is not Linux
    }
  },
};
