// Tells an idle process from one that is computing or waiting for a CPU, by Linux's /proc. Elsewhere all look idle.
import { closeSync, openSync, readdirSync, readFileSync, readSync } from "node:fs";
import { parseProcessStat } from "@keelson/base";
import { samplesPerScan } from "../limits.ts";

export type Activity = {
  /** A thread is running, or waits for a CPU or the disk. */
  readonly isRunnable: boolean;
  /** Used since the last sample. */
  readonly cpuMs: number;
};

type Thread = { readonly stat: number; cpuMs: number | undefined };

/** Keeps the threads' files open, because finding and opening them costs several times as much as reading them. */
export class ActivityMeter {
  readonly #threads = new Map<string, Thread>();
  readonly #buffer = Buffer.alloc(1_024);
  readonly #clusterPid: number;
  #pids: string | undefined;
  #samples = 0;

  /** Of the cluster only the main thread counts. The others compile and collect garbage, which changes no object. */
  constructor(clusterPid: number) {
    this.#clusterPid = clusterPid;
  }

  /** Of the cluster, and of these processes and their descendants. */
  sample(pids: readonly number[]): Activity {
    const isNew = this.#pids !== pids.join();
    if (isNew) [this.#pids, this.#samples] = [pids.join(), 0];
    // A process that has just started is still creating its threads.
    if (this.#samples < samplesPerScan || this.#samples % samplesPerScan === 0)
      this.#keepOpen([`/proc/${this.#clusterPid}/task/${this.#clusterPid}`, ...threadsOf(pids)]);
    this.#samples++;
    let isRunnable = false;
    let cpuMs = 0;
    for (const thread of this.#threads.values()) {
      const length = unlessGone(() => readSync(thread.stat, this.#buffer, 0, this.#buffer.length, 0));
      if (length === undefined) continue;
      const { state, cpuMs: usedMs } = parseProcessStat(this.#buffer.toString("latin1", 0, length));
      isRunnable ||= state === "R" || state === "D";
      cpuMs += usedMs - (thread.cpuMs ?? usedMs);
      thread.cpuMs = usedMs;
    }
    return { isRunnable, cpuMs };
  }

  close(): void {
    this.#keepOpen([]);
  }

  #keepOpen(directories: readonly string[]): void {
    for (const [directory, { stat }] of this.#threads) {
      if (directories.includes(directory)) continue;
      closeSync(stat);
      this.#threads.delete(directory);
    }
    for (const directory of directories.filter((one) => !this.#threads.has(one))) {
      const stat = unlessGone(() => openSync(`${directory}/stat`, "r"));
      if (stat !== undefined) this.#threads.set(directory, { stat, cpuMs: undefined });
    }
  }
}

/** The directories of the threads of these processes and their descendants. */
function threadsOf(pids: readonly number[]): readonly string[] {
  const processes = new Set(pids.map(String));
  const directories: string[] = [];
  for (const pid of processes) {
    for (const thread of unlessGone(() => readdirSync(`/proc/${pid}/task`)) ?? []) {
      const directory = `/proc/${pid}/task/${thread}`;
      directories.push(directory);
      const children = unlessGone(() => readFileSync(`${directory}/children`, "utf8"));
      for (const child of children?.match(/\d+/g) ?? []) processes.add(child);
    }
  }
  return directories;
}

function unlessGone<Result>(read: () => Result): Result | undefined {
  try {
    return read();
  } catch (error) {
    if (["ENOENT", "ESRCH", "EACCES", "EPERM"].includes((error as NodeJS.ErrnoException).code ?? "")) return undefined;
    throw error;
  }
}
