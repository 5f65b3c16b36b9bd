// Briefly delays appends that only advance a follower's commit index. Under load the next entries carry the index
// anyway, which saves a message and its response per round. A follower whose own proposal was committed has a client
// waiting and is told immediately. Dropping a notice is safe, because later appends carry at least the same index.
import type { Clock } from "@keelson/ports";
import type { MemberId } from "./member.ts";
import { commitNoticeMs } from "./limits.ts";
import type { PeerMessage } from "./peer-transport.ts";

export class CommitNotices {
  readonly #clock: Clock;
  readonly #send: (to: MemberId, messages: readonly PeerMessage[]) => void;
  readonly #held = new Map<MemberId, PeerMessage>();
  /** Members that forwarded proposals to this one, with the index of their last entry. */
  readonly #waiting = new Map<MemberId, number>();
  #scheduled = false;

  constructor(clock: Clock, send: (to: MemberId, messages: readonly PeerMessage[]) => void) {
    this.#clock = clock;
    this.#send = send;
  }

  /** Records that a client of `member` is waiting for the entry at `index`. */
  awaited(member: MemberId, index: number): void {
    this.#waiting.set(member, index);
  }

  /** Sends messages to one member, holding back commit notices that can wait. */
  send(to: MemberId, messages: readonly PeerMessage[]): void {
    const now: PeerMessage[] = [];
    for (const message of messages) {
      const commit = noticeOf(message);
      if (commit !== undefined && !this.#waiting.has(to)) {
        this.#held.set(to, message);
        this.#schedule();
        continue;
      }
      if (message.kind === "raft" && message.message.type === "append") {
        this.#held.delete(to);
        if (message.message.commit >= (this.#waiting.get(to) ?? Number.POSITIVE_INFINITY)) this.#waiting.delete(to);
      }
      now.push(message);
    }
    if (now.length > 0) this.#send(to, now);
  }

  #schedule(): void {
    if (this.#scheduled) return;
    this.#scheduled = true;
    this.#clock.after(commitNoticeMs, () => {
      this.#scheduled = false;
      const held = [...this.#held];
      this.#held.clear();
      for (const [to, message] of held) this.#send(to, [message]);
    });
  }
}

/** The commit index of an append without entries; undefined for any other message. */
function noticeOf(message: PeerMessage): number | undefined {
  if (message.kind !== "raft" || message.message.type !== "append") return undefined;
  return message.message.entries.length === 0 ? message.message.commit : undefined;
}
