// Splits a dump, which may arrive in arbitrary chunks, into its parts. A part is emitted only when the running checksum
// is correct. Only zeros may follow the end, because a backup file is padded.
import { AppError, crc32c, readVarint } from "@keelson/base";
import { ArrivingBytes, decodeU32, type Steps } from "@keelson/mvcc";
import { storepb, WireError } from "@keelson/wire";
import { eventsTag, framePrefixBytes } from "./dump.ts";

/** Takes the revisions of a large part in pages, as they arrive. The checksum is checked before the last page. */
export interface RevisionSink {
  /** Frames from this size on are passed to the sink. Smaller ones are checked first, and go to `onPart`. */
  readonly bytesMin: number;
  /** `totalBytes` is the length of all records of the part. */
  push(records: Uint8Array, totalBytes: number): void;
  finish(): void;
}

/** The most that the tag and the length of a part's only field take. */
const fieldHeadBytesMax = 8;

type PartListener = (part: storepb.DumpPart) => void;

export class DumpFrames {
  /** True once the end was seen. */
  complete = false;
  readonly #sink: RevisionSink | undefined;
  readonly #input = new ArrivingBytes();
  readonly #reading = this.#readFrames();
  #onPart: PartListener | undefined;
  #checksum = 0;

  /** Without a sink, revisions come in whole parts like everything else. */
  constructor(sink?: RevisionSink) {
    this.#sink = sink;
  }

  /** Calls `onPart` for every part that is whole now. The chunk is not kept. Throws AppError `state.bad-dump`. */
  push(chunk: Uint8Array, onPart: PartListener): void {
    this.#onPart = onPart;
    this.#input.push(chunk);
    this.#reading.next();
    this.#input.release(chunk);
  }

  *#readFrames(): Steps {
    const input = this.#input;
    while (!this.complete) {
      const prefix = yield* input.take(framePrefixBytes);
      const checksum = decodeU32(prefix, 4);
      const { length, recordsAt } = yield* this.#measurePart(decodeU32(prefix));
      if (recordsAt !== undefined && this.#sink !== undefined && framePrefixBytes + length >= this.#sink.bytesMin) {
        this.#checksum = crc32c(yield* input.take(recordsAt), this.#checksum);
        yield* this.#passRecords(this.#sink, { totalBytes: length - recordsAt, checksum });
        continue;
      }
      const part = decodePart(this.#checked(yield* input.take(length), checksum));
      this.#onPart?.(part);
      this.complete = part.end !== undefined;
    }
    for (;;) {
      const padding = yield* input.take(Math.max(input.length, 1));
      if (padding.some((byte) => byte !== 0)) throw badDump("data follows its end");
    }
  }

  /**
   * The length of the next part, and where its records begin if it has only revisions. The prefix of such a part cannot
   * say 4 GiB or more, but the length of its field can.
   */
  *#measurePart(statedLength: number): Steps<{ readonly length: number; readonly recordsAt?: number }> {
    const [tag] = yield* this.#input.peek(1);
    if (tag !== eventsTag) return { length: statedLength };
    const field = { value: 0, next: 0 };
    readVarint((yield* this.#input.peek(fieldHeadBytesMax)).subarray(0, fieldHeadBytesMax), 1, field);
    const length = field.next + field.value;
    return length % 2 ** 32 === statedLength ? { length, recordsAt: field.next } : { length: statedLength };
  }

  *#passRecords(sink: RevisionSink, part: { readonly totalBytes: number; readonly checksum: number }): Steps {
    for (let left = part.totalBytes; left > 0;) {
      const page = yield* this.#input.take(Math.min(left, Math.max(this.#input.length, 1)));
      left -= page.length;
      sink.push(this.#checked(page, left === 0 ? part.checksum : undefined), part.totalBytes);
    }
    sink.finish();
  }

  /** Adds the bytes to the running checksum. At the end of a part, that must be the `expected` one. */
  #checked(bytes: Uint8Array, expected: number | undefined): Uint8Array {
    this.#checksum = crc32c(bytes, this.#checksum);
    if (expected !== undefined && this.#checksum !== expected) throw badDump("a checksum is wrong");
    return bytes;
  }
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
