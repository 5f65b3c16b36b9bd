// Closes the sockets of a grpc-js channel. grpc-js waits without a limit for the server to close its side, so every probe of a
// hung pod would cost the kubelet a file descriptor. Channel credentials are the extension point that sees each socket.
import type { Socket } from "node:net";
import { type CallCredentials, ChannelCredentials, type ChannelOptions, type experimental } from "@grpc/grpc-js";
import { lingerMs } from "../grpc/limits.ts";

export class OwnedSockets extends ChannelCredentials {
  readonly #credentials: ChannelCredentials;
  readonly #sockets = new Set<Socket>();
  #closed = false;

  constructor(credentials: ChannelCredentials) {
    super();
    this.#credentials = credentials;
  }

  /** Destroys the sockets that are still open after `lingerMs`, and any that connects later. */
  close(): void {
    this.#closed = true;
    setTimeout(() => {
      for (const socket of this.#sockets) socket.destroy();
    }, lingerMs).unref();
  }

  override _isSecure(): boolean {
    return this.#credentials._isSecure();
  }

  override _equals(other: ChannelCredentials): boolean {
    return other === this;
  }

  override _createSecureConnector(
    target: experimental.GrpcUri,
    options: ChannelOptions,
    callCredentials?: CallCredentials,
  ): experimental.SecureConnector {
    const connector = this.#credentials._createSecureConnector(target, options, callCredentials);
    return {
      connect: (socket) => {
        // grpc-js destroys the socket of a connector that rejects.
        if (this.#closed) return Promise.reject(new Error("the channel is closed"));
        this.#sockets.add(socket.once("close", () => this.#sockets.delete(socket)));
        return connector.connect(socket);
      },
      waitForReady: () => connector.waitForReady(),
      getCallCredentials: () => connector.getCallCredentials(),
      destroy: () => connector.destroy(),
    };
  }
}
