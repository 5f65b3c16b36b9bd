// One revision, read in parts. A single delete can have millions of events, and gigabytes of previous values. Decoding
// it whole would stop the member for seconds, so this decodes only what is asked for.
import { compareBytes, emptyBytes } from "@keelson/base";
import { ByteReader, mvccpb } from "@keelson/wire";
import TinyQueue from "tinyqueue";
import type { KeyBounds, RevisionRecord, StoredEvent } from "../contract.ts";
import { keyOf, leaseOf, valueSpan, versionOf, wholeLengthOf, withoutValue } from "../key-value-bytes.ts";
import { decodedEventBytes, largeRevisionSteps, replacedSampleEvents } from "../limits.ts";
import type { RecordIndex, Run } from "./record-index.ts";
import {
  decodeEvent,
  decodeRecord,
  decodeTrailer,
  eventCountAt,
  EventCursor,
  type LoggedEvent,
  recordHeadBytes,
  revisionAt,
  stateHashAt,
} from "../segment.ts";
import type { StepSize } from "../steps.ts";

export type EventPage = {
  /** The number of events to skip. */
  readonly first: number;
  /** The page ends with the event that reaches this size in memory. */
  readonly bytesMax: number;
  /** Takes the place of every previous value, which is then not read. */
  readonly previousValue?: Uint8Array | undefined;
};

/** The version of a deletion is 0. */
export type KeyVersion = { readonly key: Uint8Array; readonly version: number };

/** What a revision needs from its log. */
export interface RevisionSource {
  readonly stepSize: StepSize;
  readonly whole: (stored: Uint8Array) => Uint8Array;
  indexOf(record: Uint8Array): RecordIndex;
}

/** Its values can be read until the next write to the store, or for as long as the revision is held. */
export class StoredRevision {
  /** The bytes of the record (segment.ts). */
  readonly record: Uint8Array;
  readonly #source: RevisionSource;
  #index: RecordIndex | undefined;

  constructor(record: Uint8Array, source: RevisionSource) {
    this.record = record;
    this.#source = source;
  }

  get revision(): number {
    return revisionAt(this.record, 0);
  }

  get stateHash(): number {
    return stateHashAt(this.record, 0);
  }

  get eventCount(): number {
    return eventCountAt(this.record, 0);
  }

  /** Whether decoding it whole would take more than a step. Only the modules of this folder may ask. */
  get isLarge(): boolean {
    const { rows, bytes } = this.#source.stepSize;
    return this.eventCount > rows || (this.eventCount > 1 && this.exceeds(largeRevisionSteps * bytes));
  }

