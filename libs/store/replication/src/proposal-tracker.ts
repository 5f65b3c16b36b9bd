// Tracks this member's proposals from `propose` until their entries are applied locally, across leader changes:
//   1. A proposal is sent to the leader of term T, which accepts it only while it leads T.
//   2. If an entry of a later term is committed and the proposal is not before it, it can never commit,
//      because no entry of term T can follow that one. So it is sent again.
//   3. Within T it may be sent twice, after a reconnect. The leader deduplicates it (proposal-intake.ts).
// A proposal is therefore applied at most once, and a leader failure costs latency, not an error.
import { AppError, InFlightMap, logIndex } from "@keelson/base";
import type { ProposalWaiter } from "./contract.ts";
import type { MemberId } from "./member.ts";
import { pendingProposalBytesMax, pendingProposalsMax, tickMs } from "./limits.ts";
import type { ForwardedProposal, ProposalAnswer } from "./proposals.ts";

interface Pending extends ForwardedProposal {
  readonly waiter: ProposalWaiter;
  readonly deadlineMs: number;
  /** When it began to wait for a leader to accept it. */
  waitingSinceMs: number;
  /** Whether its entry is known to be committed, and only waits to be applied. */
  isCommitted: boolean;
  /** The term and leader that it was sent to. Undefined when it is certainly in no log. */
  handed: { readonly term: number; readonly to: MemberId; attempts: number; accepted: boolean } | undefined;
}

export interface ProposeRequest {
  readonly kind: "command" | "membership";
  readonly payload: Uint8Array;
  readonly nowMs: number;
  readonly timeoutMs: number;
}

export class ProposalTracker {
  readonly #leaderWaitMs: number;
  /** In order of sequence. */
  readonly #pending = new InFlightMap<number, Pending>();
  /** The sequences that are waiting to be sent, in order. */
  #waiting: number[] = [];
  #nextSequence = 1;
  /** After a temporary rejection (during a transfer), nothing is sent before this time. */
  #heldUntilMs = 0;
  #bytes = 0;

  constructor(leaderWaitMs: number) {
    this.#leaderWaitMs = leaderWaitMs;
  }

  get size(): number {
    return this.#pending.size;
  }

