// Briefly delays appends that only advance a follower's commit index. Under load the next entries carry the index
// anyway, which saves a message and its response per round. A follower whose own proposal was committed has a client
// waiting and is told immediately. Dropping a notice is safe, because later appends carry at least the same index.
import type { Clock, Timer } from "@keelson/ports";
import type { MemberId } from "./member.ts";
import { commitNoticeMs } from "./limits.ts";
import type { PeerMessage } from "./peer-transport.ts";

export class CommitNotices {
  readonly #clock: Clock;
  readonly #send: (to: MemberId, messages: readonly PeerMessage[]) => void;
  readonly #held = new Map<MemberId, { message: PeerMessage; readonly timer: Timer }>();
  /** Members that forwarded proposals to this one, with the index of their last entry. */
  readonly #waiting = new Map<MemberId, number>();

  constructor(clock: Clock, send: (to: MemberId, messages: readonly PeerMessage[]) => void) {
    this.#clock = clock;
    this.#send = send;
  }

  /** Records that a client of `member` is waiting for the entry at `index`. */
  awaited(member: MemberId, index: number): void {
    this.#waiting.set(member, index);
  }

  isAwaitedBy(member: MemberId): boolean {
    return this.#waiting.has(member);
  }

  /** Sends messages to one member, holding back commit notices that can wait. */
  send(to: MemberId, messages: readonly PeerMessage[]): void {
    const now: PeerMessage[] = [];
    let committed = 0;
    for (const message of messages) {
      const commit = noticeOf(message);
      if (commit !== undefined && !this.#waiting.has(to)) {
        this.#hold(to, message);
        continue;
      }
      if (message.kind === "raft" && message.message.type === "append") {
        this.#held.get(to)?.timer.cancel();
        this.#held.delete(to);
        committed = message.message.commit;
      }
      now.push(message);
    }
    if (now.length > 0) this.#send(to, now);
    if (committed >= (this.#waiting.get(to) ?? Number.POSITIVE_INFINITY)) this.#waiting.delete(to);
  }

  /** The delay counts from the oldest notice that no append has replaced. */
  #hold(to: MemberId, message: PeerMessage): void {
    const earlier = this.#held.get(to);
    if (earlier !== undefined) {
      earlier.message = message;
      return;
    }
    const timer = this.#clock.after(commitNoticeMs, () => {
      this.#held.delete(to);
      this.#send(to, [held.message]);
    });
    const held = { message, timer };
    this.#held.set(to, held);
  }
}

/** The commit index of an append without entries; undefined for any other message. */
function noticeOf(message: PeerMessage): number | undefined {
  if (message.kind !== "raft" || message.message.type !== "append") return undefined;
  return message.message.entries.length === 0 ? message.message.commit : undefined;
}
