// Port-forward for clients that tunnel SPDY over WebSocket (`SPDY/3.1+portforward.k8s.io`, kubectl 1.31 and later).
// Binary message payloads are forwarded unchanged in both directions.
import { Outbox, type Translator } from "../translator.ts";
import { closeCodes } from "../websocket/frame-writer.ts";
import { WebSocketEnd } from "../websocket/server-end.ts";

export class TunnelTranslator implements Translator {
  readonly takesClient = true;
  readonly #toServer = new Outbox();
  readonly #client = new WebSocketEnd((bytes) => this.#toServer.put(bytes));

  get over(): boolean {
    return this.#client.over;
  }

  fromClient(bytes: Uint8Array): void {
    this.#client.receive(bytes);
  }

  fromServer(bytes: Uint8Array): void {
    this.#client.send(bytes);
  }

  serverEnded(): void {
    this.#client.close(closeCodes.normal);
  }

  stop(reason: string): void {
    this.#client.close(closeCodes.goingAway, reason);
  }

  takeForClient(): readonly Uint8Array[] {
    return this.#client.take();
  }

  takeForServer(): readonly Uint8Array[] {
    return this.#toServer.take();
  }
}