  /** The lowest sequence without an outcome. */
  get lowest(): number {
    for (const sequence of this.#pending.keys()) return sequence;
    return this.#nextSequence;
  }

  submit(request: ProposeRequest, waiter: ProposalWaiter): void {
    const { kind, payload, nowMs } = request;
    if (this.#pending.size >= pendingProposalsMax || this.#bytes + payload.length > pendingProposalBytesMax) {
      waiter.failed(overloaded());
      return;
    }
    const sequence = this.#nextSequence++;
    this.#bytes += payload.length;
    const deadlineMs = nowMs + request.timeoutMs;
    this.#pending.set(sequence, {
      sequence,
      kind,
      payload,
      waiter,
      deadlineMs,
      waitingSinceMs: nowMs,
      handed: undefined,
      isCommitted: false,
    });
    this.#waiting.push(sequence);
  }

  /** Passes each waiting proposal to `hand`, and stops at the first one for which it returns false. */
  handOut(term: number, to: MemberId, hand: (proposal: ForwardedProposal) => boolean): void {
    let done = 0;
    for (const sequence of this.#waiting) {
      const pending = this.#pending.get(sequence);
      if (pending !== undefined) {
        if (!hand(pending)) break;
        if (this.#pending.has(sequence)) pending.handed = { term, to, attempts: 1, accepted: false };
      }
      done++;
    }
    if (done > 0) this.#waiting = this.#waiting.slice(done);
  }

  wantsHandOut(nowMs: number): boolean {
    return this.#waiting.length > 0 && nowMs >= this.#heldUntilMs;
  }

  /** Ends the delay after a temporary rejection by the previous leader. */
  leaderChanged(): void {
    this.#heldUntilMs = 0;
  }

  /** The proposals that `to` has not confirmed, in order, to be sent again after a reconnect. */
  unconfirmed(to: MemberId, term: number): ForwardedProposal[] {
    const again: ForwardedProposal[] = [];
    for (const pending of this.#pending.values()) {
      const { handed } = pending;
      if (handed === undefined || handed.accepted || handed.to !== to || handed.term !== term) continue;
      handed.attempts++;
      again.push(pending);
    }
    return again;
  }

  /** Handles the leader's answer. A late answer to an earlier term's attempt is ignored. */
  answered(by: { readonly from: MemberId; readonly term: number }, answer: ProposalAnswer, nowMs: number): void {
    const pending = this.#pending.get(answer.sequence);
    const handed = pending?.handed;
    if (pending === undefined || handed === undefined || handed.to !== by.from || handed.term !== by.term) return;
    if (answer.outcome === "accepted") {
      handed.accepted = true;
      return;
    }
    if (handed.attempts > 1) return; // another attempt may have been accepted; only a later term's entry can tell
    if (answer.outcome !== "not-leader") return this.failIfRejected(answer);
    this.#waitAgain(pending, nowMs);
    this.#waiting.sort((a, b) => a - b);
    this.#heldUntilMs = nowMs + tickMs;
  }

  /** Fails the proposal if the leader has rejected it for good. */
  failIfRejected({ sequence, outcome, why }: ProposalAnswer): void {
    if (outcome === "overloaded") this.#fail(sequence, overloaded());
    if (outcome === "refused") this.#fail(sequence, new AppError("raft.refused", why, { details: { refusal: why } }));
  }

  /** The entry of a proposal of this process was applied. */
  applied(sequence: number, index: number): void {
    this.#settle(sequence)?.waiter.applied(logIndex(index));
  }

  /** The entry of a proposal of this process is committed, behind one that takes long to apply. */
  committed(sequence: number): void {
    const pending = this.#pending.get(sequence);
    if (pending !== undefined) pending.isCommitted = true;
  }

  /**
   * An entry of `term` is committed, and every proposal before it was reported as applied or committed. The others that
   * were sent in earlier terms can never commit.
   */
  termCommitted(term: number, nowMs: number): void {
    for (const pending of this.#pending.values()) {
      if (pending.isCommitted) continue;
      if (pending.handed !== undefined && pending.handed.term < term) this.#waitAgain(pending, nowMs);
    }
    this.#waiting.sort((a, b) => a - b);
  }

  /** A snapshot replaced the state, so the outcome of the proposals already sent is unknown. */
  snapshotInstalled(): void {
    for (const pending of [...this.#pending.values()]) {
      if (pending.handed !== undefined) this.#fail(pending.sequence, outcomeUnknown());
    }
  }

  #fail(sequence: number, error: AppError): void {
    this.#settle(sequence)?.waiter.failed(error);
  }

  /** Fails the proposals that are past their deadline. */
  expire(nowMs: number): void {
    for (const pending of this.#pending.values()) {
      const leaderless = pending.handed === undefined && nowMs - pending.waitingSinceMs >= this.#leaderWaitMs;
      if (!leaderless && nowMs < pending.deadlineMs) continue;
      this.#fail(pending.sequence, pending.handed === undefined ? noLeader() : outcomeUnknown());
    }
    if (this.#waiting.length > this.#pending.size)
      this.#waiting = this.#waiting.filter((sequence) => this.#pending.has(sequence));
  }

  failAll(error: AppError): void {
    for (const sequence of [...this.#pending.keys()]) this.#fail(sequence, error);
  }

  #waitAgain(pending: Pending, nowMs: number): void {
    pending.handed = undefined;
    pending.waitingSinceMs = nowMs;
    this.#waiting.push(pending.sequence);
  }

  #settle(sequence: number): Pending | undefined {
    const pending = this.#pending.get(sequence);
    if (pending === undefined) return undefined;
    this.#pending.delete(sequence);
    this.#bytes -= pending.payload.length;
    return pending;
  }
}

export function noLeader(): AppError {
  return new AppError("raft.no-leader", "no leader accepted the request in time", { retryable: true });
}

export function overloaded(): AppError {
  return new AppError("raft.overloaded", "too many proposals are in progress", { retryable: true });
}

export function outcomeUnknown(): AppError {
  return new AppError("raft.timeout", "the request timed out; it may still be applied");
}

export function stopped(): AppError {
  return new AppError("raft.stopped", "the member is stopping");
}
