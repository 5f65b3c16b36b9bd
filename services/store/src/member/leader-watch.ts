// Implements `hasleader` metadata. During a leader change calls wait for the next leader and streams continue. They
// fail only after three election timeouts without a leader, as etcd's streams do. (etcd rejects new calls at once, and
// its client then abandons its watches, even if a leader is elected a moment later.)
import type { Clock, Scope } from "@keelson/ports";
import type { RaftGroup } from "@keelson/replication";
import { leaderlessElectionsMax } from "./limits.ts";
import { loopErrors, toRpcError } from "./store-errors.ts";

export class LeaderWatch {
  /** `leader` is the last reported value, so a loss of the leader within one turn is never seen. */
  readonly #group: Pick<RaftGroup, "leader" | "onStatus">;
  readonly #dependents = new Set<(error: unknown) => void>();
  /** The calls that wait for the next leader share this. */
  #nextLeader: PromiseWithResolvers<void> | undefined;
  #missedTooLong = false;

  constructor(options: {
    readonly group: Pick<RaftGroup, "leader" | "onStatus">;
    readonly clock: Clock;
    readonly scope: Scope;
    readonly electionMs: number;
  }) {
    const { group, clock, scope, electionMs } = options;
    this.#group = group;
    let timer: { cancel(): void } | undefined;
    const check = (): void => {
      if (group.leader !== undefined) {
        timer?.cancel();
        timer = undefined;
        this.#missedTooLong = false;
        this.#nextLeader?.resolve();
        this.#nextLeader = undefined;
      } else {
        timer ??= clock.after(leaderlessElectionsMax * electionMs, () => this.#endAll());
      }
    };
    scope.onStop(group.onStatus(check));
    scope.onStop(() => {
      timer?.cancel();
      this.#endAll();
    });
    check();
  }

  /**
   * Undefined while there is a leader. Otherwise resolves when there is one, or rejects with the "no leader" RpcError
   * once there has been none for three election timeouts.
   */
  awaited(): Promise<void> | undefined {
    if (this.#group.leader !== undefined) return undefined;
    if (this.#missedTooLong) return Promise.reject(toRpcError(loopErrors.noLeader));
    this.#nextLeader ??= Promise.withResolvers<void>();
    return this.#nextLeader.promise;
  }

  /** Calls `end` once the leader has been missing for too long. Returns a function that unsubscribes. */
  depend(end: (error: unknown) => void): () => void {
    this.#dependents.add(end);
    return () => this.#dependents.delete(end);
  }

  #endAll(): void {
    this.#missedTooLong = true;
    for (const end of [...this.#dependents]) end(toRpcError(loopErrors.noLeader));
    this.#nextLeader?.reject(toRpcError(loopErrors.noLeader));
    this.#nextLeader = undefined;
  }
}
