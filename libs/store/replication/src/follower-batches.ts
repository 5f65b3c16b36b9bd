// A busy leader sends at once only to the followers that it needs for a quorum. The others get the same messages in
// batches, which saves each of them a wake-up and a disk sync for most rounds. To Raft that is a slower link.
// A follower gets batches only while it accepts them, which it does not while clients read from it or watch it.
import type { Clock, Timer } from "@keelson/ports";
import { entryBytes, type Message } from "@keelson/raft";
import { busyLeader, followerBatchBytesMax, followerBatchMs, slowerFollower } from "./limits.ts";
import type { MemberId } from "./member.ts";
import type { PeerMessage } from "./peer-transport.ts";

export interface FollowerBatchesOptions {
  readonly clock: Clock;
  readonly send: (to: MemberId, messages: readonly PeerMessage[]) => void;
  /** Whether this member leads, and is a quorum together with the chosen followers. */
  readonly isQuorumWith: (isChosen: (id: MemberId) => boolean) => boolean;
}

export class FollowerBatches {
  readonly #options: FollowerBatchesOptions;
  /** The followers that have acknowledged entries of `#term`. */
  readonly #followers = new Map<MemberId, Follower>();
  #term = 0;
  /** The rounds of appends in the current window, and the last index of the latest. */
  #rounds = { count: 0, windowEndMs: 0, index: 0 };
  #busyUntilMs = 0;

  constructor(options: FollowerBatchesOptions) {
    this.#options = options;
  }

  /** Records a follower's acknowledgement. */
  accepted({ from, term, index }: Extract<Message, { type: "append-accepted" }>, acceptsBatches: boolean): void {
    if (term < this.#term) return;
    if (term > this.#term) {
      for (const follower of this.#followers.values()) this.#release(follower);
      this.#followers.clear();
      this.#term = term;
      this.#rounds.index = 0;
    }
    const follower = this.#followers.get(from) ?? new Follower(from);
    this.#followers.set(from, follower);
    follower.acceptsBatches = acceptsBatches;
    follower.accepted(index, this.#options.clock.monoMs());
  }

  /** Sends messages, or holds them; `flush` must follow. `isAwaited` means that a client of that member waits for them. */
  add(to: MemberId, messages: readonly PeerMessage[], isAwaited: boolean): void {
    const follower = this.#followers.get(to);
    if (follower === undefined) return this.#options.send(to, messages);
    for (const message of messages) follower.hold(message);
    if (follower.index > this.#rounds.index) this.#countRound(follower.index);
    const { clock } = this.#options;
    const nowMs = clock.monoMs();
    const waitMs = follower.sentMs + followerBatchMs - nowMs;
    const hasRoom = waitMs > 0 && follower.heldBytes < followerBatchBytesMax;
    const mayWait = nowMs < this.#busyUntilMs && follower.acceptsBatches && !isAwaited && messages.every(isReplication);
    if (hasRoom && mayWait) follower.timer ??= clock.after(waitMs, () => this.#release(follower));
    else this.#release(follower);
  }

  /** Sends what the quorum needs, to the fastest followers first. Call it on every tick too, since one may have stalled. */
  flush(): void {
    if (this.#followers.size === 0) return;
    const holding = [...this.#followers.values()].filter(({ needsResponse }) => needsResponse);
    if (holding.length === 0) return;
    const nowMs = this.#options.clock.monoMs();
    for (const follower of holding.sort((a, b) => a.latencyMs(nowMs) - b.latencyMs(nowMs)))
      if (!this.#hasQuorumWithout(follower, nowMs)) this.#release(follower);
  }

  /** Whether a quorum has been sent everything, and responds about as fast as this follower would. */
  #hasQuorumWithout(follower: Follower, nowMs: number): boolean {
    const slowestMs = slowerFollower.factor * follower.latencyMs(nowMs) + slowerFollower.marginMs;
    return this.#options.isQuorumWith((id) => {
      const other = this.#followers.get(id);
      return other?.needsResponse === false && other.index >= follower.index && other.latencyMs(nowMs) <= slowestMs;
    });
  }

  #countRound(index: number): void {
    const nowMs = this.#options.clock.monoMs();
    if (nowMs >= this.#rounds.windowEndMs) this.#rounds = { count: 0, windowEndMs: nowMs + busyLeader.windowMs, index };
    this.#rounds.index = index;
    if (++this.#rounds.count >= busyLeader.rounds) this.#busyUntilMs = this.#rounds.windowEndMs + busyLeader.windowMs;
  }

  #release(follower: Follower): void {
    if (follower.held.length > 0) this.#options.send(follower.id, follower.take(this.#options.clock.monoMs()));
  }
}

/** The messages that wait for one follower, and how long it takes to acknowledge entries. */
class Follower {
  readonly id: MemberId;
  acceptsBatches = false;
  held: PeerMessage[] = [];
  heldBytes = 0;
  /** Whether more than commit notices is held. */
  needsResponse = false;
  /** The last entry that was sent or is held. */
  index = 0;
  sentMs = 0;
  timer: Timer | undefined;
  #averageMs = 0;
  /** The oldest unacknowledged frame that is being timed, and the last index that was sent. */
  #timed: { readonly index: number; readonly sentMs: number } | undefined;
  #sentIndex = 0;

  constructor(id: MemberId) {
    this.id = id;
  }

  hold(next: PeerMessage): void {
    if (next.kind === "raft" && next.message.type === "append") {
      const { prevIndex, entries } = next.message;
      this.index = prevIndex + entries.length;
      for (const entry of entries) this.heldBytes += entryBytes(entry);
    }
    this.needsResponse ||= this.heldBytes > 0 || (next.kind === "raft" && next.message.type === "heartbeat");
    this.held.push(next);
  }

  take(nowMs: number): readonly PeerMessage[] {
    const { held, index } = this;
    if (this.heldBytes > 0) this.#timed ??= { index, sentMs: nowMs };
    this.#sentIndex = index;
    this.sentMs = nowMs;
    this.held = [];
    this.heldBytes = 0;
    this.needsResponse = false;
    this.timer?.cancel();
    this.timer = undefined;
    return held.length > 1 ? coalesce(held) : held;
  }

  accepted(index: number, nowMs: number): void {
    if (this.#timed === undefined || index < this.#timed.index) return;
    this.#averageMs += (nowMs - this.#timed.sentMs - this.#averageMs) / 4;
    this.#timed = index < this.#sentIndex ? { index: this.#sentIndex, sentMs: this.sentMs } : undefined;
  }

  /** A moving average, or the current wait if that is longer. */
  latencyMs(nowMs: number): number {
    return Math.max(this.#averageMs, nowMs - (this.#timed?.sentMs ?? nowMs));
  }
}

function isReplication(one: PeerMessage): boolean {
  return one.kind === "raft" && (one.message.type === "append" || one.message.type === "heartbeat");
}

/** Drops the heartbeats and commit notices that a later message supersedes. */
function coalesce(messages: readonly PeerMessage[]): PeerMessage[] {
  const lastOf = (type: Message["type"]) =>
    messages.findLast((one) => one.kind === "raft" && one.message.type === type);
  const [heartbeat, append] = [lastOf("heartbeat"), lastOf("append")];
  return messages.filter((one) => {
    if (one.kind !== "raft") return true;
    if (one.message.type === "heartbeat") return one === heartbeat;
    return one.message.type !== "append" || one.message.entries.length > 0 || one === append;
  });
}
