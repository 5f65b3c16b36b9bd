// Delays an acknowledgement that repeats the previous one. A follower answers every commit notice with one, which costs
// both sides a message and tells the leader nothing. It cannot be dropped, because the first may have been lost, but the
// acknowledgement of the next entries replaces it.
import type { Clock } from "@keelson/ports";
import type { Message } from "@keelson/raft";
import { repeatedAckMs } from "./limits.ts";

type Ack = Extract<Message, { readonly type: "append-accepted" }>;

export class RepeatedAcks {
  readonly #clock: Clock;
  readonly #send: (message: Message) => void;
  #last: Ack | undefined;
  #held: Ack | undefined;
  #scheduled = false;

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
    this.#held = isRepeat ? message : undefined;
    if (isRepeat && !this.#scheduled) {
      this.#scheduled = true;
      this.#clock.after(repeatedAckMs, () => this.#release());
    }
    return isRepeat;
  }

  #release(): void {
    const held = this.#held;
    this.#scheduled = false;
    this.#held = undefined;
    if (held !== undefined) this.#send(held);
  }
}
