// Publishes messages without waiting for each acknowledgement, up to a limit.
//
// The expected sequence alone cannot fence a pipeline:
//   1. This relay sends A for sequence 11, and B for 12.
//   2. Another relay has just stored X at 11, so A is rejected.
//   3. B finds the sequence that it expects, and is stored without A.
// So a message whose predecessor is unacknowledged also names that predecessor's ID. Other messages do not, because a
// NATS server that has restarted may have forgotten the ID. A replicated stream cannot check the ID at all: see `isAnchor`
// in relay.ts.
import type { MessageStream, StreamMessage } from "@keelson/ports";
import { unackedCharactersMax, unackedMessagesMax } from "./limits.ts";

export class PublishWindow {
  readonly #stream: MessageStream;
  readonly #onFailure: () => void;
  #messages = 0;
  #characters = 0;
  #lastId = "";
  #failure: { readonly error: unknown } | undefined;
  #wake: (() => void) | undefined;

  constructor(stream: MessageStream, onFailure: () => void) {
    this.#stream = stream;
    this.#onFailure = onFailure;
  }

  get isEmpty(): boolean {
    return this.#messages === 0;
  }

  get isFull(): boolean {
    return this.#messages >= unackedMessagesMax || this.#characters >= unackedCharactersMax;
  }

  /** Throws the error of an earlier message, after which nothing more may be sent. */
  publish(message: StreamMessage, onStored: () => void): void {
    if (this.#failure !== undefined) throw this.#failure.error;
    const { length } = message.data;
    const stored = this.#stream.append(message, this.#messages > 0 ? this.#lastId : undefined);
    this.#lastId = message.id;
    this.#messages++;
    this.#characters += length;
    stored.then(
      () => {
        this.#messages--;
        this.#characters -= length;
        onStored();
        this.#wake?.();
      },
      (error: unknown) => {
        this.#failure ??= { error };
        this.#onFailure();
        this.#wake?.();
      },
    );
  }

  /** Resolves when the window is half empty, so that the next messages share a write. Rejects if a message has failed. */
  room(): Promise<void> {
    return this.#until(() => this.#messages <= unackedMessagesMax / 2 && this.#characters <= unackedCharactersMax / 2);
  }

  /** Resolves when every message is stored. Rejects if one has failed. */
  drained(): Promise<void> {
    return this.#until(() => this.#messages === 0);
  }

  async #until(condition: () => boolean): Promise<void> {
    while (this.#failure === undefined && !condition()) await new Promise<void>((resolve) => (this.#wake = resolve));
    if (this.#failure !== undefined) throw this.#failure.error;
  }
}
