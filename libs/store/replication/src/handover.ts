// Decides when a leader that still has its quorum transfers leadership: when its disk is stalled or consistently slow,
// when slow-member.ts finds it far slower than the others, or when it is configured to avoid leadership. A disk is slow only
// in comparison with the followers' disks. If those are no better, an election would interrupt the writes and change nothing.
import type { Logger } from "@keelson/ports";
import type { Raft } from "@keelson/raft";
import {
  diskStallMs,
  handoverRetryMs,
  slowDiskFactor,
  slowDiskPauseMs,
  slowDiskWrites,
  slowWriteMs,
} from "./limits.ts";
import { LogLatency } from "./log-latency.ts";
import type { MemberId } from "./member.ts";

export interface HandoverOptions {
  readonly raft: Raft;
  readonly logger: Logger;
  readonly electionMs: number;
  readonly avoidsLeadership: boolean;
}

export class Handover {
  readonly #options: HandoverOptions;
  /** How long a quorum without the leader takes to make an entry durable. */
  readonly #followers = new LogLatency();
  readonly #peersAvoidingLeadership = new Set<MemberId>();
  /** Since when the followers have been ahead of the leader's current write, and what was durable then. */
  #overtaken: { readonly sinceMs: number; readonly stable: number } | undefined;
  #slowWritesInARow = 0;
  #slowDiskNotBeforeMs = 0;
  /** A transfer blocks proposals, so one that fails is not repeated at once. */
  #retry: { readonly term: number; readonly notBeforeMs: number } | undefined;

  constructor(options: HandoverOptions) {
    this.#options = options;
  }

  /** Records what a peer said in its handshake. */
  greeted(peer: MemberId, avoidsLeadership: boolean): void {
    if (avoidsLeadership) this.#peersAvoidingLeadership.add(peer);
    else this.#peersAvoidingLeadership.delete(peer);
  }

  /** Leader: the member to transfer leadership to. One that avoids leadership is the last choice. */
  successor(): MemberId | undefined {
    return this.#willingSuccessor() ?? this.#options.raft.bestSuccessor();
  }

  /** True while the followers are being timed, which needs every tick. */
  get isMeasuring(): boolean {
    return this.#followers.isTiming;
  }

  ticked(nowMs: number, patience: number): void {
    const { raft, electionMs, avoidsLeadership } = this.#options;
    const { id, role, lastIndex, committed, term } = raft.view();
    if (raft.quorumHeardWithout(id)) this.#followers.observe(lastIndex, raft.durableOnFollowers, nowMs);
    else this.#followers.suspend(nowMs);
    const overtakenMs = this.#overtakenMs(nowMs);
    if (role !== "leader") {
      this.#slowWritesInARow = 0;
    } else if (overtakenMs > Math.max(Math.max(electionMs, diskStallMs) * patience, this.#slowMs)) {
      this.#transfer(this.successor(), "the disk is stalled", nowMs);
    } else if (avoidsLeadership && raft.termAt(committed) === term) {
      this.#transfer(this.#willingSuccessor(), "this member avoids leadership", nowMs);
    }
  }

  /** Records a completed write of the entries up to `index`. */
  wrote(index: number, tookMs: number, nowMs: number): void {
    const isSlow = tookMs >= Math.max(slowWriteMs, this.#slowMs) && this.#options.raft.durableOnFollowers >= index;
    this.#slowWritesInARow = isSlow ? this.#slowWritesInARow + 1 : 0;
    if (this.#slowWritesInARow < slowDiskWrites || nowMs < this.#slowDiskNotBeforeMs) return;
    this.#slowWritesInARow = 0;
    this.#slowDiskNotBeforeMs = nowMs + slowDiskPauseMs;
    this.#transfer(this.successor(), "the disk is slow", nowMs);
  }

  /** Transfers leadership to one of these members, unless there is none or all avoid it. */
  leaveToFaster(faster: readonly MemberId[], nowMs: number): void {
    const to = this.#options.raft.bestSuccessor((id) => faster.includes(id) && !this.#peersAvoidingLeadership.has(id));
    this.#transfer(to, "this member is slow", nowMs);
  }

  /** A write that takes this long is much slower than any recent one of the followers. */
  get #slowMs(): number {
    return slowDiskFactor * this.#followers.slowestMs;
  }

  #overtakenMs(nowMs: number): number {
    const { stable, durableOnFollowers } = this.#options.raft;
    if (durableOnFollowers <= stable) this.#overtaken = undefined;
    else if (this.#overtaken?.stable !== stable) this.#overtaken = { sinceMs: nowMs, stable };
    return nowMs - (this.#overtaken?.sinceMs ?? nowMs);
  }

  /** An up-to-date voter that does not avoid leadership. */
  #willingSuccessor(): MemberId | undefined {
    const { raft } = this.#options;
    return raft.bestSuccessor((id) => !this.#peersAvoidingLeadership.has(id) && raft.holdsCommitted(id));
  }

  #transfer(to: MemberId | undefined, why: string, nowMs: number): void {
    const { raft, logger } = this.#options;
    const { term } = raft.view();
    if (to === undefined || (this.#retry?.term === term && nowMs < this.#retry.notBeforeMs)) return;
    this.#retry = { term, notBeforeMs: nowMs + handoverRetryMs };
    logger.log("warn", `${why}; transferring leadership`, { to: to.toString(16) });
    raft.transferLeadership(to);
  }
}
