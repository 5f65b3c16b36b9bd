// Linearizable reads. All waiting reads share one ReadIndex round. A read joins the next round to start, never one in
// flight, so it cannot get an index from before it arrived.
import type { RaftGroup } from "@keelson/replication";
import { raftFailure } from "./store-errors.ts";

export type ReadBarrierOptions = {
  readonly group: Pick<RaftGroup, "leader" | "linearizable">;
  readonly timeoutMs: number;
};

export class ReadBarrier {
  readonly #options: ReadBarrierOptions;
  #next: PromiseWithResolvers<void> | undefined;
  #running = false;
  /** Rounds that failed. */
  failures = 0;

  constructor(options: ReadBarrierOptions) {
    this.#options = options;
  }

  /** After it resolves, local state holds every write finished before the call. Rejects with an RpcError. */
  wait(): Promise<void> {
    this.#next ??= Promise.withResolvers<void>();
    const round = this.#next.promise;
    if (!this.#running) void this.#run();
    return round;
  }

  async #run(): Promise<void> {
    const { group } = this.#options;
    this.#running = true;
    for (let round = this.#next; round !== undefined; round = this.#next) {
      this.#next = undefined;
      const { leader } = group;
      try {
        await group.linearizable({ timeoutMs: this.#options.timeoutMs });
        round.resolve();
      } catch (error) {
        this.failures++;
        round.reject(raftFailure(error, group.leader !== leader || leader === undefined));
      }
    }
    this.#running = false;
  }
}
