// The leader's view of one follower, and flow control for it.
//
//   probe      one append at a time, until the leader finds where the logs match
//   replicate  optimistic pipelining: `next` runs ahead of `match`, within the in-flight window
//   snapshot   a snapshot is being streamed; no appends until it is installed or has failed
import { Deque } from "@keelson/base";
import { inflightBytesMax, inflightMessagesMax } from "./limits.ts";

export type ProgressState = "probe" | "replicate" | "snapshot";

export class Progress {
  state: ProgressState = "probe";
  /** The highest index known to be durable on the follower and to match the leader's log. */
  match: number;
  /** Index of the next entry to send; always above `match`. */
  next: number;
  /** A probe is in flight. The next one waits for its response or for a heartbeat response. */
  probing = false;
  /** Commit index of the last append sent. */
  sentCommit = 0;
  /** The tick of the last message from the follower. */
  activeAtTick: number;
  /** The snapshot being sent includes at least this index. */
  snapshotIndex = 0;
  /** The tick at which the snapshot was delivered. The follower's acknowledgement should follow. */
  deliveredAtTick: number | undefined;
  readonly #inflight = new Deque<{ readonly lastIndex: number; readonly bytes: number }>();
  #inflightBytes = 0;

  constructor(next: number, nowTick: number) {
    this.match = 0;
    this.next = next;
    this.activeAtTick = nowTick;
  }

  get paused(): boolean {
    switch (this.state) {
      case "probe":
        return this.probing;
      case "replicate":
        return this.#inflight.size >= inflightMessagesMax || this.#inflightBytes >= inflightBytesMax;
      case "snapshot":
        return true;
    }
  }

  /** Records that entries up to `lastIndex` were sent. */
  sent(lastIndex: number, bytes: number): void {
    if (this.state === "probe") {
      this.probing = true;
      return;
    }
    if (lastIndex < this.next) return;
    this.next = lastIndex + 1;
    this.#inflight.pushBack({ lastIndex, bytes });
    this.#inflightBytes += bytes;
  }

  /** The follower holds everything up to `index`. Returns false when that was already known. */
  accepted(index: number): boolean {
    this.probing = false;
    this.#freeUpTo(index);
    if (index <= this.match) return false;
    this.match = index;
    this.next = Math.max(this.next, index + 1);
    return true;
  }

  /** The follower rejected `prevIndex`. Returns false when the rejection is stale. */
  rejected(prevIndex: number, agreeAtMost: number): boolean {
    if (this.state === "snapshot") return false;
    if (this.state === "replicate" && prevIndex <= this.match) return false;
    if (this.state === "probe" && prevIndex !== this.next - 1) return false;
    const next = Math.max(Math.min(prevIndex, agreeAtMost + 1), this.match + 1);
    this.becomeProbe();
    this.next = next;
    return true;
  }

  /**
   * Starts probing, because appends in flight may be lost. A follower that is already being probed keeps `next`: its
   * `match` may be low only because it has not responded yet.
   */
  becomeProbe(): void {
    if (this.state !== "probe") this.next = this.match + 1;
    this.state = "probe";
    this.probing = false;
    this.#clearInflight();
  }

  becomeReplicate(): void {
    this.state = "replicate";
    this.probing = false;
    this.next = this.match + 1;
    this.#clearInflight();
  }

  becomeSnapshot(snapshotIndex: number): void {
    this.state = "snapshot";
    this.snapshotIndex = snapshotIndex;
    this.deliveredAtTick = undefined;
    this.probing = false;
    this.#clearInflight();
  }

  #freeUpTo(index: number): void {
    for (let first = this.#inflight.peekFront(); first !== undefined && first.lastIndex <= index;) {
      this.#inflight.popFront();
      this.#inflightBytes -= first.bytes;
      first = this.#inflight.peekFront();
    }
  }

  #clearInflight(): void {
    this.#inflight.clear();
    this.#inflightBytes = 0;
  }
}
