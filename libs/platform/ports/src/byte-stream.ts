// A bidirectional byte stream: a TCP connection, or an HTTP connection after a protocol upgrade.

/** One owner; `incoming` has one reader. */
export interface ByteStream {
  /** Ends when the peer closes its side; throws AppError `net.disconnected` if the connection breaks. */
  readonly incoming: AsyncIterable<Uint8Array>;
  /**
   * Queues bytes, which must not be modified afterwards. False: wait for `drained`. Dropped once the stream is closed.
   */
  write(bytes: Uint8Array): boolean;
  /** Resolves when more can be written, or the stream is closed. */
  drained(): Promise<void>;
  /** Sends what is queued, then closes the sending side. */
  end(): void;
  /** Ends both directions at once; what is queued may be lost. */
  cut(): void;
}
