// Keeps a client that was sent away from using this server (`RpcConnection.sendAway`). A gRPC client reconnects right
// after a GOAWAY, and sends no call on the new connection until it has the server's SETTINGS. So that connection is
// accepted and then left waiting, while the client balances over its other servers. Used only by rpc-server.ts.
//
// Only its address and its timing identify the reconnection. A connection is therefore served at once if more arrive
// from an address than were sent away, since any of them may be another client's, and if it sends a call without waiting.
import type { Socket } from "node:net";
import { heldBytesMax, heldConnectionMaxMs, heldPollMs, reconnectWithinMs } from "./limits.ts";

/** Starts to serve a connection. Returns a function that sends it GOAWAY. */
export type Serve = (socket: Socket) => () => void;

type Hold = {
  readonly address: string | undefined;
  readonly sinceMs: number;
  readonly untilMs: number;
  readonly isWanted: () => boolean;
  /** The reconnection, and the listener that watches what it sends. */
  held?: { readonly socket: Socket; readonly onReadable: () => void };
};

export class HeldConnections {
  readonly #serve: Serve;
  readonly #holds = new Set<Hold>();
  #timer: NodeJS.Timeout | undefined;

  constructor(serve: Serve) {
    this.#serve = serve;
  }

  /** Holds the next connection from the address of one that has just been sent GOAWAY. */
  expect({ remoteAddress: address }: Socket, holdMs: number, isWanted: () => boolean): void {
    const sinceMs = performance.now();
    this.#holds.add({ address, sinceMs, untilMs: sinceMs + holdMs, isWanted });
    this.#timer ??= setInterval(() => this.#poll(), heldPollMs).unref();
  }

  /** Serves a new connection, now or later. */
  accept(socket: Socket): void {
    const nowMs = performance.now();
    const recent = [...this.#holds].filter(
      ({ address, sinceMs }) => address === socket.remoteAddress && nowMs - sinceMs < reconnectWithinMs,
    );
    const hold = recent.find(({ held }) => held === undefined);
    if (hold === undefined) {
      for (const doubtful of recent) this.#release(doubtful);
      this.#serve(socket);
      return;
    }
    const onReadable = (): void => {
      if (socket.readableLength > heldBytesMax) this.#release(hold);
    };
    hold.held = { socket, onReadable };
    socket.on("readable", onReadable);
  }

  /** Serves the connections that are held. */
  releaseAll(): void {
    for (const hold of [...this.#holds]) this.#release(hold);
  }

  #poll(): void {
    const nowMs = performance.now();
    for (const hold of [...this.#holds]) {
      const { held, sinceMs, untilMs, isWanted } = hold;
      if (nowMs >= untilMs || !isWanted() || (held === undefined && nowMs - sinceMs >= reconnectWithinMs)) {
        this.#release(hold);
      } else if (held !== undefined && nowMs - sinceMs >= heldConnectionMaxMs) {
        // A client whose attempt times out comes back after a backoff, too late to be recognized.
        this.expect(held.socket, untilMs - nowMs, isWanted);
        this.#release(hold)?.();
      }
    }
  }

  #release(hold: Hold): ReturnType<Serve> | undefined {
    this.#holds.delete(hold);
    if (this.#holds.size === 0) {
      clearInterval(this.#timer);
      this.#timer = undefined;
    }
    if (hold.held === undefined) return undefined;
    const { socket, onReadable } = hold.held;
    socket.off("readable", onReadable);
    return socket.destroyed ? undefined : this.#serve(socket);
  }
}
