// A busy leader sends at once only to the followers that it needs for a quorum. The others get the same messages in
// batches, which saves each of them a wake-up and a disk sync for most rounds. To Raft that is a slower link.
//
// In each turn, `add` holds the messages of every follower that may wait, and `flush` releases those of the fastest
// followers until they are a quorum. The rest go out when a batch is due or full. A follower may wait only if:
//   - the leader is busy, so that a lone write reaches all members at once;
//   - its last acknowledgement accepted batches, which it does not while clients read from it or watch it;
//   - none of its own clients waits for a write that it has forwarded.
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
  /** For each member that has forwarded proposals: its last entry, until the member is told that this is committed. */
  readonly #awaited = new Map<MemberId, number>();
  /** The last entry that was added for any follower. Each rise counts as one round of replication. */
  #lastIndex = 0;
  #window = { rounds: 0, endMs: 0 };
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
      this.#lastIndex = 0;
    }
    const follower = this.#followers.get(from) ?? new Follower(from);
    this.#followers.set(from, follower);
    follower.acceptsBatches = acceptsBatches;
    follower.accepted(index, this.#options.clock.monoMs());
  }

  /** Records that a client of `member` waits for the entry at `index`. */
  awaited(member: MemberId, index: number): void {
    this.#awaited.set(member, index);
  }

  /** Sends messages, or holds them. `flush` must follow. */
  add(to: MemberId, messages: readonly PeerMessage[]): void {
    const { clock, send } = this.#options;
    const awaited = this.#awaited.get(to);
    if (awaited !== undefined && messages.some((one) => commits(one, awaited))) this.#awaited.delete(to);
    const follower = this.#followers.get(to);
    if (follower === undefined) return send(to, messages);
    for (const message of messages) follower.hold(message);
    const nowMs = clock.monoMs();
    if (follower.lastIndex > this.#lastIndex) this.#countRound(follower.lastIndex, nowMs);
    const mayWait = nowMs < this.#busyUntilMs && follower.acceptsBatches && awaited === undefined;
    const dueInMs = follower.sentMs + followerBatchMs - nowMs;
    const isDue = dueInMs <= 0 || follower.heldBytes >= followerBatchBytesMax || !messages.every(isReplication);
    if (mayWait && !isDue) follower.timer ??= clock.after(dueInMs, () => this.#release(follower));
    else this.#release(follower);
  }

  /** Sends what the quorum needs, to the fastest followers first. Call it on every tick too, since one may have stalled. */
  flush(): void {
    if (this.#followers.size === 0) return;
    const holding = [...this.#followers.values()].filter(({ needsResponse }) => needsResponse);
    if (holding.length === 0) return;
    const nowMs = this.#options.clock.monoMs();
    const fastestFirst = holding.sort((a, b) => a.latencyMs(nowMs) - b.latencyMs(nowMs));
    for (const follower of fastestFirst) if (!this.#hasQuorumWithout(follower, nowMs)) this.#release(follower);
  }

  /** Whether a quorum has been sent everything, and responds about as fast as this follower would. */
  #hasQuorumWithout(follower: Follower, nowMs: number): boolean {
    const slowestMs = slowerFollower.factor * follower.latencyMs(nowMs) + slowerFollower.marginMs;
    return this.#options.isQuorumWith((id) => {
      const other = this.#followers.get(id);
      if (other === undefined || other.needsResponse) return false;
      return other.lastIndex >= follower.lastIndex && other.latencyMs(nowMs) <= slowestMs;
    });
  }

  #countRound(lastIndex: number, nowMs: number): void {
    this.#lastIndex = lastIndex;
    if (nowMs >= this.#window.endMs) this.#window = { rounds: 0, endMs: nowMs + busyLeader.windowMs };
    this.#window.rounds++;
    if (this.#window.rounds >= busyLeader.rounds) this.#busyUntilMs = this.#window.endMs + busyLeader.windowMs;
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
  /** Whether entries or a heartbeat are held. An append that only advances the commit index needs no response. */
  needsResponse = false;
  /** The last entry that was sent or is held. */
  lastIndex = 0;
  /** When its last frame was sent. */
  sentMs = 0;
  /** Releases the held messages when the next batch is due. */
  timer: Timer | undefined;
  /** The moving average of the time from sending entries to their acknowledgement. */
  #averageMs = 0;
  /** One frame is timed at a time: its last entry, and when it was sent. */
  #timed: { readonly index: number; readonly sentMs: number } | undefined;
  #sentIndex = 0;

  constructor(id: MemberId) {
    this.id = id;
  }

  hold(next: PeerMessage): void {
    if (next.kind === "raft" && next.message.type === "append") {
      const { prevIndex, entries } = next.message;
      this.lastIndex = prevIndex + entries.length;
      for (const entry of entries) this.heldBytes += entryBytes(entry);
    }
    this.needsResponse ||= this.heldBytes > 0 || (next.kind === "raft" && next.message.type === "heartbeat");
    this.held.push(next);
  }

  /** Returns the held messages, which the caller sends now. */
  take(nowMs: number): readonly PeerMessage[] {
    const { held, lastIndex: index } = this;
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
    // If more was sent meanwhile, the latest frame is timed next.
    this.#timed = index < this.#sentIndex ? { index: this.#sentIndex, sentMs: this.sentMs } : undefined;
  }

  /** A moving average, or the current wait if that is longer. */
  latencyMs(nowMs: number): number {
    return Math.max(this.#averageMs, nowMs - (this.#timed?.sentMs ?? nowMs));
  }
}

/** Whether a message tells its receiver that the entry at `index` is committed. */
function commits(one: PeerMessage, index: number): boolean {
  return one.kind === "raft" && one.message.type === "append" && one.message.commit >= index;
}

function isReplication(one: PeerMessage): boolean {
  return one.kind === "raft" && (one.message.type === "append" || one.message.type === "heartbeat");
}

/** Drops the heartbeats and the appends without entries that a later message supersedes. */
function coalesce(messages: readonly PeerMessage[]): PeerMessage[] {
  const lastOf = (type: Message["type"]) =>
    messages.findLast((one) => one.kind === "raft" && one.message.type === type);
  const heartbeat = lastOf("heartbeat");
  const append = lastOf("append");
  return messages.filter((one) => {
    if (one.kind !== "raft") return true;
    if (one.message.type === "heartbeat") return one === heartbeat;
    return one.message.type !== "append" || one.message.entries.length > 0 || one === append;
  });
}
