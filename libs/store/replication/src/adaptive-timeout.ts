// Timeouts that follow measured latency, so that a slow group is not mistaken for a failed one. On healthy machines
// they keep their configured values.
//
//   election timeout   grows with the typical commit latency, which includes syncs and round trips, and with CPU starvation
//   during an election it also covers the syncs of candidate and voter, and doubles with each further term that fails
//   request timeouts   are extended while commits are slow
import { backoffMs } from "@keelson/base";
import type { RaftView } from "@keelson/raft";
import { CpuStarvation } from "./cpu-starvation.ts";
import {
  electionRoundMaxMs,
  latencyFactor,
  replicaPatience,
  requestExtensionMaxMs,
  slowElectionTimeoutMaxMs,
  termsBeforeBackoff,
} from "./limits.ts";
import { LogLatency } from "./log-latency.ts";
import { isReplica } from "./replica-id.ts";

export interface TickObservation {
  readonly nowMs: number;
  /** Since the previous tick. */
  readonly elapsedMs: number;
  readonly view: RaftView;
  /** The term of the last committed entry. */
  readonly committedTerm: number;
  /** The duration of the last WAL write, or of the current one if that is longer. */
  readonly syncMs: number;
}

export class AdaptiveTimeout {
  readonly starvation: CpuStarvation;
  readonly #commits = new LogLatency();
  readonly #electionMs: number;
  /** Terms that failed before this process started say nothing about its disk or network. */
  readonly #termAtStart: number;
  /** The multiplier of the election timeout; at least 1. */
  factor = 1;
  /** How much longer than its timeout a request may wait. */
  requestExtensionMs = 0;

  constructor(electionMs: number, start: { readonly nowMs: number; readonly term: number }) {
    this.starvation = new CpuStarvation(electionMs, start.nowMs);
    this.#electionMs = electionMs;
    this.#termAtStart = start.term;
  }

  /** True while a commit is being timed, which needs every tick. */
  get isMeasuring(): boolean {
    return this.#commits.isTiming;
  }

  ticked(tick: TickObservation): void {
    const { nowMs, view } = tick;
    const hasLeader = view.leader !== undefined;
    this.starvation.ticked(tick.elapsedMs, nowMs);
    if (hasLeader) this.#commits.observe(view.lastIndex, view.applied, nowMs);
    else this.#commits.suspend(nowMs);
    const { typicalMs, slowestMs } = this.#commits;
    this.factor = Math.max(this.starvation.factor, this.#electionTimeoutMs(tick, typicalMs) / this.#electionMs);
    // A replica never campaigns, so its patience delays no election.
    if (isReplica(view)) this.factor = Math.max(this.factor, replicaPatience);
    this.requestExtensionMs = Math.min(requestExtensionMaxMs, 2 * latencyFactor * (hasLeader ? slowestMs : typicalMs));
  }

  #electionTimeoutMs({ view, committedTerm, syncMs }: TickObservation, commitMs: number): number {
    const termsWithoutCommit = view.term - Math.max(committedTerm, this.#termAtStart);
    if (termsWithoutCommit <= 0) return Math.min(slowElectionTimeoutMaxMs, latencyFactor * commitMs);
    // The backoff covers what this member cannot measure, such as the disk of the only other voter.
    const backedOffMs = backoffMs(1 + termsWithoutCommit - termsBeforeBackoff, this.#electionMs, electionRoundMaxMs);
    return Math.min(electionRoundMaxMs, Math.max(backedOffMs, latencyFactor * Math.max(commitMs, syncMs)));
  }
}
