// Incremental SPDY/3.1 frame parser. Data is emitted in the chunks in which it arrived. Control frames are read whole,
// and their header blocks are not decompressed.
import { concatBytes, emptyBytes } from "@keelson/base";
import { controlFrameBytesMax } from "../limits.ts";
import { flagFin, frameTypes } from "./frame-writer.ts";

export type SpdyEvent =
  /** `fin`: the other side sends nothing more on this stream. */
  | { readonly kind: "data"; readonly streamId: number; readonly bytes: Uint8Array; readonly fin: boolean }
  | { readonly kind: "open"; readonly streamId: number; readonly fin: boolean; readonly headerBlock: Uint8Array }
  | { readonly kind: "reply"; readonly streamId: number; readonly fin: boolean }
  | { readonly kind: "reset"; readonly streamId: number }
  | { readonly kind: "ping"; readonly id: number }
  | { readonly kind: "goAway" }
  /** A HEADERS frame, for consumers that must keep their decompressor in sync. */
  | { readonly kind: "headers"; readonly streamId: number; readonly fin: boolean; readonly headerBlock: Uint8Array }
  /** SETTINGS and WINDOW_UPDATE frames, which are ignored. */
  | { readonly kind: "other" }
  | { readonly kind: "broken"; readonly problem: string };

export class SpdyReader {
  #held: Uint8Array = emptyBytes;
  #data: { readonly streamId: number; readonly fin: boolean; left: number } | undefined;
  #broken = false;

  push(chunk: Uint8Array): readonly SpdyEvent[] {
    const events: SpdyEvent[] = [];
    let bytes = this.#held.length === 0 ? chunk : concatBytes([this.#held, chunk]);
    this.#held = emptyBytes;
    while (!this.#broken) {
      const size = this.#data === undefined ? this.#readFrame(bytes, events) : this.#readData(bytes, events);
      if (size === 0) break;
      bytes = bytes.subarray(size);
    }
    if (!this.#broken) this.#held = bytes.slice();
    return events;
  }

  #readData(bytes: Uint8Array, events: SpdyEvent[]): number {
    const data = this.#data;
    if (data === undefined || bytes.length === 0) return 0;
    const piece = bytes.subarray(0, data.left);
    data.left -= piece.length;
    if (data.left === 0) this.#data = undefined;
    events.push({ kind: "data", streamId: data.streamId, bytes: piece, fin: data.fin && data.left === 0 });
    return piece.length;
  }

  /** Returns the bytes consumed: a whole control frame or a data frame's header. 0 if more input is needed. */
  #readFrame(bytes: Uint8Array, events: SpdyEvent[]): number {
    if (bytes.length < 8) return 0;
    const view = new DataView(bytes.buffer, bytes.byteOffset);
    const [first, second] = [view.getUint32(0), view.getUint32(4)];
    const [fin, length] = [((second >>> 24) & flagFin) !== 0, second & 0xff_ffff];
    if (first < 0x8000_0000) {
      if (length > 0) this.#data = { streamId: first, fin, left: length };
      else events.push({ kind: "data", streamId: first, bytes: emptyBytes, fin });
      return 8;
    }
    if (first >>> 16 !== 0x8003) return this.#break(`not a SPDY/3 frame: ${first.toString(16)}`, events);
    if (length > controlFrameBytesMax) return this.#break(`control frame of ${length} bytes is too large`, events);
    if (bytes.length < 8 + length) return 0;
    const event = controlEvent(first & 0xffff, fin, bytes.subarray(8, 8 + length));
    if (event === undefined) return this.#break(`a frame of type ${first & 0xffff} is too short`, events);
    events.push(event);
    return 8 + length;
  }

  #break(problem: string, events: SpdyEvent[]): 0 {
    this.#broken = true;
    events.push({ kind: "broken", problem });
    return 0;
  }
}

/** Undefined when the payload is too short for its type. */
function controlEvent(type: number, fin: boolean, payload: Uint8Array): SpdyEvent | undefined {
  if (payload.length < (shortest.get(type) ?? 0)) return undefined;
  const first = payload.length < 4 ? 0 : new DataView(payload.buffer, payload.byteOffset).getUint32(0);
  const streamId = first & 0x7fff_ffff;
  switch (type) {
    case frameTypes.synStream:
      return { kind: "open", streamId, fin, headerBlock: payload.subarray(10) };
    case frameTypes.synReply:
      return { kind: "reply", streamId, fin };
    case frameTypes.headers:
      return { kind: "headers", streamId, fin, headerBlock: payload.subarray(4) };
    case frameTypes.rstStream:
      return { kind: "reset", streamId };
    case frameTypes.ping:
      return { kind: "ping", id: first };
    case frameTypes.goAway:
      return { kind: "goAway" };
    default:
      return { kind: "other" };
  }
}

/** Minimum payload length of each control frame type. */
const shortest: ReadonlyMap<number, number> = new Map([
  [frameTypes.synStream, 10],
  [frameTypes.synReply, 4],
  [frameTypes.headers, 4],
  [frameTypes.rstStream, 4],
  [frameTypes.ping, 4],
]);
