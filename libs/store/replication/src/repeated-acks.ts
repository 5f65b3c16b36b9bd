// Delays an acknowledgement that repeats the previous one. A follower sends one for each append that only advances its
// commit index, which costs both sides a message and tells the leader nothing. It cannot be dropped, because the first
// may have been lost, but the acknowledgement of the next entries replaces it.
import type { Clock, Timer } from "@keelson/ports";
import type { Message } from "@keelson/raft";
import { repeatedAckMs } from "./limits.ts";

type Ack = Extract<Message, { readonly type: "append-accepted" }>;

export class RepeatedAcks {
  readonly #clock: Clock;
  readonly #send: (message: Message) => void;
  #last: Ack | undefined;
  /** Set while `#last` is held back. */
  #timer: Timer | undefined;

  constructor(clock: Clock, send: (message: Message) => void) {
    this.#clock = clock;
    this.#send = send;
  }

  /** True if the message is held back; otherwise the caller sends it. */
  holds(message: Message): boolean {
    if (message.type !== "append-accepted") return false;
    const last = this.#last;
    const isRepeat = last?.index === message.index && last.term === message.term && last.to === message.to;
    this.#last = message;
    if (isRepeat) {
      this.#timer ??= this.#clock.after(repeatedAckMs, () => {
        this.#timer = undefined;
        this.#send(message);
      });
    } else {
      this.#timer?.cancel();
      this.#timer = undefined;
    }
    return isRepeat;
  }
}
