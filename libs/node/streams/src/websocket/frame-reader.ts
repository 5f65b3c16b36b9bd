// Incremental WebSocket frame parser (RFC 6455). Data is emitted unmasked in the chunks in which it arrived, with flags
// for the start and end of a message, so messages of any length need no buffering. A protocol violation is the last
// event.
import { concatBytes, emptyBytes } from "@keelson/base";
import { webSocketControlBytesMax } from "../limits.ts";

export type WebSocketEvent =
  /** A piece of a message; `bytes` may be empty where it begins or ends. */
  | { readonly kind: "data"; readonly first: boolean; readonly last: boolean; readonly bytes: Uint8Array }
  | { readonly kind: "ping"; readonly bytes: Uint8Array }
  | { readonly kind: "pong" }
  | { readonly kind: "close"; readonly bytes: Uint8Array }
  | { readonly kind: "broken"; readonly problem: string };

type Frame = { readonly opcode: number; readonly fin: boolean; readonly mask: Uint8Array; left: number; at: number };

export const opcodes = { continuation: 0, text: 1, binary: 2, close: 8, ping: 9, pong: 10 } as const;

export class WebSocketReader {
  #held: Uint8Array = emptyBytes;
  #frame: Frame | undefined;
  #inMessage = false;
  #broken = false;

  /** Frames of a client have to be masked, those of a server must not be. */
  readonly #masked: boolean;

  constructor(from: "client" | "server") {
    this.#masked = from === "client";
  }

  push(chunk: Uint8Array): readonly WebSocketEvent[] {
    const events: WebSocketEvent[] = [];
    let bytes = this.#held.length === 0 ? chunk : concatBytes([this.#held, chunk]);
    this.#held = emptyBytes;
    while (!this.#broken) {
      if (this.#frame === undefined) {
        const size = this.#readHead(bytes, events);
        if (size === 0) break;
        bytes = bytes.subarray(size);
      }
      const frame: Frame | undefined = this.#frame;
      if (frame === undefined) break;
      const control = frame.opcode >= opcodes.close;
      if (control ? bytes.length < frame.left : bytes.length === 0 && frame.left > 0) break;
      const payload = unmask(frame, bytes.subarray(0, frame.left));
      bytes = bytes.subarray(payload.length);
      events.push(control ? controlEvent(frame.opcode, payload) : this.#dataEvent(frame, payload));
      if (frame.left === 0) this.#frame = undefined;
    }
    if (!this.#broken) this.#held = bytes.slice();
    return events;
  }

  /** Returns the length of the next frame header; 0 if it is incomplete or invalid. */
  #readHead(bytes: Uint8Array, events: WebSocketEvent[]): number {
    const [first = 0, second = 0] = bytes;
    if (bytes.length < 2) return 0;
    const short = second & 0x7f;
    const lengthBytes = short === 127 ? 8 : short === 126 ? 2 : 0;
    const size = 2 + lengthBytes + (this.#masked ? 4 : 0);
    const opcode = first & 0x0f;
    const problem = this.#problemOf(first, second, opcode);
    if (problem !== undefined) return this.#break(problem, events);
    if (bytes.length < size) return 0;
    const view = new DataView(bytes.buffer, bytes.byteOffset);
    const length = lengthBytes === 8 ? Number(view.getBigUint64(2)) : lengthBytes === 2 ? view.getUint16(2) : short;
    if (!Number.isSafeInteger(length)) return this.#break("invalid frame length", events);
    const mask = this.#masked ? bytes.slice(size - 4, size) : emptyBytes;
    this.#frame = { opcode, fin: (first & 0x80) !== 0, mask, left: length, at: 0 };
    return size;
  }

  #problemOf(first: number, second: number, opcode: number): string | undefined {
    if ((first & 0x70) !== 0) return "reserved bits are set, but no extension was negotiated";
    if (((second & 0x80) !== 0) !== this.#masked) return "client frames must be masked, and server frames must not be";
    if (opcode >= opcodes.close) {
      if (opcode > opcodes.pong) return `unknown opcode ${opcode}`;
      const whole = (first & 0x80) !== 0 && (second & 0x7f) <= webSocketControlBytesMax;
      return whole ? undefined : "a control frame is too long or fragmented";
    }
    if (opcode > opcodes.binary) return `unknown opcode ${opcode}`;
    return (opcode === opcodes.continuation) === this.#inMessage ? undefined : "a message begins inside another one";
  }

  #dataEvent(frame: Frame, bytes: Uint8Array): WebSocketEvent {
    const first = !this.#inMessage;
    const last = frame.fin && frame.left === 0;
    this.#inMessage = !last;
    return { kind: "data", first, last, bytes };
  }

  #break(problem: string, events: WebSocketEvent[]): 0 {
    this.#broken = true;
    events.push({ kind: "broken", problem });
    return 0;
  }
}

function controlEvent(opcode: number, bytes: Uint8Array): WebSocketEvent {
  if (opcode === opcodes.ping) return { kind: "ping", bytes };
  return opcode === opcodes.pong ? { kind: "pong" } : { kind: "close", bytes };
}

/** Unmasks `bytes` and advances the position in the frame. */
function unmask(frame: Frame, bytes: Uint8Array): Uint8Array {
  const { mask, at } = frame;
  frame.left -= bytes.length;
  frame.at = (at + bytes.length) & 3;
  if (mask.length === 0) return bytes.slice();
  const out = new Uint8Array(bytes.length);
  for (let i = 0; i < bytes.length; i++) out[i] = (bytes[i] as number) ^ (mask[(at + i) & 3] as number);
  return out;
}
