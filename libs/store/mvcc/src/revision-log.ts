// All revisions in order, grouped into segments. The newest segments are in memory. A segment is stored when the storage
// commits (`settle`), and the table `events` then has a row under its first revision. It stays in memory for a while,
// because most readers want recent revisions.
import { assert, firstPassing, keyAfter, must } from "@keelson/base";
import type { OrderedTable } from "@keelson/ports";
import type { RevisionRecord } from "./contract.ts";
import { cachedSegmentBytesMax, indexMarksPerStep } from "./limits.ts";
import type { LoggedRecords } from "./log/logged-records.ts";
import type { LoggedValues } from "./log/logged-values.ts";
import { RecordIndex } from "./reader/record-index.ts";
import { decodeU64, encodeU64 } from "./row-keys.ts";
import { decodeRecord, eventCountAt, lastOf, parseSegment, recordAt, revisionAt, type Segment } from "./segment.ts";
import { type RecordEnd, OpenSegment } from "./open-segment.ts";
import { SegmentCache } from "./segment-cache.ts";
import type { StepSize } from "./steps.ts";
import type { StoreParts } from "./store-parts.ts";
import { type KeyChange, SegmentSearch } from "./reader/segment-search.ts";
import { type RevisionSource, StoredRevision, wholeBytesOf } from "./reader/stored-revision.ts";

export class RevisionLog implements RevisionSource {
  readonly stepSize: StepSize;
  readonly #index: OrderedTable;
  readonly #records: LoggedRecords;
  /** Where references lead. */
  readonly values: LoggedValues;
  /** The newest segment. A transaction adds its events to it, between `begin` and `commit`. */
  readonly writer: OpenSegment;
  /** Closed segments in memory, oldest first. Those from index `#settled` on are not stored yet. */
  #cached: Segment[] = [];
  #settled = 0;
  #cachedBytes = 0;
  #unsettledBytes = 0;
  /** Some of the older segments. */
  readonly #older: SegmentCache;
  /** The last result of `segmentStart`. */
  #start: { readonly revision: number; readonly first: number } | undefined;
  /** The indexes of records, by where their bytes are. They go with the bytes. */
  readonly #indexes = new WeakMap<ArrayBufferLike, Map<number, RecordIndex>>();
  /** The revision of the last record that is not open. */
  lastFinished = 0;

  constructor({ tables, records, values }: Pick<StoreParts, "tables" | "records" | "values">, stepSize: StepSize) {
    this.stepSize = stepSize;
    this.#index = tables.events;
    this.#records = records;
    this.#older = new SegmentCache(stepSize.rows);
    this.values = values;
    this.writer = new OpenSegment(values);
  }

  /** The whole key-value for a stored one. */
  readonly whole = (stored: Uint8Array): Uint8Array => this.values.whole(stored);

  /** Writes the whole key-value for a stored one to `out[at]`. */
  readonly writeWhole = (stored: Uint8Array, out: Uint8Array, at: number): void =>
    this.values.writeWhole(stored, out, at);

  /** Bytes that are not stored yet. */
  get unsettledBytes(): number {
    return this.#unsettledBytes + this.writer.length;
  }

  begin(revision: number, hash: number): void {
    if (this.writer.full || revision !== this.writer.next) this.closeSegment();
    this.writer.begin(revision, hash);
  }

  commit(end: RecordEnd): number {
    const hash = this.writer.commit(end);
    this.lastFinished = this.writer.next - 1;
    return hash;
  }

