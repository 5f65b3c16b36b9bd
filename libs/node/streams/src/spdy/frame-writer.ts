// Writes SPDY/3.1 frames as Kubernetes uses them: streams with a few headers, data and resets. There is no flow
// control, since neither kubectl nor runtimes use it. Header blocks form one zlib stream across frames. Ours contains
// only stored blocks, each followed by the empty block of a sync flush.
import { concatBytes, utf8 } from "@keelson/base";
import { spdyDataBytesMax } from "../limits.ts";

export const frameTypes = { synStream: 1, synReply: 2, rstStream: 3, ping: 6, goAway: 7, headers: 8 } as const;
/** This side sends nothing more on the stream. */
export const flagFin = 1;

export type SpdyHeaders = Readonly<Record<string, string>>;

/** Writes the frames of one side of a connection, in the order in which they are sent. */
export class SpdyWriter {
  #zlibBegan = false;

  /** Opens a stream. A client's stream IDs are odd and increasing. */
  synStream(streamId: number, headers: SpdyHeaders): Uint8Array {
    return control(frameTypes.synStream, 0, words(streamId, 0), new Uint8Array(2), this.#headerBlock(headers));
  }

  synReply(streamId: number): Uint8Array {
    return control(frameTypes.synReply, 0, words(streamId), this.#headerBlock({}));
  }

  #headerBlock(headers: SpdyHeaders): Uint8Array {
    const pairs = Object.entries(headers);
    const texts = pairs.flatMap(([name, value]) => [utf8(name.toLowerCase()), utf8(value)]);
    const plain = concatBytes([words(pairs.length), ...texts.flatMap((text) => [words(text.length), text])]);
    const start = this.#zlibBegan ? [] : [new Uint8Array([0x78, 0x01])];
    this.#zlibBegan = true;
    return concatBytes([...start, storedBlock(plain.length), plain, storedBlock(0)]);
  }
}

export function dataFrame(streamId: number, bytes: Uint8Array, fin = false): Uint8Array {
  if (bytes.length > spdyDataBytesMax) {
    const [head, rest] = [bytes.subarray(0, spdyDataBytesMax), bytes.subarray(spdyDataBytesMax)];
    return concatBytes([dataFrame(streamId, head), dataFrame(streamId, rest, fin)]);
  }
  return concatBytes([words(streamId, ((fin ? flagFin : 0) << 24) | bytes.length), bytes]);
}

/** Ends a stream in both directions; status 5 is CANCEL. */
export function rstStream(streamId: number, status = 5): Uint8Array {
  return control(frameTypes.rstStream, 0, words(streamId, status));
}

export function ping(id: number): Uint8Array {
  return control(frameTypes.ping, 0, words(id));
}

export function goAway(lastStreamId: number): Uint8Array {
  return control(frameTypes.goAway, 0, words(lastStreamId, 0));
}

function control(type: number, flags: number, ...parts: readonly Uint8Array[]): Uint8Array {
  const length = parts.reduce((sum, part) => sum + part.length, 0);
  return concatBytes([words(0x8003_0000 | type, (flags << 24) | length), ...parts]);
}

/** Head of a deflate block whose `length` bytes follow as they are (RFC 1951, section 3.2.4). */
function storedBlock(length: number): Uint8Array {
  return new Uint8Array([0, length & 0xff, length >> 8, ~length & 0xff, (~length >> 8) & 0xff]);
}

function words(...values: readonly number[]): Uint8Array {
  const out = new Uint8Array(values.length * 4);
  const view = new DataView(out.buffer);
  for (const [i, value] of values.entries()) view.setUint32(i * 4, value >>> 0);
  return out;
}
