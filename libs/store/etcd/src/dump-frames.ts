// Splits a dump, which may arrive in arbitrary chunks, into its parts. A part is emitted only when the running checksum
// is correct. Only zeros may follow the end, because a backup file is padded.
import { AppError, concatBytes, crc32c, readVarint } from "@keelson/base";
import { storepb, WireError } from "@keelson/wire";
import { eventsTag, framePrefixBytes } from "./dump.ts";

/** Takes the revisions of a large part as they arrive. Their checksum is known to be right only at `finish`. */
export interface LargePartSink {
  /** Parts from this size on are passed to it. */
  readonly bytesMin: number;
  /** `totalBytes` is the length of all records of the part. */
  push(records: Uint8Array, totalBytes: number): void;
  finish(): void;
}

/** The most that a frame's prefix, and the tag and the length of its only field take. */
const frameHeadBytesMax = framePrefixBytes + 8;

export class DumpFrames {
  readonly #sink: LargePartSink | undefined;
  /** The large part that is arriving. */
  #passing: { bytesLeft: number; readonly totalBytes: number; readonly checksum: number } | undefined;
  /** The chunks of the incomplete part. They are joined only once, since it can be large. */
  #waiting: Uint8Array[] = [];
  #waitingBytes = 0;
  /** The bytes needed before parsing can continue. */
  #needed = framePrefixBytes;
  #checksum = 0;
  #ended = false;

  /** Without a sink, every part is collected whole. */
  constructor(sink?: LargePartSink) {
    this.#sink = sink;
  }

  /** True when the end was seen and nothing is left over. */
  get complete(): boolean {
    return this.#ended && this.#waitingBytes === 0;
  }

  /** Calls `onPart` for every part that is whole now. Throws AppError `state.bad-dump`. */
  push(chunk: Uint8Array, onPart: (part: storepb.DumpPart) => void): void {
    const isShort = this.#waitingBytes + chunk.length < this.#needed;
    if (!this.#ended && this.#passing === undefined && isShort) return this.#keep(new Uint8Array(chunk));
    let rest = this.#waiting.length === 0 ? chunk : concatBytes([...this.#waiting, chunk]);
    this.#waiting = [];
    this.#waitingBytes = 0;
    this.#needed = framePrefixBytes;
    for (rest = this.#pass(rest); !this.#ended && rest.length >= framePrefixBytes; rest = this.#pass(rest)) {
      const prefix = new DataView(rest.buffer, rest.byteOffset);
      const statedEnd = framePrefixBytes + prefix.getUint32(0);
      const hasRevisions = rest[framePrefixBytes] === eventsTag;
      const headBytes = hasRevisions ? frameHeadBytesMax : framePrefixBytes + 1;
      const end = hasRevisions ? endOfRevisions(rest, statedEnd) : statedEnd;
      const mayPass = hasRevisions && end >= Math.max(this.#sink?.bytesMin ?? Infinity, headBytes);
      const needed = mayPass || rest.length < headBytes ? headBytes : end;
      if (rest.length < needed) {
        this.#needed = needed;
        break;
      }
      if (mayPass) {
        rest = this.#beginPassing(rest, { end, checksum: prefix.getUint32(4) });
        continue;
      }
      const bytes = rest.subarray(framePrefixBytes, end);
      this.#checksum = crc32c(bytes, this.#checksum);
      if (this.#checksum !== prefix.getUint32(4)) throw badDump("a checksum is wrong");
      const part = decodePart(bytes);
      onPart(part);
      this.#ended = part.end !== undefined;
      rest = rest.subarray(end);
    }
    if (this.#ended && rest.some((byte) => byte !== 0)) throw badDump("data follows its end");
    if (!this.#ended && rest.length > 0) this.#keep(new Uint8Array(rest));
  }

  /** Reads the head of the part's field, and returns what follows it. */
  #beginPassing(frame: Uint8Array, { end, checksum }: { readonly end: number; readonly checksum: number }): Uint8Array {
    const length = { value: 0, next: 0 };
    readVarint(frame, framePrefixBytes + 1, length);
    if (length.next + length.value !== end) throw badDump("a part has more than its revisions");
    this.#checksum = crc32c(frame.subarray(framePrefixBytes, length.next), this.#checksum);
    this.#passing = { bytesLeft: length.value, totalBytes: length.value, checksum };
    return frame.subarray(length.next);
  }

  /** Passes on what belongs to a large part that is arriving, and returns the rest. */
  #pass(bytes: Uint8Array): Uint8Array {
    const passing = this.#passing;
    if (passing === undefined) return bytes;
    const records = bytes.subarray(0, passing.bytesLeft);
    this.#checksum = crc32c(records, this.#checksum);
    passing.bytesLeft -= records.length;
    if (passing.bytesLeft === 0 && this.#checksum !== passing.checksum) throw badDump("a checksum is wrong");
    this.#sink?.push(records, passing.totalBytes);
    if (passing.bytesLeft === 0) {
      this.#passing = undefined;
      this.#sink?.finish();
    }
    return bytes.subarray(records.length);
  }

  #keep(bytes: Uint8Array): void {
    this.#waiting.push(bytes);
    this.#waitingBytes += bytes.length;
  }
}

/** Where a frame with revisions ends. Its prefix cannot say 4 GiB or more, but the length of its only field can. */
function endOfRevisions(frame: Uint8Array, statedEnd: number): number {
  const length = { value: 0, next: 0 };
  readVarint(frame.subarray(0, frameHeadBytesMax), framePrefixBytes + 1, length);
  const end = length.next + length.value;
  return (end - statedEnd) % 2 ** 32 === 0 ? end : statedEnd;
}

function decodePart(bytes: Uint8Array): storepb.DumpPart {
  try {
    return storepb.DumpPart.decode(bytes);
  } catch (error) {
    if (error instanceof WireError) throw badDump(error.message);
    throw error;
  }
}

export function badDump(problem: string): AppError {
  return new AppError("state.bad-dump", `the dump cannot be loaded: ${problem}`);
}
