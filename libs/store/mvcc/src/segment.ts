// The segment format: consecutive revisions, as stored in one row of the event table and in a dump. A record holds a
// whole revision:
//
//   u32 length of the record │ u32 state hash │ u64 revision │ u32 number of events │ events │ varint term
//   │ varint length, cause │ varint number of resources, each: varint length, name, varint revision before
//
// and an event: u8 flags │ varint length, key-value │ with a previous one: varint length, previous key-value. Fixed
// numbers are little-endian, key-values are encoded mvccpb.KeyValue. Within a segment revisions are dense.
// A plain record of 4 GiB or more has only the low 32 bits of its length. It is alone in its part of a dump, which has all.
//
// A plain segment holds whole key-values. In a stored one, a key-value may be a reference, and a previous
// one may be a difference to the event's own (`flagDelta`). Dumps and the state hash always use the plain form.
import { AppError, assert, revision as toRevision, term as toTerm, text, readVarint } from "@keelson/base";
import { ByteReader, mvccpb } from "@keelson/wire";
import type { RevisionRecord, StoredEvent } from "./contract.ts";
import { applyDelta } from "./delta.ts";
import { keyOf, keySpan } from "./key-value-bytes.ts";

export const recordHeadBytes = 20;
export const flagDeleted = 1;
export const flagPrevious = 2;
export const flagDelta = 4;

const two32 = 0x1_0000_0000;

export interface Segment {
  /** Revision of the first record. */
  readonly first: number;
  readonly bytes: Uint8Array;
  /** Where each record begins. */
  readonly offsets: readonly number[];
}

/** An event as a record holds it. Its key-values may be references, which `StoredRevision.whole` resolves. */
export interface LoggedEvent {
  /** Its position among the events of its revision. */
  readonly sub: number;
  readonly deleted: boolean;
  readonly key: Uint8Array;
  readonly kv: Uint8Array;
  /** Undefined if the event created the key. */
  readonly previous: Uint8Array | undefined;
}

/** Goes through encoded events without allocating. Its fields are the offsets of the parts of the event that it is on. */
export class EventCursor {
  readonly #bytes: Uint8Array;
  /** Where the next event begins. */
  at: number;
  flags = 0;
  kvStart = 0;
  kvEnd = 0;
  /** 0 if the event created the key. */
  prevStart = 0;

  /** It begins before the event at `at`, by default the first of a record. */
  constructor(bytes: Uint8Array, at = recordHeadBytes) {
    this.#bytes = bytes;
    this.at = at;
  }

  /** Moves to the event that begins at `at`. */
  advance(at = this.at): this {
    const bytes = this.#bytes;
    this.flags = bytes[at] as number;
    readVarint(bytes, at + 1, varint);
    this.kvStart = varint.next;
    this.kvEnd = varint.next + varint.value;
    const hasPrevious = (this.flags & flagPrevious) !== 0;
    if (hasPrevious) readVarint(bytes, this.kvEnd, varint);
    this.prevStart = hasPrevious ? varint.next : 0;
    this.at = varint.next + varint.value;
    return this;
  }

  get deleted(): boolean {
    return (this.flags & flagDeleted) !== 0;
  }

  get kv(): Uint8Array {
    return this.#bytes.subarray(this.kvStart, this.kvEnd);
  }

  get previous(): Uint8Array | undefined {
    if (this.prevStart === 0) return undefined;
    const stored = this.#bytes.subarray(this.prevStart, this.at);
    return (this.flags & flagDelta) === 0 ? stored : applyDelta(this.kv, stored);
  }

  /** The event, which stays valid when the cursor moves. */
  event(sub: number): LoggedEvent {
    const { deleted, kv, previous } = this;
    return { sub, deleted, key: keyOf(kv), kv, previous };
  }

