// Proposes a request to the Raft group and resolves with the result from this member's own state machine. Every write
// uses it. The apply loop supplies the results.
import type { Init, LogIndex } from "@keelson/base";
import { encodeProposal, type ApplyResult } from "@keelson/etcd";
import type { Counter, Metrics } from "@keelson/ports";
import type { storepb } from "@keelson/wire";
import type { RaftGroup } from "@keelson/replication";
import { loopErrors, raftFailure, toRpcError } from "./store-errors.ts";

export type ProposerOptions = {
  /** The group is created after the state machine, which needs the proposer. */
  readonly group: () => RaftGroup;
  readonly metrics: Metrics;
  readonly maxRequestBytes: number;
  readonly timeoutMs: number;
};

export class Proposer {
  readonly #options: ProposerOptions;
  readonly #failed: Counter;
  #waiting = 0;
  /** The results of the last applied batch. The group reports each local proposal before the next batch. */
  #results: readonly ApplyResult[] = [];

  constructor(options: ProposerOptions) {
    this.#options = options;
    const pending = options.metrics.gauge("etcd_server_proposals_pending", "Proposals that wait for their result.");
    this.#failed = options.metrics.counter("etcd_server_proposals_failed_total", "Proposals that failed.");
    options.metrics.onCollect(() => pending.set(this.#waiting));
  }

  /** Rejects with etcd's RpcError. Resolves with the result, which may itself be an error. */
  propose(proposal: Init<storepb.Proposal>): Promise<ApplyResult> {
    const group = this.#options.group();
    const { leader } = group;
    return new Promise((resolve, reject) => {
      const payload = encodeProposal(proposal);
      if (payload.length > this.#options.maxRequestBytes) throw toRpcError(loopErrors.requestTooLarge);
      const applied = (index: LogIndex): void => {
        this.#waiting--;
        const result = this.#resultOf(index);
        // It was applied as part of a snapshot, so it took effect but its response is unknown.
        if (result === undefined) reject(toRpcError(loopErrors.timeout));
        else resolve(result);
      };
      const failed = (error: unknown): void => {
        this.#waiting--;
        this.#failed.add(1);
        reject(raftFailure(error, group.leader !== leader || leader === undefined));
      };
      this.#waiting++;
      group.submit(payload, { applied, failed }, this.#options);
    });
  }

  /**
   * Stores results just before the group notifies their callers. They are those of one apply step, or those of the lease
   * renewals that wait behind a large entry, which are answered before they are applied (`StoreState.foresee`).
   */
  applied(results: readonly ApplyResult[]): void {
    this.#results = results;
  }

  #resultOf(index: LogIndex): ApplyResult | undefined {
    const first = this.#results[0]?.index;
    const expected = first === undefined ? undefined : this.#results[index - first];
    // A step's results have consecutive indexes. Those of waiting renewals have gaps, and need a search.
    return expected?.index === index ? expected : this.#results.find((result) => result.index === index);
  }
}
