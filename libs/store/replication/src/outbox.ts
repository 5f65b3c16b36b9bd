// Collects a member's messages until the next flush, so that those for one peer share a frame. With one write in flight,
// frames are most of its cost, so the messages that can wait for a later one are held back.
import type { Message } from "@keelson/raft";
import { FollowerBatches, type FollowerBatchesOptions } from "./follower-batches.ts";
import type { MemberId } from "./member.ts";
import type { PeerMessage } from "./peer-transport.ts";
import { RepeatedAcks } from "./repeated-acks.ts";

export interface OutboxOptions extends FollowerBatchesOptions {
  /** Whether this member, as a follower, can wait for its entries. */
  readonly acceptsBatches: () => boolean;
}

export class Outbox {
  readonly #options: OutboxOptions;
  readonly #waiting = new Map<MemberId, PeerMessage[]>();
  readonly #acks: RepeatedAcks;
  readonly batches: FollowerBatches;

  constructor(options: OutboxOptions) {
    const { clock, send } = options;
    this.#options = options;
    this.batches = new FollowerBatches(options);
    this.#acks = new RepeatedAcks(clock, (message) => send(message.to, [this.#wrap(message)]));
  }

  add(to: MemberId, message: PeerMessage): void {
    const list = this.#waiting.get(to);
    if (list === undefined) this.#waiting.set(to, [message]);
    else list.push(message);
  }

  addRaft(messages: readonly Message[]): void {
    for (const message of messages) if (!this.#acks.holds(message)) this.add(message.to, this.#wrap(message));
  }

  flush(): void {
    for (const [to, messages] of this.#waiting) this.batches.add(to, messages);
    this.#waiting.clear();
    this.batches.flush();
  }

  #wrap(message: Message): PeerMessage {
    if (message.type !== "append-accepted") return { kind: "raft", message };
    return { kind: "raft", message, acceptsBatches: this.#options.acceptsBatches() };
  }
}