  isOn(key: Uint8Array): boolean {
    const { start, end } = keySpan(this.#bytes, this.kvStart);
    return end - start === key.length && this.compareKey(key) === 0;
  }

  /** Compares the event's key with the bytes of `key` from `from` to `to`. */
  compareKey(key: Uint8Array, from = 0, to = key.length): number {
    const bytes = this.#bytes;
    const { start, end } = keySpan(bytes, this.kvStart);
    const shared = Math.min(end - start, to - from);
    for (let i = 0; i < shared; i++) {
      const difference = (bytes[start + i] as number) - (key[from + i] as number);
      if (difference !== 0) return difference;
    }
    return end - start - (to - from);
  }
}

const varint = { value: 0, next: 0 };

/** Finds the records in a stored row or a received segment. Throws AppError `mvcc.bad-segment`. */
export function parseSegment(bytes: Uint8Array): Segment {
  const offsets: number[] = [];
  let at = 0;
  while (at + recordHeadBytes <= bytes.length) {
    offsets.push(at);
    const length = readU32(bytes, at);
    if (length < recordHeadBytes || at + length > bytes.length) break;
    at += length;
  }
  if (at !== bytes.length || offsets.length === 0) throw new AppError("mvcc.bad-segment", "a record is truncated");
  const first = revisionAt(bytes, 0);
  const dense = offsets.every((offset, i) => revisionAt(bytes, offset) === first + i);
  if (!dense) throw new AppError("mvcc.bad-segment", "its revisions are not consecutive");
  return { first, bytes, offsets };
}

/** How many records a run holds. Throws AppError `mvcc.bad-segment`. */
export function countRecords(run: Uint8Array): number {
  return parseSegment(run).offsets.length;
}

export function lastOf(segment: Segment): number {
  return segment.first + segment.offsets.length - 1;
}

/** The bytes of the record at `offset`. */
export function recordAt(bytes: Uint8Array, offset: number): Uint8Array {
  return bytes.subarray(offset, offset + readU32(bytes, offset));
}

/** The bytes of the records of revisions from `from` to `to`, both inclusive. */
export function recordsBetween({ bytes, first, offsets }: Segment, from: number, to: number): Uint8Array[] {
  return offsets.slice(Math.max(0, from - first), Math.max(0, to + 1 - first)).map((at) => recordAt(bytes, at));
}

export function stateHashAt(bytes: Uint8Array, record: number): number {
  return readU32(bytes, record + 4);
}

export function eventCountAt(bytes: Uint8Array, record: number): number {
  return readU32(bytes, record + 16);
}

/** The record at `offset`, decoded. `whole` resolves references. Without `readsPrevious`, no event has `prevKvBytes`. */
export function decodeRecord(
  bytes: Uint8Array,
  offset: number,
  whole: (stored: Uint8Array) => Uint8Array,
  { readsPrevious = true }: { readonly readsPrevious?: boolean } = {},
): RevisionRecord {
  const cursor = new EventCursor(bytes, offset + recordHeadBytes);
  const events: StoredEvent[] = [];
  for (let left = eventCountAt(bytes, offset); left > 0; left--) {
    const { deleted, kv } = cursor.advance();
    events.push(decodeEvent({ deleted, kv, previous: readsPrevious ? cursor.previous : undefined }, whole));
  }
  const trailer = new ByteReader(bytes, cursor.at, offset + readU32(bytes, offset));
  const { term, cause, previous } = decodeTrailer(trailer);
  assert(trailer.done, "a record has its declared length", { offset });
  const stateHash = stateHashAt(bytes, offset);
  return { revision: toRevision(revisionAt(bytes, offset)), term, cause, previous, stateHash, events };
}

/** The part of a record that follows its events. */
export function decodeTrailer(trailer: ByteReader): Pick<RevisionRecord, "term" | "cause" | "previous"> {
  const term = toTerm(trailer.int64());
  const cause = trailer.bytes();
  const previous = new Map<string, number>();
  for (let left = trailer.uint32(); left > 0; left--) previous.set(text(trailer.bytes()), trailer.int64());
  return { term, cause, previous };
}

export function decodeEvent(
  { deleted, kv: stored, previous }: Pick<LoggedEvent, "deleted" | "kv" | "previous">,
  whole: (stored: Uint8Array) => Uint8Array,
): StoredEvent {
  const kvBytes = whole(stored);
  const kv = mvccpb.KeyValue.decode(kvBytes);
  return { type: deleted ? "delete" : "put", key: kv.key, kv, kvBytes, prevKvBytes: previous && whole(previous) };
}

export function revisionAt(bytes: Uint8Array, record: number): number {
  return readU32(bytes, record + 8) + readU32(bytes, record + 12) * two32;
}

export function writeU32(bytes: Uint8Array, at: number, value: number): void {
  bytes[at] = value;
  bytes[at + 1] = value >>> 8;
  bytes[at + 2] = value >>> 16;
  bytes[at + 3] = value >>> 24;
}

export function readU32(bytes: Uint8Array, at: number): number {
  return (
    ((bytes[at] as number) |
      ((bytes[at + 1] as number) << 8) |
      ((bytes[at + 2] as number) << 16) |
      ((bytes[at + 3] as number) << 24)) >>>
    0
  );
}
