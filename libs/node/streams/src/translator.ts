// A translator sits between a client and a server that use different protocols: bytes in, bytes out for both sides. It
// does no buffering; libs/node/stream-proxy moves the bytes and applies backpressure.

export interface Translator {
  /** Bytes from the client. They are only taken while `takesClient`. */
  fromClient(bytes: Uint8Array): void;
  fromServer(bytes: Uint8Array): void;
  /** The server's side of the connection has ended. */
  serverEnded(): void;
  /** Closes the session from this side, with a reason for the client. */
  stop(reason: string): void;
  /** False while the server is not ready for what a client sends. */
  readonly takesClient: boolean;
  /** Nothing more will come for either side. */
  readonly over: boolean;
  /** Removes and returns the pending output, oldest first. */
  takeForClient(): readonly Uint8Array[];
  takeForServer(): readonly Uint8Array[];
}

/** Bytes on their way out. */
export class Outbox {
  #queue: Uint8Array[] = [];

  put(bytes: Uint8Array): void {
    if (bytes.length > 0) this.#queue.push(bytes);
  }

  take(): readonly Uint8Array[] {
    const taken = this.#queue;
    this.#queue = [];
    return taken;
  }
}
