// The stream of a copy: a state as its tables' rows and its log's files.
//
//   frame: u32 length of the payload │ u32 checksum │ u8 kind │ payload
//
// Numbers are big-endian. The checksum is the CRC-32C of the kinds and payloads of all frames up to this one. The first
// frame is empty, which no dump's is, so the first four bytes tell a copy from a dump.
//
// A change to these frames needs a new `copyVersion` (log/entry-log.ts of @keelson/mvcc).
import { crc32c, emptyBytes } from "@keelson/base";
import { type ArrivingBytes, decodeU32, type Steps } from "@keelson/mvcc";
import { badDump } from "../dump-frames.ts";
import { copyFrameBytesMax } from "../limits.ts";

export const frameKinds = {
  begin: 1,
  /** The name of the table that the next rows belong to. */
  table: 2,
  /** Keys and values in turn, each after its length as a varint. */
  rows: 3,
  /** A storepb.ReusedFile, which the receiver has offered. */
  reusedFile: 4,
  /** The receiver's other files are not needed, and make room for those that follow. */
  endOfReuse: 5,
  /** The next bytes of a file. */
  bytes: 6,
  /** The name of the file that those bytes make. */
  file: 7,
  end: 8,
} as const;

export type Frame = { readonly kind: number; readonly payload: Uint8Array };

const kindAt = 8;
const headBytes = 9;

/** Whether a snapshot that begins with this chunk is a copy. */
export function isCopy(firstChunk: Uint8Array): boolean {
  return firstChunk.length >= headBytes && firstChunk.subarray(0, 4).every((byte) => byte === 0);
}

export class CopyFrameWriter {
  #checksum = 0;

  frame(kind: number, payload: Uint8Array = emptyBytes): Uint8Array {
    return this.filled(kind, payload.length, (out, seed) => {
      out.set(payload);
      return crc32c(out, seed);
    });
  }

  /** Makes a frame whose payload `fill` writes in place. That returns the payload's CRC-32C, continued from `seed`. */
  filled(kind: number, length: number, fill: (payload: Uint8Array, seed: number) => number): Uint8Array {
    const frame = new Uint8Array(headBytes + length);
    frame[kindAt] = kind;
    this.#checksum = fill(frame.subarray(headBytes), crc32c(frame, this.#checksum, kindAt, headBytes));
    const head = new DataView(frame.buffer);
    head.setUint32(0, length);
    head.setUint32(4, this.#checksum);
    return frame;
  }
}

/** Parses the frames in `input`, whose payloads are views of its chunks. It never ends. Throws AppError `state.bad-dump`. */
export function* readCopyFrames(input: ArrivingBytes, onFrame: (frame: Frame) => void): Steps {
  for (let checksum = 0; ;) {
    const length = decodeU32(yield* input.peek(headBytes));
    if (length > copyFrameBytesMax) throw badDump(`a frame has ${length} bytes`);
    const frame = yield* input.take(headBytes + length);
    checksum = crc32c(frame, checksum, kindAt);
    if (checksum !== decodeU32(frame, 4)) throw badDump("a checksum is wrong");
    onFrame({ kind: frame[kindAt] as number, payload: frame.subarray(headBytes) });
  }
}
