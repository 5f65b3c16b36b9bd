// The CPU time and peak memory of each component, over a run in which processes are killed and started again.
import { anonymousMb, cpuSeconds } from "../../harness/process-usage.ts";

type Usage = { readonly cpuSeconds: number; readonly anonymousMb: number };

/** A killed process takes the CPU time since its last sample with it. */
const sampleMs = 500;
const whole = "control plane";
const nothing: Usage = { cpuSeconds: 0, anonymousMb: 0 };

export class UsageLog {
  readonly #pids: () => ReadonlyMap<string, number>;
  readonly #tools: Readonly<Record<string, number>>;
  /** By component: the CPU time so far, and the most memory that its processes have had together. */
  readonly #totals = new Map<string, Usage>();
  /** By pid, the CPU time at the previous sample. */
  readonly #cpuSeconds = new Map<number, number>();
  readonly #startedMs = performance.now();
  readonly #timer = setInterval(() => this.#sample(), sampleMs);

  /** Counts from now on. `tools`: the pids of programs that are listed, but are no part of the control plane. */
  constructor(pids: () => ReadonlyMap<string, number>, tools: Readonly<Record<string, number>>) {
    this.#pids = pids;
    this.#tools = tools;
    for (const pid of [...pids().values(), ...Object.values(tools)]) this.#sinceLastSample(pid);
  }

  /** By the figure's name. `store-1` and `store-2` are added up as `store`. */
  figures(): Readonly<Record<string, number>> {
    this.#sample();
    const seconds = (performance.now() - this.#startedMs) / 1000;
    const totals = [...this.#totals];
    return Object.fromEntries([
      ...totals.map(([name, usage]) => [`cores, ${name}`, usage.cpuSeconds / seconds] as const),
      ...totals.map(([name, usage]) => [`peak anonymous MB, ${name}`, usage.anonymousMb] as const),
    ]);
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer);
  }

  #sample(): void {
    const sums = new Map<string, Usage>();
    for (const [name, pid] of [...this.#pids(), ...Object.entries(this.#tools)]) {
      const usage = this.#sinceLastSample(pid);
      for (const row of name in this.#tools ? [name] : [whole, name.replace(/-\d+$/, "")]) {
        const sum = sums.get(row) ?? nothing;
        sums.set(row, {
          cpuSeconds: sum.cpuSeconds + usage.cpuSeconds,
          anonymousMb: sum.anonymousMb + usage.anonymousMb,
        });
      }
    }
    for (const [row, sum] of sums) {
      const before = this.#totals.get(row) ?? nothing;
      this.#totals.set(row, {
        cpuSeconds: before.cpuSeconds + sum.cpuSeconds,
        anonymousMb: Math.max(before.anonymousMb, sum.anonymousMb),
      });
    }
  }

  #sinceLastSample(pid: number): Usage {
    try {
      const total = cpuSeconds(pid);
      const usage = { cpuSeconds: total - (this.#cpuSeconds.get(pid) ?? 0), anonymousMb: anonymousMb(pid) };
      this.#cpuSeconds.set(pid, total);
      return usage;
    } catch (error) {
      const hasExited = ["ENOENT", "ESRCH"].includes((error as NodeJS.ErrnoException).code ?? "");
      if (hasExited) return nothing;
      throw error;
    }
  }
}
