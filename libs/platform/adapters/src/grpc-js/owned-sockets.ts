// Closes the sockets of a grpc-js channel. grpc-js waits without a limit for the server to close its side, so every probe of a
// hung pod would cost the kubelet a file descriptor. Channel credentials are the extension point that sees each socket.
import { once } from "node:events";
import type { Socket } from "node:net";
import { connect, type ConnectionOptions } from "node:tls";
import { CallCredentials, ChannelCredentials, type experimental } from "@grpc/grpc-js";
import { lingerMs } from "../grpc/limits.ts";

export class OwnedSockets extends ChannelCredentials {
  readonly #tls: ConnectionOptions | undefined;
  readonly #sockets = new Set<Socket>();
  #closed = false;

  /** grpc-js cannot start TLS itself: it sends an IP address as the server name, which Node.js rejects. */
  constructor(tls: ConnectionOptions | undefined) {
    super();
    this.#tls = tls;
  }

  /** Destroys the sockets that are still open after `lingerMs`, and any that connects later. */
  close(): void {
    this.#closed = true;
    setTimeout(() => {
      for (const socket of this.#sockets) socket.destroy();
    }, lingerMs).unref();
  }

  override _isSecure(): boolean {
    return this.#tls !== undefined;
  }

  override _equals(other: ChannelCredentials): boolean {
    return other === this;
  }

  override _createSecureConnector(): experimental.SecureConnector {
    return {
      connect: (socket) => this.#adopt(socket),
      waitForReady: () => Promise.resolve(),
      getCallCredentials: () => CallCredentials.createEmpty(),
      destroy: () => undefined,
    };
  }

  /** grpc-js destroys the socket if this rejects. */
  async #adopt(socket: Socket): Promise<experimental.SecureConnectResult> {
    if (this.#closed) throw new Error("the channel is closed");
    this.#sockets.add(socket.once("close", () => this.#sockets.delete(socket)));
    if (this.#tls === undefined) return { socket, secure: false };
    const secured = connect({ ...this.#tls, socket, ALPNProtocols: ["h2"] });
    await once(
      secured.on("error", () => undefined),
      "secureConnect",
    );
    return { socket: secured, secure: true };
  }
}
