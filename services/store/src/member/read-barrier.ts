// Linearizable reads. All waiting reads share one ReadIndex round. A read joins the next round to start, never one in
// flight, so it cannot get an index from before it arrived.
import type { StoreState } from "@keelson/etcd";
import type { Clock } from "@keelson/ports";
import type { RaftGroup } from "@keelson/replication";
import { pastReadWaitMs } from "./limits.ts";
import { raftFailure } from "./store-errors.ts";

export type ReadBarrierOptions = {
  readonly group: Pick<RaftGroup, "leader" | "linearizable">;
  readonly timeoutMs: number;
  readonly clock: Clock;
  readonly state: Pick<StoreState, "revision" | "isApplying">;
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

  /**
   * `wait` for a read at `revision`, where 0 is the newest. The keys at a revision that this member has are the same
   * whatever it applies later, so such a read does not wait out a large entry. Its header then has the revision before
   * that entry, and it does not see a compaction that waits behind it.
   */
  waitToRead(revision: number): Promise<void> {
    const { clock, state } = this.#options;
    if (revision <= 0 || revision > state.revision) return this.wait();
    return new Promise((resolve, reject) => {
      const look = (): void => {
        if (state.isApplying) resolve();
        else timer = clock.after(pastReadWaitMs, look);
      };
      let timer = clock.after(pastReadWaitMs, look);
      void this.wait()
        .then(resolve, reject)
        .finally(() => timer.cancel());
    });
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
