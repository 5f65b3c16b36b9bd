// When each process of a cluster started and became ready, from /proc and the supervisor's process list.
import { mkdirSync, readFileSync, watch } from "node:fs";
import { join } from "node:path";
import type { ProcessState } from "@keelson/supervisor";
import { machineUptime, startOf, usageOf } from "./process-usage.ts";

export type Phase = {
  readonly name: string;
  readonly beganS: number;
  readonly readyS: number;
  /** Processor time until all were ready. */
  readonly cpuS: number;
};

type ProcessList = { readonly supervisor: number; readonly processes: readonly ProcessState[] };

export class StartPhases {
  readonly #beganAt = machineUptime();
  readonly #file: string;
  readonly #ready = new Map<string, number>();
  readonly #watcher: ReturnType<typeof watch>;

  /** Counts from now on. */
  constructor(dataDir: string) {
    const directory = join(dataDir, "run");
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    this.#file = join(directory, "processes.json");
    this.#watcher = watch(directory, (_event, name) => {
      if (name === "processes.json") this.#look();
    });
  }

  /** Of every process, by name. */
  pids(): ReadonlyMap<string, number> {
    const { processes, supervisor } = this.#read();
    return new Map([...processes.map(({ name, pid = 0 }) => [name, pid] as const), ["supervisor", supervisor]]);
  }

  /** In the order of their beginnings; the supervisor is ready when the last of the others is. */
  end(): readonly Phase[] {
    this.#watcher.close();
    this.#look();
    const { processes, supervisor } = this.#read();
    const phase = (name: string, pid: number, readyS: number): Phase => ({
      name,
      beganS: startOf(pid) - this.#beganAt,
      readyS,
      cpuS: usageOf(pid).cpuSeconds,
    });
    const others = processes.map(({ name, pid = 0 }) => phase(name, pid, this.#ready.get(name) ?? Number.NaN));
    const last = Math.max(...others.map(({ readyS }) => readyS));
    return [phase("supervisor", supervisor, last), ...others].toSorted((a, b) => a.beganS - b.beganS);
  }

  #read(): ProcessList {
    return JSON.parse(readFileSync(this.#file, "utf8")) as ProcessList;
  }

  #look(): void {
    const now = machineUptime() - this.#beganAt;
    for (const { name, ready } of this.#read().processes)
      if (ready && !this.#ready.has(name)) this.#ready.set(name, now);
  }
}
