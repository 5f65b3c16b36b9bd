// Collects a member's messages until the next flush, so that those for one peer share a frame. With one write in flight,
// frames are most of its cost, so the messages that can wait for a later one are held back.
import type { Clock } from "@keelson/ports";
import type { Message } from "@keelson/raft";
import { CommitNotices } from "./commit-notices.ts";
import type { MemberId } from "./member.ts";
import type { PeerMessage } from "./peer-transport.ts";
import { RepeatedAcks } from "./repeated-acks.ts";

export class Outbox {
  readonly #waiting = new Map<MemberId, PeerMessage[]>();
  readonly #acks: RepeatedAcks;
  readonly notices: CommitNotices;

  constructor(clock: Clock, send: (to: MemberId, messages: readonly PeerMessage[]) => void) {
    this.notices = new CommitNotices(clock, send);
    this.#acks = new RepeatedAcks(clock, (message) => send(message.to, [{ kind: "raft", message }]));
  }

  add(to: MemberId, message: PeerMessage): void {
    const list = this.#waiting.get(to);
    if (list === undefined) this.#waiting.set(to, [message]);
    else list.push(message);
  }

  addRaft(messages: readonly Message[]): void {
    for (const message of messages) if (!this.#acks.holds(message)) this.add(message.to, { kind: "raft", message });
  }

  flush(): void {
    if (this.#waiting.size === 0) return;
    for (const [to, messages] of this.#waiting) this.notices.send(to, messages);
    this.#waiting.clear();
  }
}
