// One durable stream of numbered messages, such as a JetStream stream, with conditional appends.
import type { Scope } from "./scope.ts";

export type StreamMessage = {
  /** The only sequence at which it may be stored. */
  readonly sequence: number;
  readonly id: string;
  readonly subject: string;
  readonly headers: Readonly<Record<string, string>>;
  /** It is sent as UTF-8. */
  readonly data: string;
};

/** A stream that never had a message has the last sequence 0. */
export type StreamExtent = {
  readonly firstSequence: number;
  readonly lastSequence: number;
  /** The highest sequence whose message has been removed, or 0. The stream has every later message. */
  readonly lastMissing: number;
};

/** Every call can reject with AppError `feed.unavailable` or `feed.rejected`. */
export interface MessageStream {
  /** The limit on one message with its headers. It is known once `ensure` has resolved. */
  readonly payloadBytesMax: number;
  /** Whether `append` compares its `previousId`. It is known once `ensure` has resolved. */
  readonly checksPreviousId: boolean;
  /**
   * Creates the stream if it is missing, with one wildcard subject. Rejects with `feed.other-stream` if it exists for
   * another purpose or has unsuitable settings, as does any later `extent`. Appends need a call of this first, and another after each failure.
   */
  ensure(subjects: string): Promise<StreamExtent>;
  /** Resolves with undefined if the stream does not exist. */
  extent(): Promise<StreamExtent | undefined>;
  /** Resolves with a message's payload, or with undefined if the stream does not have it. */
  get(sequence: number): Promise<Uint8Array | undefined>;
  /** Resolves with the payload of the last message whose subject matches, or with undefined if there is none. */
  getLast(filter: string): Promise<Uint8Array | undefined>;
  /**
   * Yields the payloads that the stream has and gets from a sequence on, until the scope stops. It reads only a little
   * ahead of its caller, and yields an empty batch every few seconds while nothing arrives.
   */
  read(sequence: number, scope: Scope): AsyncIterable<readonly Uint8Array[]>;
  /**
   * Resolves when this call has stored the message at its sequence. Rejects with `feed.conflict` if the stream ends
   * elsewhere, or with a message whose ID is not `previousId`. Calls are sent in their order.
   */
  append(message: StreamMessage, previousId: string | undefined): Promise<void>;
  close(): Promise<void>;
}