  /** Stores every segment that has no row yet. Call it inside a write. */
  settle(): void {
    this.closeSegment();
    for (; this.#settled < this.#cached.length; this.#settled++) {
      const segment = must(this.#cached[this.#settled], "the index is in range");
      this.#records.putSegment(segment.first, segment.bytes);
    }
    this.#unsettledBytes = 0;
    while (this.#cachedBytes > cachedSegmentBytesMax) {
      const evicted = must(this.#cached.shift(), "the cached bytes belong to a segment");
      this.#cachedBytes -= evicted.bytes.length;
      this.#settled--;
      this.#older.add(evicted);
    }
  }

  /** Call it before each commit of the storage. */
  ageCache(): void {
    this.#older.committed();
  }

  /** Makes the next record begin a segment. It does nothing if the open segment has no finished record. */
  closeSegment(): void {
    if (this.writer.length === 0) return;
    const segment = this.writer.close();
    this.#cached.push(segment);
    this.#cachedBytes += segment.bytes.length;
    this.#unsettledBytes += segment.bytes.length;
  }

  /** Stores a segment received from another member. Segments must arrive in order. */
  load(segment: Segment): void {
    this.#records.putSegment(segment.first, segment.bytes);
  }

  /** Removes a stored segment. */
  remove(segment: Segment): void {
    const { first } = segment;
    this.#records.deleteSegment(first);
    this.#older.forget(first);
    while (this.#settled > 0 && must(this.#cached[0], "settled segments are cached").first <= first) {
      this.#cachedBytes -= must(this.#cached.shift(), "the cache is not empty").bytes.length;
      this.#settled--;
    }
  }

  /** The segment with `revision`, or the first one after it. Revisions of an open record count. */
  segmentFrom(revision: number): Segment | undefined {
    const oldest = this.#cached[0]?.first ?? this.writer.first ?? Number.POSITIVE_INFINITY;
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

  /** Decodes up to `limit` finished revisions from `from` on, within `bytesMax`. The first is decoded whatever its size. */
  records(from: number, limit: number, bytesMax = Infinity): RevisionRecord[] {
    const open = this.writer.openRecord;
    const end = open === undefined ? Infinity : revisionAt(open, 0);
    const records: RevisionRecord[] = [];
    let left = bytesMax;
    for (let stored = this.openFrom(from); stored !== undefined; stored = this.openFrom(stored.revision + 1)) {
      if (stored.revision >= end || records.length >= limit) break;
      const keyValueBytes = stored.events().reduce((sum, event) => sum + wholeBytesOf(event), 0);
      left -= Math.max(stored.record.length, keyValueBytes);
      if (left < 0 && records.length > 0) break;
      records.push(decodeRecord(stored.record, 0, this.whole));
    }
    return records;
  }

  /** The first event on `key` after `revision` in the segment that has the revision `within`, as stored. */
  firstChange(within: number, key: Uint8Array, revision: number): KeyChange | undefined {
    const { bytes, first, offsets } = must(this.segmentFrom(within), "a readable change has a segment");
    return new SegmentSearch(bytes, this).firstChange(offsets.slice(Math.max(0, revision + 1 - first)), key);
  }

  #cachedFrom(revision: number): Segment | undefined {
    const open = this.writer.first;
    if (open !== undefined && revision >= open) {
      const segment = this.writer.open;
      return revision <= lastOf(segment) ? segment : undefined;
    }
    const cached = this.#cached;
    const at = firstPassing(0, cached.length, (i) => lastOf(cached[i] as Segment) >= revision);
    return cached[at] ?? (open === undefined ? undefined : this.writer.open);
  }

  #storedFrom(revision: number): Segment | undefined {
    const known = this.#older.find(revision);
    if (known !== undefined) return known;
    const one = { limit: 1, keysOnly: true };
    const [before] = this.#index.range(encodeU64(0), keyAfter(encodeU64(revision)), { ...one, reverse: true });
    const segment = before && this.#read(decodeU64(before.key));
    if (segment !== undefined && lastOf(segment) >= revision) return segment;
    const [after] = this.#index.range(encodeU64(revision), undefined, one);
    return after && this.#read(decodeU64(after.key));
  }

  #read(first: number): Segment {
    const segment = this.#older.find(first) ?? parseSegment(this.#records.segment(first));
    assert(segment.first === first, "a segment is keyed by its first revision", { first });
    this.#older.add(segment);
    return segment;
  }
}