  /** The decoded revision if it is a single page, as nearly all are. Otherwise it must be read page by page. */
  readSinglePage(options: { readonly readsPrevious: boolean }): RevisionRecord | undefined {
    return this.isLarge ? undefined : decodeRecord(this.record, 0, this.#source.whole, options);
  }

  /** The bytes behind the events, which `readTrailer` decodes. */
  get trailer(): Uint8Array {
    if (this.eventCount > this.#source.stepSize.rows) return this.record.subarray(this.#indexed().eventsEnd);
    const cursor = new EventCursor(this.record);
    for (let left = this.eventCount; left > 0; left--) cursor.advance();
    return this.record.subarray(cursor.at);
  }

  get cause(): Uint8Array {
    const trailer = new ByteReader(this.trailer);
    trailer.int64(); // the term
    return trailer.bytes();
  }

  readTrailer(): Pick<RevisionRecord, "term" | "cause" | "previous"> {
    return decodeTrailer(new ByteReader(this.trailer));
  }

  /** The whole key-value for one of an event's. */
  whole(stored: Uint8Array): Uint8Array {
    return this.#source.whole(stored);
  }

  /** Whether its decoded events would take more memory. The time that this takes is bounded by `bytesMax`. */
  exceeds(bytesMax: number): boolean {
    let size = this.eventCount * decodedEventBytes;
    const cursor = new EventCursor(this.record);
    for (let left = this.eventCount; left > 0 && size <= bytesMax; left--) size += wholeBytesOf(cursor.advance());
    return size > bytesMax;
  }

  /** The bytes of the previous values. With very many events it is estimated from a sample. */
  measureReplaced(): number {
    const stride = Math.ceil(this.eventCount / replacedSampleEvents);
    let bytes = 0;
    for (let sub = 0; sub < this.eventCount; sub += stride) {
      const [event] = this.events(sub);
      const span = event?.previous && valueSpan(event.previous);
      if (span?.isReference === true) bytes += stride * span.length;
    }
    return bytes;
  }

  /** The events in order, from the position `first` on. */
  events(first = 0): Generator<LoggedEvent, void> {
    const { sub, at } = first === 0 ? { sub: 0, at: recordHeadBytes } : this.#indexed().placeBefore(first);
    return this.#read({ sub, at, end: this.eventCount }, first);
  }

  /** The events on the keys of a range, in order. It takes time in proportion to their number. */
  *eventsIn({ from, to }: KeyBounds): Generator<LoggedEvent, void> {
    for (const run of this.#indexed().runsFrom(this.record, from)) {
      for (const event of this.#read(run, this.#skipBelow(run, from))) {
        if (to !== undefined && compareBytes(event.key, to) >= 0) break;
        yield event;
      }
    }
  }

  /** The first event on a key. A transaction can put a key and then delete it. */
  firstEventOn(key: Uint8Array): LoggedEvent | undefined {
    const place = this.#indexed().find(this.record, key);
    return place && new EventCursor(this.record).advance(place.at).event(place.sub);
  }

  /** The first and the last key of each sorted run. The lowest and the highest key are among them. */
  outerKeys(): Uint8Array[] {
    return this.#indexed()
      .runsFrom(this.record, emptyBytes)
      .flatMap(({ sub, end }) => [sub, end - 1].flatMap((position) => this.events(position).next().value?.key ?? []));
  }

  /** The events ordered by key, and those of one key by position. */
  *eventsByKey(): Generator<LoggedEvent, void> {
    type Head = { readonly event: LoggedEvent; readonly rest: Iterator<LoggedEvent, void> };
    const heads = new TinyQueue<Head>(
      [],
      (a, b) => compareBytes(a.event.key, b.event.key) || a.event.sub - b.event.sub,
    );
    const advance = (rest: Head["rest"]): void => {
      const next = rest.next();
      if (next.done !== true) heads.push({ event: next.value, rest });
    };
    for (const run of this.#indexed().runsFrom(this.record, emptyBytes)) advance(this.#read(run, run.sub));
    for (let head = heads.pop(); head !== undefined; head = heads.pop()) {
      yield head.event;
      advance(head.rest);
    }
  }

  /** Reads an event's values. `previousValue` takes the place of the previous one. */
  decode(event: LoggedEvent, previousValue?: Uint8Array): StoredEvent {
    const isReplaced = event.previous !== undefined && previousValue !== undefined;
    const read = isReplaced ? { ...event, previous: withValue(event.previous, previousValue) } : event;
    return decodeEvent(read, this.#source.whole);
  }

  /** At least one event, unless `first` is past the last. */
  readEvents({ first, bytesMax, previousValue }: EventPage): readonly StoredEvent[] {
    const events: StoredEvent[] = [];
    let size = 0;
    for (const logged of this.events(first)) {
      const event = this.decode(logged, previousValue);
      events.push(event);
      size += decodedEventBytes + event.kvBytes.length + (event.prevKvBytes?.length ?? 0);
      if (size >= bytesMax) break;
    }
    return events;
  }

  #indexed(): RecordIndex {
    return (this.#index ??= this.#source.indexOf(this.record));
  }

  /** The position of the run's first event whose key is not below `key`. */
  #skipBelow({ sub: first, at, end }: Run, key: Uint8Array): number {
    const cursor = new EventCursor(this.record, at);
    for (let sub = first; sub < end; sub++) if (cursor.advance().compareKey(key) >= 0) return sub;
    return end;
  }

  /** The events of a stretch, without those before the position `first`. */
  *#read({ sub: start, at, end }: Run, first: number): Generator<LoggedEvent, void> {
    const cursor = new EventCursor(this.record, at);
    for (let sub = start; sub < end; sub++) {
      cursor.advance();
      if (sub >= first) yield cursor.event(sub);
    }
  }
}

export function eventOf({ type, kv, prevKvBytes }: StoredEvent): mvccpb.Event {
  return {
    type: mvccpb.EventType[type === "put" ? "PUT" : "DELETE"],
    kv,
    prevKv: prevKvBytes === undefined ? undefined : mvccpb.KeyValue.decode(prevKvBytes),
  };
}

/** Unlike `events`, it does not restore the previous key-values from their differences. */
export function* keysOf({ record, eventCount }: StoredRevision): Generator<KeyVersion, void> {
  const cursor = new EventCursor(record);
  for (let left = eventCount; left > 0; left--) {
    const { kv } = cursor.advance();
    yield { key: keyOf(kv), version: versionOf(kv) };
  }
}

/** The size of an event's key-values with their values. */
export function wholeBytesOf({ kv, previous }: Pick<LoggedEvent, "kv" | "previous">): number {
  return wholeLengthOf(kv) + (previous === undefined ? 0 : wholeLengthOf(previous));
}

function withValue(stored: Uint8Array, value: Uint8Array): Uint8Array {
  return mvccpb.KeyValue.encode({ ...mvccpb.KeyValue.decode(withoutValue(stored)), value, lease: leaseOf(stored) });
}
