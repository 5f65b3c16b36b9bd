// All revisions in order, grouped into segments. The newest segments are in memory. A segment is written as a row of
// the event table, keyed by its first revision, when the storage commits (`settle`). It then stays cached for a while,
// because most readers want recent revisions.
import { assert, keyAfter, must } from "@keelson/base";
import type { RevisionRecord } from "./contract.ts";
import type { KeyValueFields } from "./key-value-bytes.ts";
import { LargeSegments } from "./large-segments.ts";
import { cachedSegmentBytesMax, defaultStepSize, indexMarksPerStep } from "./limits.ts";
import type { Rows } from "./log/logged-rows.ts";
import { RecordIndex } from "./record-index.ts";
import { decodeU64, encodeU64 } from "./row-keys.ts";
import {
  decodeRecord,
  eventCountAt,
  isOf,
  lastOf,
  newCursor,
  parseSegment,
  previousAt,
  seekEvent,
  readU32,
  recordAt,
  recordHeadBytes,
  revisionAt,
  type Segment,
} from "./segment.ts";
import { type RecordEnd, SegmentWriter } from "./segment-writer.ts";
import type { StepSize } from "./steps.ts";
import { type RevisionSource, StoredRevision } from "./stored-revision.ts";
import { type ValueStore, whole, writeWhole } from "./value-store.ts";

export class EventLog implements RevisionSource {
  readonly stepSize: StepSize;
  readonly #table: Rows;
  /** Where references lead; undefined when segments are plain. */
  readonly values: ValueStore | undefined;
  readonly #writer: SegmentWriter;
  /** Closed segments in memory, oldest first. Those from index `#settled` on are not stored yet. */
  #cached: Segment[] = [];
  #settled = 0;
  #cachedBytes = 0;
  #unsettledBytes = 0;
  /** A cache of the row that was read last. */
  #read: Segment | undefined;
  /** The last result of `segmentStart`. */
  #start: { readonly revision: number; readonly first: number } | undefined;
  readonly #large = new LargeSegments();
  /** The indexes of records, by where their bytes are. They go with the bytes, and never describe a rewritten record. */
  readonly #indexes = new WeakMap<ArrayBufferLike, Map<number, RecordIndex>>();
  /** The revision of the last record that is not open. */
  lastFinished = 0;

  constructor(table: Rows, values?: ValueStore, stepSize = defaultStepSize) {
    this.stepSize = stepSize;
    this.#table = table;
    this.values = values;
    this.#writer = new SegmentWriter(values);
  }

  /** The whole key-value for a stored one. */
  readonly whole = (stored: Uint8Array): Uint8Array =>
    this.values === undefined ? stored : whole(this.values, stored);

  /** Writes the whole key-value for a stored one to `out[at]`. */
  readonly writeWhole = (stored: Uint8Array, out: Uint8Array, at: number): void =>
    this.values === undefined ? out.set(stored, at) : writeWhole(this.values, stored, out, at);

  /** Bytes that are not stored yet. */
  get unsettledBytes(): number {
    return this.#unsettledBytes + this.#writer.length;
  }

