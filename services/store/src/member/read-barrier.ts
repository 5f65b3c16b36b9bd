// Linearizable reads. All waiting reads share one ReadIndex round. A read joins the next round to start, never one in
// flight, so it cannot get an index from before it arrived.
import { must } from "@keelson/base";
import type { RaftGroup } from "@keelson/replication";
import { raftFailure } from "./store-errors.ts";

type Round = PromiseWithResolvers<void>;

export class ReadBarrier {
  readonly #timeoutMs: number;
  #group: RaftGroup | undefined;
  #next: Round | undefined;
  #running = false;
  /** Rounds that failed. */
  failures = 0;

  constructor(options: { readonly timeoutMs: number }) {
    this.#timeoutMs = options.timeoutMs;
  }

  attach(group: RaftGroup): void {
    this.#group = group;
  }

  /** After it resolves, local state holds every write finished before the call. Rejects with an RpcError. */
  wait(): Promise<void> {
    this.#next ??= Promise.withResolvers<void>();
    const round = this.#next.promise;
    if (!this.#running) void this.#run();
    return round;
  }

  async #run(): Promise<void> {
    const group = must(this.#group, "the raft group is attached before requests come");
    this.#running = true;
    for (let round = this.#next; round !== undefined; round = this.#next) {
      this.#next = undefined;
      const before = group.leader;
      try {
        await group.linearizable({ timeoutMs: this.#timeoutMs });
        round.resolve();
      } catch (error) {
        const after = group.leader;
        this.failures++;
        round.reject(raftFailure(error, before !== after || after === undefined));
      }
    }
    this.#running = false;
  }
}
