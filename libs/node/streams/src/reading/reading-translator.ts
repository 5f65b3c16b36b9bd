// Sends a read-only stream, such as a log, over WebSocket with one message per chunk. Follows upstream's
// wsstream.Reader.
import { encodeBase64 } from "@keelson/base";
import type { Translator } from "../translator.ts";
import { closeCodes } from "../websocket/frame-writer.ts";
import { WebSocketEnd } from "../websocket/server-end.ts";

/** Supported subprotocols; without one, the client gets raw bytes. */
export const readingProtocols = ["binary.k8s.io", "base64.binary.k8s.io"] as const;

export type ReadingProtocol = (typeof readingProtocols)[number];

export class ReadingTranslator implements Translator {
  readonly takesClient = true;
  readonly #isText: boolean;
  /** Data from the client is discarded. */
  readonly #client = new WebSocketEnd(() => undefined);

  constructor(protocol: ReadingProtocol) {
    this.#isText = protocol === "base64.binary.k8s.io";
  }

  get over(): boolean {
    return this.#client.over;
  }

  fromClient(bytes: Uint8Array): void {
    this.#client.receive(bytes);
  }

  fromServer(bytes: Uint8Array): void {
    if (this.#isText) this.#client.sendText(encodeBase64(bytes));
    else this.#client.send(bytes);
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
    return [];
  }
}