  /** The first revision of the open segment. Valid only while a record is open. */
  get openFirst(): number {
    return must(this.#writer.first, "a record is open");
  }

  /** The record of the transaction that is running or paused, as far as it has come. */
  get openRecord(): Uint8Array | undefined {
    return this.#writer.openRecord;
  }

  /** The length of `openRecord`. */
  get openRecordLength(): number {
    return this.#writer.openRecordLength;
  }

  begin(revision: number, hash: number): void {
    if (this.#writer.full || revision !== this.#writer.next) this.closeSegment();
    this.#writer.begin(revision, hash);
  }

  /** Adds an event to the open record; returns its key-value as it is stored. */
  event(deleted: boolean, kv: KeyValueFields, previous: Uint8Array | undefined): Uint8Array {
    return this.#writer.event(deleted, kv, previous);
  }

  commit(end: RecordEnd): number {
    const hash = this.#writer.commit(end);
    this.lastFinished = this.#writer.next - 1;
    return hash;
  }

  abandon(): void {
    this.#writer.abandon();
  }

  /** Stores every segment that has no row yet. Call it inside a write. */
  settle(): void {
    this.closeSegment();
    for (; this.#settled < this.#cached.length; this.#settled++) {
      const segment = must(this.#cached[this.#settled], "the index is in range");
      this.#table.put(encodeU64(segment.first), segment.bytes);
    }
    this.#unsettledBytes = 0;
    while (this.#cachedBytes > cachedSegmentBytesMax) {
      const evicted = must(this.#cached.shift(), "the cached bytes belong to a segment");
      this.#cachedBytes -= evicted.bytes.length;
      this.#settled--;
      if (this.#isLarge(evicted)) this.#large.add(evicted);
    }
  }

  /** Call it before each commit of the storage. */
  ageCache(): void {
    this.#large.committed();
  }

  /** Makes the next record begin a segment. It does nothing if the open segment has no finished record. */
  closeSegment(): void {
    if (this.#writer.length === 0) return;
    const segment = this.#writer.close();
    this.#cached.push(segment);
    this.#cachedBytes += segment.bytes.length;
    this.#unsettledBytes += segment.bytes.length;
  }

  /** Stores a segment received from another member. Segments must arrive in order. */
  load(segment: Segment): void {
    this.#table.put(encodeU64(segment.first), segment.bytes);
  }

  /** Replaces a stored segment with one of the same revisions. */
  replace(segment: Segment): void {
    this.#table.put(encodeU64(segment.first), segment.bytes);
    this.#cached = this.#cached.map((cached) => (cached.first === segment.first ? segment : cached));
    this.#cachedBytes = this.#cached.reduce((sum, { bytes }) => sum + bytes.length, 0);
    this.#forget(segment);
  }

  /** Removes a stored segment. */
  remove(segment: Segment): void {
    const { first } = segment;
    this.#table.delete(encodeU64(first));
    this.#forget(segment);
    while (this.#settled > 0 && must(this.#cached[0], "settled segments are cached").first <= first) {
      this.#cachedBytes -= must(this.#cached.shift(), "the cache is not empty").bytes.length;
      this.#settled--;
    }
  }

  #forget({ first }: Segment): void {
    this.#read = undefined;
    this.#large.forget(first);
  }

  /** The segment with `revision`, or the first one after it. Revisions of an open record count. */
  segmentFrom(revision: number): Segment | undefined {
    const oldest = this.#cached[0]?.first ?? this.#writer.first ?? Number.POSITIVE_INFINITY;
    if (revision >= oldest) return this.#cachedFrom(revision);
    return this.#storedFrom(revision) ?? (oldest === Number.POSITIVE_INFINITY ? undefined : this.#cachedFrom(oldest));
  }

  /**
   * The first revision of `segmentFrom(revision)`, or `revision` if there is none. A scan of the past asks this for each
   * changed key, and reading that row each time would evict the one with the keys' events.
   */
  segmentStart(revision: number): number {
    if (this.#start?.revision === revision) return this.#start.first;
    const first = this.segmentFrom(revision)?.first ?? revision;
    if (revision <= this.lastFinished) this.#start = { revision, first };
    return first;
  }

  record(revision: number): RevisionRecord | undefined {
    const segment = this.segmentFrom(revision);
    const offset = segment?.offsets[revision - segment.first];
    return segment === undefined || offset === undefined ? undefined : decodeRecord(segment.bytes, offset, this.whole);
  }

  /** The revision, or the first one after it. */
  openFrom(revision: number): StoredRevision | undefined {
    const segment = this.segmentFrom(revision);
    const offset = segment?.offsets[Math.max(0, revision - segment.first)];
    if (segment === undefined || offset === undefined) return undefined;
    return new StoredRevision(recordAt(segment.bytes, offset), this);
  }

  /** The index of a record. That of a small one is not cached. */
  indexOf(record: Uint8Array): RecordIndex {
    const { rows } = this.stepSize;
    const spacing = Math.ceil(rows / indexMarksPerStep);
    if (eventCountAt(record, 0) <= rows) return new RecordIndex(spacing).update(record);
    const inBuffer = this.#indexes.get(record.buffer) ?? new Map<number, RecordIndex>();
    const index = inBuffer.get(record.byteOffset) ?? new RecordIndex(spacing);
    this.#indexes.set(record.buffer, inBuffer.set(record.byteOffset, index));
    return index.update(record);
  }

  /**
   * Up to `limit` revisions from `from` on, in order, within `bytesMax`. The first is returned regardless of its size.
   * With `bytesMax`, a large revision is returned only as the first.
   */
  records(from: number, limit: number, bytesMax = Number.POSITIVE_INFINITY): RevisionRecord[] {
    const open = this.#writer.openRecord;
    const end = open === undefined ? Number.POSITIVE_INFINITY : revisionAt(open, 0);
    const records: RevisionRecord[] = [];
    let left = bytesMax;
    for (let next = from; records.length < limit;) {
      const segment = this.segmentFrom(next);
      if (segment === undefined) break;
      const { bytes, first, offsets } = segment;
      for (let i = Math.max(0, next - first); i < offsets.length && records.length < limit; i++) {
        const offset = must(offsets[i], "the index is in range");
        if (first + i >= end) return records;
        // A large delete is not decoded only to find that it does not fit.
        const mayBeLarge = records.length > 0 && left !== Infinity && eventCountAt(bytes, offset) > 1;
        const stored = mayBeLarge ? new StoredRevision(recordAt(bytes, offset), this) : undefined;
        if (stored !== undefined && (stored.isLarge || stored.exceeds(bytesMax))) return records;
        const record = decodeRecord(bytes, offset, this.whole);
        left -= Math.max(readU32(bytes, offset), keyValueBytesOf(record));
        if (left < 0 && records.length > 0) return records;
        records.push(record);
      }
      next = lastOf(segment) + 1;
    }
    return records;
  }

  /** The first event on `key` after `revision` in the segment that has the revision `within`, as stored. */
  firstChange(
    within: number,
    key: Uint8Array,
    revision: number,
  ): { readonly previous: Uint8Array | undefined } | undefined {
    const { bytes, first, offsets } = must(this.segmentFrom(within), "a readable change has a segment");
    const cursor = newCursor();
    for (let i = Math.max(0, revision + 1 - first); i < offsets.length; i++) {
      const record = must(offsets[i], "the index is in range");
      if (eventCountAt(bytes, record) > this.stepSize.rows) {
        const event = new StoredRevision(recordAt(bytes, record), this).firstEventOn(key);
        if (event !== undefined) return event;
        continue;
      }
      cursor.at = record + recordHeadBytes;
      for (let left = eventCountAt(bytes, record); left > 0; left--) {
        seekEvent(bytes, cursor.at, cursor);
        if (isOf(bytes, cursor, key)) return { previous: previousAt(bytes, cursor) };
      }
    }
    return undefined;
  }

  /** A record with more events than a step fills its segment, so only the last one can be such. */
  #isLarge({ bytes, offsets }: Segment): boolean {
    return eventCountAt(bytes, offsets.at(-1) ?? 0) > this.stepSize.rows;
  }

  #cachedFrom(revision: number): Segment | undefined {
    const open = this.#writer.first;
    if (open !== undefined && revision >= open) {
      const segment = this.#writer.open;
      return revision <= lastOf(segment) ? segment : undefined;
    }
    let low = 0;
    let high = this.#cached.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      if (lastOf(must(this.#cached[middle], "the index is in range")) < revision) low = middle + 1;
      else high = middle;
    }
    return this.#cached[low] ?? (open === undefined ? undefined : this.#writer.open);
  }

  #storedFrom(revision: number): Segment | undefined {
    const read = this.#read;
    if (read !== undefined && revision >= read.first && revision <= lastOf(read)) return read;
    const before = this.#large.find(revision) ?? this.#row(undefined, revision);
    if (before !== undefined && lastOf(before) >= revision) return before;
    return this.#row(revision, undefined);
  }

  /** The last row at or before `until`, or the first one from `from` on. */
  #row(from: number | undefined, until: number | undefined): Segment | undefined {
    // A range reads ahead, and the next row may be very large. So it finds only the key.
    const one = { limit: 1, keysOnly: true };
    const rows =
      from === undefined
        ? this.#table.range(encodeU64(0), keyAfter(encodeU64(until ?? 0)), { ...one, reverse: true })
        : this.#table.range(encodeU64(from), undefined, one);
    for (const { key } of rows) {
      const segment = this.#large.find(decodeU64(key)) ?? parseSegment(must(this.#table.get(key), "the row exists"));
      assert(segment.first === decodeU64(key), "a segment is keyed by its first revision", { first: segment.first });
      if (this.#isLarge(segment)) this.#large.add(segment);
      else this.#read = segment;
      return segment;
    }
    return undefined;
  }
}

function keyValueBytesOf({ events }: RevisionRecord): number {
  let bytes = 0;
  for (const { kvBytes, prevKvBytes } of events) bytes += kvBytes.length + (prevKvBytes?.length ?? 0);
  return bytes;
}
