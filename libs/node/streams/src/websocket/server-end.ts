// The server side of a WebSocket: answers pings and close frames, and passes data to its owner chunk by chunk.
import { emptyBytes, utf8 } from "@keelson/base";
import { Outbox } from "../translator.ts";
import { opcodes, WebSocketReader } from "./frame-reader.ts";
import { closeCodes, closeFrame, webSocketFrame } from "./frame-writer.ts";

/** `first`: the piece begins a message; `last`: it ends one. */
export type OnChunk = (bytes: Uint8Array, first: boolean, last: boolean) => void;

export class WebSocketEnd {
  readonly #reader = new WebSocketReader("client");
  readonly #outbox = new Outbox();
  readonly #onChunk: OnChunk;
  #over = false;

  constructor(onChunk: OnChunk) {
    this.#onChunk = onChunk;
  }

  /** A close was sent or received: the connection can end once what `take` hands out is sent. */
  get over(): boolean {
    return this.#over;
  }

  receive(bytes: Uint8Array): void {
    for (const event of this.#reader.push(bytes)) {
      if (this.#over) return;
      if (event.kind === "data") this.#onChunk(event.bytes, event.first, event.last);
      else if (event.kind === "ping") this.#outbox.put(webSocketFrame(opcodes.pong, event.bytes));
      else if (event.kind === "close") this.#replyToClose(event.bytes);
      else if (event.kind === "broken") this.close(closeCodes.protocolError, event.problem);
    }
  }

  /** One binary message. */
  send(...parts: readonly Uint8Array[]): void {
    if (!this.#over) this.#outbox.put(webSocketFrame(opcodes.binary, ...parts));
  }

  /** One message of text. */
  sendText(text: string): void {
    this.sendLine(utf8(text));
  }

  /** One message of text, as UTF-8 already. */
  sendLine(bytes: Uint8Array): void {
    if (!this.#over) this.#outbox.put(webSocketFrame(opcodes.text, bytes));
  }

  close(code: number, reason = ""): void {
    if (this.#over) return;
    this.#outbox.put(closeFrame(code, reason));
    this.#over = true;
  }

  take(): readonly Uint8Array[] {
    return this.#outbox.take();
  }

  #replyToClose(bytes: Uint8Array): void {
    this.#outbox.put(webSocketFrame(opcodes.close, bytes.length < 2 ? emptyBytes : bytes.subarray(0, 2)));
    this.#over = true;
  }
}
