// Proposes a request to the Raft group and resolves with the result from this member's own state machine. Every write
// uses it. The apply loop supplies the results.
import { type AppError, type Init, type LogIndex, must } from "@keelson/base";
import { encodeProposal, type ApplyResult } from "@keelson/etcd";
import type { Counter, Gauge, Metrics } from "@keelson/ports";
import type { storepb } from "@keelson/wire";
import type { ProposalWaiter, RaftGroup } from "@keelson/replication";
import { loopErrors, raftFailure, toRpcError } from "./store-errors.ts";

export type ProposerOptions = {
  readonly metrics: Metrics;
  readonly maxRequestBytes: number;
  readonly timeoutMs: number;
};

export class Proposer {
  readonly #options: ProposerOptions;
  readonly #pending: Gauge;
  readonly #failed: Counter;
  #group: RaftGroup | undefined;
  #waiting = 0;
  /** The results of the last applied batch. The group reports each local proposal before the next batch. */
  #results: readonly ApplyResult[] = [];

  constructor(options: ProposerOptions) {
    this.#options = options;
    this.#pending = options.metrics.gauge("etcd_server_proposals_pending", "Proposals that wait for their result.");
    this.#failed = options.metrics.counter("etcd_server_proposals_failed_total", "Proposals that failed.");
    options.metrics.onCollect(() => this.#pending.set(this.#waiting));
  }

  /** Sets the group, which is created after the state machine that needs this object. */
  attach(group: RaftGroup): void {
    this.#group = group;
  }

  /** Rejects with etcd's RpcError. Resolves with the result, which may itself be an error. */
  propose(proposal: Init<storepb.Proposal>): Promise<ApplyResult> {
    const group = must(this.#group, "the raft group is attached before requests come");
    return new Promise((resolve, reject) => {
      const payload = encodeProposal(proposal);
      if (payload.length > this.#options.maxRequestBytes) {
        reject(toRpcError(loopErrors.requestTooLarge));
        return;
      }
      this.#waiting++;
      group.submit(payload, this.#waiter(group, resolve, reject), this.#options);
    });
  }

  /** Stores the results of one step, or those known ahead, just before the group notifies their callers. */
  applied(results: readonly ApplyResult[]): void {
    this.#results = results;
  }

  #waiter(group: RaftGroup, resolve: (result: ApplyResult) => void, reject: (error: unknown) => void): ProposalWaiter {
    const before = group.leader;
    return {
      applied: (index) => {
        this.#waiting--;
        const result = this.#resultOf(index);
        // It was applied as part of a snapshot, so it took effect but its response is unknown.
        if (result === undefined) reject(toRpcError(loopErrors.timeout));
        else resolve(result);
      },
      failed: (error: AppError) => {
        this.#waiting--;
        this.#failed.add(1);
        const after = group.leader;
        reject(raftFailure(error, before !== after || after === undefined));
      },
    };
  }

  #resultOf(index: LogIndex): ApplyResult | undefined {
    const first = this.#results[0]?.index;
    const expected = first === undefined ? undefined : this.#results[index - first];
    // Results that are known ahead are not consecutive.
    return expected?.index === index ? expected : this.#results.find((result) => result.index === index);
  }
}
