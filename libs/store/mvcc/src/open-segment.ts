// Appends revisions to the open segment. Key-values are encoded in place, so a change allocates only a view. Written
// bytes are never overwritten, so views stay valid.
import { assert, crc32c, utf8, lengthOfVarint, putVarint } from "@keelson/base";
import { encodeKeyDelta } from "./delta.ts";
import { type KeyValueFields, keyValueLength, writeKeyValue } from "./key-value-bytes.ts";
import { loggedSegmentBytes, segmentSlabBytes } from "./limits.ts";
import type { LoggedValues } from "./log/logged-values.ts";
import { flagDeleted, flagDelta, flagPrevious, recordHeadBytes, type Segment, writeU32 } from "./segment.ts";

const two32 = 0x1_0000_0000;

/** A resource that a revision changes, and the previous revision that changed it. */
export interface PreviousHead {
  readonly resource: string;
  readonly revision: number;
}

export interface RecordEnd {
  readonly term: number;
  readonly cause: Uint8Array;
  readonly previous: readonly PreviousHead[];
}

export class OpenSegment {
  readonly #values: LoggedValues;
  #slab = new Uint8Array(0);
  #used = 0;
  /** Where the open segment begins in the slab. */
  #start = 0;
  #first = 0;
  #offsets: number[] = [];
  /** Where the open record begins in the slab; -1 without one. */
  #record = -1;
  #revision = 0;
  #events = 0;
  #hash = 0;
  readonly #names = new Map<string, Uint8Array>();

  constructor(values: LoggedValues) {
    this.#values = values;
  }

  /** First revision of the open segment, or of the one that the next record opens. */
  get first(): number | undefined {
    return this.#offsets.length > 0 || this.#record >= 0 ? this.#first : undefined;
  }

  /** The revision that would continue the open segment. */
  get next(): number {
    return this.#first + this.#offsets.length;
  }

  /** Bytes of finished records in the open segment. */
  get length(): number {
    return this.#offsets.length === 0 ? 0 : this.#used - this.#start;
  }

