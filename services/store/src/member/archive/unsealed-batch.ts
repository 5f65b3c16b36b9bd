// The revisions of one new segment, read from the database as the segment's writer asks for them. Their stored key-values
// are held, packed and chained by key. In data format 4 those have no values, and each value is read once.
import { type LogRow, type PlacedEvent, type RevisionRange, type StreamedRevisions } from "@keelson/archive";
import { byteString, must } from "@keelson/base";
import { type LoggedEvent, type StoredRevision, versionOf, wholeLengthOf } from "@keelson/mvcc";
import { GrowingBytes } from "@keelson/mvcc/internal";
import { mvccpb } from "@keelson/wire";
import { eventOf, keysOf } from "../revision-reader.ts";
import { sealHeldBytesMax, sealKeysMax, sealRevisionsMax, stepRevisionsMax } from "./limits.ts";
import type { RevisionTimes } from "./revision-times.ts";

export interface BatchSource {
  /** Undefined if the log lacks it. */
  readonly open: (revision: number) => StoredRevision | undefined;
  readonly times: RevisionTimes;
  /** No revision gets an earlier time. */
  readonly earliestMs: number;
  /** The batch ends with the revision that brings its values to this size. */
  readonly bytesMax: number;
}

/** In place of an event's position: its revision has no other event; it is no event, but the version before a key's first. */
const alone = -1;
const replaced = -2;

/** Memory that is not used costs nothing, and growing leaves garbage. */
const expectedRevisionBytes = sealHeldBytesMax / sealRevisionsMax;

/** The revisions of the segment that begins with `first`, up to `last` at most. A large revision is alone in its segment. */
export function unsealedRevisions(first: StoredRevision, last: number, source: BatchSource): StreamedRevisions {
  const { revision, cause, eventCount } = first;
  if (!first.isLarge) return new UnsealedBatch({ after: revision - 1, last }, source);
  const keys = { length: eventCount, [Symbol.iterator]: () => keysOf(first) };
  return {
    rows: () => source.times.stamp([{ revision, cause, keys: [] }], source.earliestMs).map((row) => ({ ...row, keys })),
    eventsByKey: () =>
      first
        .eventsByKey()
        .map((event) => ({ event: eventOf(first.decode(event)), revision, sub: event.sub, isAlone: eventCount === 1 })),
  };
}

/** It has the first revision of its range, which must not be large, and ends before a large one, a gap or a limit. */
class UnsealedBatch implements StreamedRevisions {
  readonly #source: BatchSource;
  readonly #last: number;
  /** Key-value n lies from `starts[n]` to `starts[n + 1]`. Objects for them would outlive the young generation. */
  readonly #packed: GrowingBytes;
  readonly #starts = [0];
  readonly #positions: number[] = [];
  /** For each key-value, the one before it of the same key; -1 for the first. */
  readonly #earlier: number[] = [];
  readonly #lastByKey = new Map<string, number>();
  /** Any of the revisions resolves the references of all. */
  #resolver: StoredRevision | undefined;
  #next: number;
  #bytes = 0;

  constructor({ after, last }: RevisionRange, source: BatchSource) {
    this.#source = source;
    this.#next = after + 1;
    this.#last = last;
    this.#packed = new GrowingBytes((last - after) * expectedRevisionBytes);
  }

  *rows(): Generator<LogRow, void> {
    let { earliestMs } = this.#source;
    for (let step = this.#readStep(); step.length > 0; step = this.#readStep()) {
      for (const row of this.#source.times.stamp(step, earliestMs)) {
        earliestMs = row.timeMs;
        yield row;
      }
    }
  }

  *eventsByKey(): Generator<PlacedEvent, void> {
    for (const key of [...this.#lastByKey.keys()].sort()) {
      const chain: number[] = [];
      for (let at = this.#lastByKey.get(key) ?? -1; at >= 0; at = this.#earlier[at] as number) chain.push(at);
      let prevKv: mvccpb.KeyValue | undefined;
      for (const at of chain.reverse()) {
        const stored = this.#packed.view(this.#starts[at], this.#starts[at + 1]);
        const kv = mvccpb.KeyValue.decode(must(this.#resolver, "the rows were read").whole(stored));
        const position = this.#positions[at] as number;
        const isDeletion = kv.version === 0;
        const event = { type: isDeletion ? mvccpb.EventType.DELETE : mvccpb.EventType.PUT, kv, prevKv };
        if (position !== replaced)
          yield { event, revision: kv.modRevision, sub: Math.max(position, 0), isAlone: position === alone };
        prevKv = isDeletion ? undefined : kv;
      }
    }
  }

  #readStep(): Omit<LogRow, "timeMs">[] {
    const rows: Omit<LogRow, "timeMs">[] = [];
    for (; rows.length < stepRevisionsMax && this.#next <= this.#last && !this.#isFull; this.#next++) {
      const stored = this.#source.open(this.#next);
      if (stored === undefined || stored.isLarge) break;
      this.#resolver ??= stored;
      const keys: LogRow["keys"][number][] = [];
      for (const event of stored.events()) {
        keys.push({ key: event.key, version: versionOf(event.kv) });
        this.#addEvent(event, stored.eventCount === 1 ? alone : event.sub);
      }
      const { cause } = stored;
      this.#bytes += cause.length;
      rows.push({ revision: this.#next, cause, keys });
    }
    return rows;
  }

  #addEvent({ key, kv, previous }: LoggedEvent, position: number): void {
    const name = byteString(key);
    const earlier = this.#lastByKey.get(name) ?? (previous === undefined ? -1 : this.#hold(previous, replaced, -1));
    this.#lastByKey.set(name, this.#hold(kv, position, earlier));
  }

  /** Returns the key-value's number. */
  #hold(kv: Uint8Array, position: number, earlier: number): number {
    this.#bytes += wholeLengthOf(kv);
    this.#packed.append(kv);
    this.#starts.push(this.#packed.length);
    this.#positions.push(position);
    return this.#earlier.push(earlier) - 1;
  }

  get #isFull(): boolean {
    const isMemoryFull =
      this.#packed.length >= sealHeldBytesMax || this.#earlier.length >= sealRevisionsMax + sealKeysMax;
    return isMemoryFull || this.#lastByKey.size >= sealKeysMax || this.#bytes >= this.#source.bytesMax;
  }
}
