// One attempt on an HTTP/1.1 backend, until its response starts: timeouts, and classification of failures.
import type { ClientRequest } from "node:http";
import type { Socket } from "node:net";
import type { Passed, RelayTarget } from "@keelson/ports";
import { stallTimeoutMs } from "./limits.ts";

export class Attempt {
  readonly #outgoing: ClientRequest;
  readonly #to: RelayTarget;
  readonly #resolve: (passed: Passed) => void;
  #timer: NodeJS.Timeout | undefined;
  #isConnected = false;
  #isAnswered = false;
  /** The backend has accepted an upgrade, and the connection no longer belongs to the request. */
  isSwitched = false;

  constructor(outgoing: ClientRequest, to: RelayTarget, resolve: (passed: Passed) => void) {
    this.#outgoing = outgoing;
    this.#to = to;
    this.#resolve = resolve;
    outgoing.on("upgrade", () => (this.isSwitched = true));
    outgoing.on("close", () => clearTimeout(this.#timer));
    outgoing.on("finish", () => {
      clearTimeout(this.#timer);
      if (!this.#isAnswered) this.#timer = setTimeout(() => this.giveUp("silent"), to.answerTimeoutMs);
    });
  }

  onConnected(socket: Socket, begin: () => void): void {
    const connected = (): void => {
      clearTimeout(this.#timer);
      this.#isConnected = true;
      begin();
    };
    if (!socket.connecting) return connected();
    socket.setNoDelay(true);
    this.#timer = setTimeout(() => {
      this.#resolve({ kind: "unreached", reason: "timed out connecting" });
      this.#outgoing.destroy();
    }, this.#to.connectTimeoutMs);
    socket.once("connect", connected);
  }

  /** To be called when the request body starts, and for each part of it. */
  bodyMoved(): void {
    clearTimeout(this.#timer);
    if (this.#isAnswered || this.#outgoing.destroyed) return;
    const giveUp = (): void => this.giveUp(this.#outgoing.writableNeedDrain ? "silent" : "client-silent");
    this.#timer = setTimeout(giveUp, Math.max(stallTimeoutMs, this.#to.answerTimeoutMs));
  }

  answered(): void {
    clearTimeout(this.#timer);
    this.#isAnswered = true;
  }

  giveUp(reason: "silent" | "client-silent" | "body-too-large"): void {
    if (this.#isAnswered) return;
    this.#resolve({ kind: "failed", reason });
    this.#outgoing.destroy();
  }

  /** The time for the whole exchange is over. An upgraded connection is no longer a request, and stays open. */
  expire(): void {
    this.giveUp("silent");
    if (!this.isSwitched) this.#outgoing.destroy();
  }

  failed(error: NodeJS.ErrnoException, isRepeatable: boolean): void {
    clearTimeout(this.#timer);
    if (this.#isAnswered) return; // the pipe to the client reports it
    if (this.#isConnected && !isRepeatable) this.#resolve({ kind: "failed", reason: "disconnected" });
    else this.#resolve({ kind: "unreached", reason: error.code ?? error.message });
  }
}