  /** True if another record like the last would not fit. */
  get full(): boolean {
    const lastRecordLength = this.length - (this.#offsets.at(-1) ?? 0);
    return this.length + lastRecordLength > loggedSegmentBytes;
  }

  /** The bytes of the open record so far, with its number of events; undefined without one. */
  get openRecord(): Uint8Array | undefined {
    if (this.#record < 0) return undefined;
    this.#writeHead();
    return this.#slab.subarray(this.#record, this.#used);
  }

  /** Starts a record. `hash` is the state hash of the previous one. */
  begin(revision: number, hash: number): void {
    assert(this.#record < 0, "records are not nested");
    assert(this.#offsets.length === 0 || revision === this.#first + this.#offsets.length, "revisions are dense", {
      revision,
    });
    if (this.#offsets.length === 0) {
      this.#start = this.#used;
      this.#first = revision;
    }
    this.#record = this.#used;
    this.#reserve(recordHeadBytes);
    this.#used += recordHeadBytes;
    this.#revision = revision;
    this.#events = 0;
    this.#hash = hash;
  }

  /** Adds an event; returns the key-value as it is stored. */
  event(deleted: boolean, kv: KeyValueFields, previous: Uint8Array | undefined): Uint8Array {
    const id = this.#values.put(kv);
    const wholeLength = keyValueLength(kv);
    const length = id === undefined ? wholeLength : wholeLength - kv.value.length + lengthOfVarint(id);
    const previousLength = previous === undefined ? 0 : previous.length + lengthOfVarint(previous.length);
    this.#reserve(1 + lengthOfVarint(Math.max(wholeLength, length)) + length + previousLength);
    const slab = this.#slab;
    const at = this.#used;
    slab[at] = (deleted ? flagDeleted : 0) | (previous === undefined ? 0 : flagPrevious);
    // The hash is that of the plain form, so it takes the whole length before the stored one overwrites it.
    const hash = crc32c(slab, this.#hash, at, putVarint(slab, at + 1, wholeLength));
    const start = putVarint(slab, at + 1, length);
    this.#used = writeKeyValue(slab, start, kv, id);
    assert(this.#used === start + length, "a key-value has its computed length");
    const stored = slab.subarray(start, this.#used);
    this.#hash = id === undefined ? crc32c(stored, hash) : this.#values.checksumOfPut(stored, kv.value, hash);
    if (previous !== undefined) {
      const delta = encodeKeyDelta(stored, previous);
      if (delta !== undefined) slab[at] |= flagDelta;
      const replaced = delta ?? previous;
      this.#used = putVarint(slab, this.#used, replaced.length);
      slab.set(replaced, this.#used);
      this.#used += replaced.length;
    }
    this.#events++;
    return stored;
  }

  /** Drops the open record, which has no events. */
  abandon(): void {
    assert(this.#events === 0, "a record with events is not dropped");
    this.#used = this.#record;
    this.#record = -1;
  }

  /** Ends the record; returns its state hash. */
  commit(end: RecordEnd): number {
    const { term, cause, previous } = end;
    let size = lengthOfVarint(term) + 5 + cause.length + 5;
    for (const { resource } of previous) size += 5 + 3 * resource.length + 9;
    this.#reserve(size);
    const slab = this.#slab;
    const trailer = this.#used;
    let at = putVarint(slab, trailer, term);
    at = putVarint(slab, at, cause.length);
    if (cause.length > 0) slab.set(cause, at);
    at = putVarint(slab, at + cause.length, previous.length);
    for (const { resource, revision } of previous) {
      const name = this.#nameOf(resource);
      at = putVarint(slab, at, name.length);
      slab.set(name, at);
      at = putVarint(slab, at + name.length, revision);
    }
    const record = this.#record;
    this.#used = at;
    this.#writeHead();
    const hash = crc32c(slab, crc32c(slab, this.#hash, trailer, at), record + 8, record + recordHeadBytes);
    writeU32(slab, record + 4, hash);
    this.#offsets.push(record - this.#start);
    this.#record = -1;
    return hash;
  }

  /** The open segment, including an unfinished record, for readers inside a transaction or during its pauses. */
  get open(): Segment {
    const offsets = this.#record < 0 ? this.#offsets : [...this.#offsets, this.#record - this.#start];
    if (this.#record >= 0) this.#writeHead();
    return { first: this.#first, bytes: this.#slab.subarray(this.#start, this.#used), offsets };
  }

  /** Closes the segment and returns it. */
  close(): Segment {
    assert(this.#record < 0 && this.#offsets.length > 0, "a segment ends between two records");
    const segment = this.open;
    this.#offsets = [];
    // A slab that has grown for a large revision must not be kept alive by the segments after it.
    if (this.#slab.length > segmentSlabBytes) {
      this.#slab = new Uint8Array(0);
      this.#used = 0;
    }
    this.#start = this.#used;
    return segment;
  }

  /** Fills in the open record's head, except for the state hash. */
  #writeHead(): void {
    const slab = this.#slab;
    const record = this.#record;
    writeU32(slab, record, this.#used - record);
    writeU32(slab, record + 8, this.#revision % two32);
    writeU32(slab, record + 12, Math.floor(this.#revision / two32));
    writeU32(slab, record + 16, this.#events);
  }

  /** Caches encoded resource names, which are few and repeat. */
  #nameOf(resource: string): Uint8Array {
    let name = this.#names.get(resource);
    if (name === undefined) this.#names.set(resource, (name = utf8(resource)));
    return name;
  }

  /** Reserves space. A segment that outgrows its slab is copied to a larger one. */
  #reserve(bytes: number): void {
    if (this.#used + bytes <= this.#slab.length) return;
    const kept = this.#used - this.#start;
    const slab = new Uint8Array(Math.max(segmentSlabBytes, 2 * (kept + bytes)));
    slab.set(this.#slab.subarray(this.#start, this.#used));
    if (this.#record >= 0) this.#record -= this.#start;
    this.#used = kept;
    this.#start = 0;
    this.#slab = slab;
  }
}
