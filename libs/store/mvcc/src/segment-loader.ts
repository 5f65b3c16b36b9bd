// Stores consecutive revisions received from another member, with the index and tombstone rows derived from them. Their
// plain records may arrive in any pieces, and each event is converted at once: a record can have gigabytes of previous
// values, which are then never in memory together.
import { AppError, concatBytes, readVarint } from "@keelson/base";
import { GrowingBytes } from "./growing-bytes.ts";
import { keyOf, versionOf } from "./key-value-bytes.ts";
import { appendEvent } from "./rewrite-segment.ts";
import {
  eventCountAt,
  flagDeleted,
  newCursor,
  parseSegment,
  previousAt,
  readU32,
  recordHeadBytes,
  revisionAt,
  seekEvent,
  writeU32,
} from "./segment.ts";
import type { StoreParts } from "./store-parts.ts";

/** The record that is arriving. */
interface Arriving {
  readonly revision: number;
  /** Where its stored form begins in the segment. */
  readonly start: number;
  eventsLeft: number;
  bytesLeft: number;
}

/** The most that an event's flags and one length take. */
const lengthFieldBytesMax = 11;

/** Its methods run inside a write, and throw AppError `mvcc.bad-segment`. */
export class SegmentLoader {
  readonly #parts: StoreParts;
  readonly #segment = new GrowingBytes();
  #first: number | undefined;
  #record: Arriving | undefined;
  /** The start of a head, an event or a trailer whose end has not arrived. */
  #incomplete: Uint8Array[] = [];
  /** How many more bytes that event needs at least. Its pieces are joined only then, because it can be large. */
  #missingBytes = 0;
  /** What the 32 bits of a record's length lack (segment.ts). */
  readonly #overflowBytes: number;

  constructor(parts: StoreParts, runBytes = 0) {
    this.#overflowBytes = runBytes - (runBytes % 2 ** 32);
    this.#parts = parts;
  }

  push(piece: Uint8Array): void {
    // The tables keep views of the values, so the piece is copied in any case.
    this.#missingBytes -= piece.length;
    if (this.#missingBytes > 0) {
      this.#incomplete.push(new Uint8Array(piece));
      return;
    }
    let rest = concatBytes([...this.#incomplete, piece]);
    for (let taken = this.#take(rest); taken !== undefined; taken = this.#take(rest)) rest = rest.subarray(taken);
    this.#incomplete = rest.length === 0 ? [] : [rest];
  }

  /** Stores the segment, and returns the number of its revisions. */
  finish(): number {
    if (this.#record !== undefined || this.#incomplete.length > 0) throw truncated();
    const segment = parseSegment(this.#segment.view());
    this.#parts.log.load(segment);
    return segment.offsets.length;
  }

  /** Takes the next head, event or trailer, and returns its length; undefined if it has not arrived whole. */
  #take(bytes: Uint8Array): number | undefined {
    const record = this.#record;
    if (record === undefined) return this.#takeHead(bytes);
    return record.eventsLeft > 0 ? this.#takeEvent(record, bytes) : this.#takeTrailer(record, bytes);
  }

  #takeHead(bytes: Uint8Array): number | undefined {
    if (bytes.length < recordHeadBytes) return undefined;
    const revision = revisionAt(bytes, 0);
    const bytesLeft = this.#overflowBytes + readU32(bytes, 0) - recordHeadBytes;
    if (bytesLeft < 0) throw truncated();
    this.#first ??= revision;
    this.#record = { revision, start: this.#segment.length, eventsLeft: eventCountAt(bytes, 0), bytesLeft };
    this.#segment.append(bytes.subarray(0, recordHeadBytes));
    return recordHeadBytes;
  }

  #takeEvent(record: Arriving, bytes: Uint8Array): number | undefined {
    const hasArrived = (length: number): boolean => {
      this.#missingBytes = Math.min(length, record.bytesLeft) - bytes.length;
      return this.#missingBytes <= 0;
    };
    if (!hasArrived(lengthFieldBytesMax)) return undefined;
    const kvLength = { value: 0, next: 0 };
    readVarint(bytes, 1, kvLength);
    if (!hasArrived(kvLength.next + kvLength.value + lengthFieldBytesMax)) return undefined;
    const cursor = newCursor();
    seekEvent(bytes, 0, cursor);
    if (!(cursor.at <= record.bytesLeft)) throw truncated();
    if (!hasArrived(cursor.at)) return undefined;
    const deleted = (cursor.flags & flagDeleted) !== 0;
    this.#store(record, {
      deleted,
      kv: bytes.subarray(cursor.kvStart, cursor.kvEnd),
      previous: previousAt(bytes, cursor),
    });
    record.eventsLeft--;
    record.bytesLeft -= cursor.at;
    return cursor.at;
  }

  #store({ revision, start }: Arriving, event: Parameters<typeof appendEvent>[1]): void {
    const { log, history } = this.#parts;
    const { values } = log;
    const { deleted } = event;
    let previous = event.previous && values.load(event.previous, "previous");
    const kv = values.load(event.kv, "put");
    if (deleted) previous &&= values.keptByDeletion(previous, this.#segment.length - start);
    appendEvent(this.#segment, { deleted, kv, previous }, { values });
    const key = keyOf(kv);
    const first = this.#first ?? revision;
    if (deleted) return history.addDeletion(key, { revision, first });
    history.add(key, versionOf(kv), first);
    if (previous === undefined) history.addCreation(key);
  }

  #takeTrailer({ start, bytesLeft }: Arriving, bytes: Uint8Array): number | undefined {
    if (bytes.length < bytesLeft) return undefined;
    this.#segment.append(bytes.subarray(0, bytesLeft));
    writeU32(this.#segment.view(), start, this.#segment.length - start);
    this.#record = undefined;
    return bytesLeft;
  }
}

function truncated(): AppError {
  return new AppError("mvcc.bad-segment", "a record is truncated");
}
