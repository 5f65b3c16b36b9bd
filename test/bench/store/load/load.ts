// Generates load from a separate process. It shares the machine with the servers, so their CPU time per request is
// reported beside the rate.
import { fork } from "node:child_process";
import { setTimeout as sleep } from "node:timers/promises";
import { endProcess } from "../../../harness/end-process.ts";
import { cpuSeconds } from "../../../harness/process-usage.ts";
import type { BenchCluster } from "../cluster.ts";
import type { LoadName } from "./requests.ts";

export interface LoadOrder {
  readonly load: LoadName;
  readonly port: number;
  readonly inFlight: number;
  /** Sizes of the values that are written, in turn. */
  readonly valueBytes: readonly number[];
  /** One of the two. */
  readonly seconds?: number;
  readonly requests?: number;
}

export interface LoadResult {
  readonly requests: number;
  readonly seconds: number;
}

export interface LoadFigures {
  readonly perSecond: number;
  /** CPU time of all members for one request, in microseconds. */
  readonly cpuMicros: number;
}

export interface Load {
  /** Sends requests to the leader. Rejects when one failed. */
  run(order: Omit<LoadOrder, "port">): Promise<LoadResult>;
  /** The same, with what it cost. */
  measure(order: Omit<LoadOrder, "port">): Promise<LoadFigures>;
  stop(): Promise<void>;
}

/** What a write leaves for later, such as a commit of the tables, belongs to its price. */
const afterMs = 700;
const stopMs = 2_000;

/** `keyCount` keys, the same for the same seed. */
export function startLoad(cluster: BenchCluster, options: { readonly seed: string; readonly keyCount: number }): Load {
  const program = new URL("./process.ts", import.meta.url).pathname;
  const child = fork(program, [options.seed, String(options.keyCount)]);
  const run: Load["run"] = async (order) => {
    const { clientPort: port } = await cluster.leader();
    return await new Promise((resolve, reject) => {
      const ended = (): void => reject(new Error("the load ended early"));
      child.once("exit", ended);
      child.once("message", (result: LoadResult) => {
        child.removeListener("exit", ended);
        resolve(result);
      });
      child.send({ ...order, port } satisfies LoadOrder);
    });
  };
  const cpu = (): number => cluster.members.reduce((sum, { pid }) => sum + cpuSeconds(pid), 0);
  return {
    run,
    measure: async (order) => {
      const before = cpu();
      const { requests, seconds } = await run(order);
      await sleep(afterMs);
      return { perSecond: requests / seconds, cpuMicros: ((cpu() - before) / requests) * 1e6 };
    },
    stop: () => endProcess(child, "SIGTERM", stopMs),
  };
}
