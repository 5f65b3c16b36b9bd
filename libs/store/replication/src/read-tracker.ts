// Reads that are waiting for a read index. All reads of one turn share a context. When a context is dropped, its
// reads are retried under a new one. One without an answer is asked again and stays valid, since the answer may only be slow.
import { type AppError, logIndex, type LogIndex } from "@keelson/base";
import { pendingReadsMax, readContextsMax } from "./limits.ts";
import { noLeader, overloaded } from "./proposal-tracker.ts";

interface WaitingRead {
  readonly resolve: (index: LogIndex) => void;
  readonly reject: (error: AppError) => void;
  readonly sinceMs: number;
  readonly deadlineMs: number;
}

export interface ReadTrackerOptions {
  /** Must make contexts unique across restarts. */
  readonly firstContext: bigint;
  /** A context without an answer is asked again after this time. */
  readonly retryMs: number;
  /** How long a read may wait for a leader. */
  readonly leaderWaitMs: number;
}

export class ReadTracker {
  readonly #options: ReadTrackerOptions;
  #waiting: WaitingRead[] = [];
  readonly #asked = new Map<bigint, { reads: WaitingRead[]; sinceMs: number }>();
  /** Contexts to ask again. */
  #repeats: bigint[] = [];
  #nextContext: bigint;
  #size = 0;
  /** The time since which no leader is known. */
  #leaderlessMs: number | undefined;

  constructor(options: ReadTrackerOptions) {
    this.#nextContext = options.firstContext;
    this.#options = options;
  }

  add(nowMs: number, timeoutMs: number): Promise<LogIndex> {
    if (this.#size >= pendingReadsMax) return Promise.reject(overloaded());
    this.#size++;
    const times = { sinceMs: nowMs, deadlineMs: nowMs + timeoutMs };
    return new Promise((resolve, reject) => this.#waiting.push({ resolve, reject, ...times }));
  }

  /** Requests one read index for all waiting reads. */
  ask(nowMs: number, readIndex: (context: bigint) => void): void {
    if (this.#repeats.length > 0) for (const context of this.#repeats.splice(0)) readIndex(context);
    if (this.#waiting.length === 0 || this.#asked.size >= readContextsMax) return;
    const context = this.#nextContext;
    this.#nextContext = BigInt.asUintN(64, this.#nextContext + 1n);
    this.#asked.set(context, { reads: this.#waiting, sinceMs: nowMs });
    this.#waiting = [];
    readIndex(context);
  }

  confirmed(context: bigint, index: number): void {
    const asked = this.#asked.get(context);
    if (asked === undefined) return;
    this.#asked.delete(context);
    this.#size -= asked.reads.length;
    for (const read of asked.reads) read.resolve(logIndex(index));
  }

  /** Queues the context's reads again. */
  dropped(context: bigint): void {
    const asked = this.#asked.get(context);
    if (asked === undefined) return;
    this.#asked.delete(context);
    this.#waiting = [...asked.reads, ...this.#waiting];
  }

  /** Retries every read in flight, because the previous leader will not answer. */
  leaderChanged(): void {
    for (const context of [...this.#asked.keys()]) this.dropped(context);
  }

  /** Fails the reads that are past their extended deadline, and asks again for those without an answer. */
  expire(nowMs: number, hasLeader: boolean, extensionMs: number): void {
    const { retryMs, leaderWaitMs } = this.#options;
    const leaderlessMs = hasLeader ? undefined : (this.#leaderlessMs ?? nowMs);
    this.#leaderlessMs = leaderlessMs;
    const dueMs = nowMs - extensionMs;
    const isLate = ({ deadlineMs, sinceMs }: WaitingRead): boolean =>
      dueMs >= deadlineMs || (leaderlessMs !== undefined && dueMs - Math.max(leaderlessMs, sinceMs) >= leaderWaitMs);
    for (const [context, asked] of this.#asked) {
      if (nowMs - asked.sinceMs < retryMs) continue;
      asked.reads = this.#failLate(asked.reads, isLate);
      asked.sinceMs = nowMs;
      if (asked.reads.length === 0) this.#asked.delete(context);
      else this.#repeats.push(context);
    }
    this.#waiting = this.#failLate(this.#waiting, isLate);
  }

  /** Returns the other reads. */
  #failLate(reads: WaitingRead[], isLate: (read: WaitingRead) => boolean): WaitingRead[] {
    const late = reads.filter(isLate);
    this.#size -= late.length;
    for (const read of late) read.reject(noLeader());
    return late.length === 0 ? reads : reads.filter((read) => !isLate(read));
  }

  failAll(error: AppError): void {
    this.leaderChanged();
    for (const read of this.#waiting.splice(0)) read.reject(error);
    this.#size = 0;
  }
}
