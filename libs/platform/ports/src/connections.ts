// Plain TCP connections.
import type { ByteStream } from "./byte-stream.ts";

export interface ConnectionListener {
  /** `host:port` that it is bound to. */
  readonly address: string;
  /** Stops accepting and destroys open connections. */
  close(): Promise<void>;
  /** Stops accepting; open connections continue. */
  retire(): void;
}

export interface Connections {
  /**
   * Listens on `host:port` (port 0: any free one). Connections beyond `connectionsMax` are closed at once. Rejects with
   * AppError `net.address-in-use`.
   */
  listen(
    address: string,
    connectionsMax: number,
    onConnection: (stream: ByteStream, clientAddress: string) => void,
  ): Promise<ConnectionListener>;
  /** Rejects with AppError `net.unreachable` or `net.timeout`, both retryable. */
  connect(address: string, timeoutMs: number): Promise<ByteStream>;
}
