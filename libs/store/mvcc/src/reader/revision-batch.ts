// Reads consecutive revisions twice, as the archive needs them: in order for their keys, and then ordered by key for their
// events. Between the two, the stored key-values are held packed and chained by key. Those have no
// values, so each value is read once. A revision of several pages is a batch by itself, and is sorted by its index.
import { byteString, must } from "@keelson/base";
import { mvccpb } from "@keelson/wire";
import { GrowingBytes } from "../growing-bytes.ts";
import { versionOf, wholeLengthOf } from "../key-value-bytes.ts";
import { batchHeldBytesMax, batchKeysMax, batchRevisionsMax } from "../limits.ts";
import type { LoggedEvent } from "../segment.ts";
import { eventOf, keysOf, type KeyVersion, type StoredRevision } from "./stored-revision.ts";

export interface RevisionBatch {
  /** At least one, in ascending order. */
  revisions(): Iterable<BatchRevision>;
  /** The events of those revisions, ordered by key, revision and position. Call it once the revisions are read. */
  eventsByKey(): Iterable<BatchEvent>;
}

export type BatchRevision = {
  readonly revision: number;
  readonly cause: Uint8Array;
  readonly keys: Iterable<KeyVersion> & { readonly length: number };
};

export type BatchEvent = {
  readonly event: mvccpb.Event;
  readonly revision: number;
  readonly sub: number;
  /** Whether its revision has no other event. */
  readonly isAlone: boolean;
};

export type BatchSource = {
  /** Undefined if the log lacks it. */
  readonly open: (revision: number) => StoredRevision | undefined;
  /** The batch ends with this revision at the latest, or with the one that brings its values to `bytesMax`. */
  readonly last: number;
  readonly bytesMax: number;
};

/** In place of an event's position: its revision has no other event; it is no event, but the version before a key's first. */
const alone = -1;
const replaced = -2;

/** Memory that is not used costs nothing, and growing leaves garbage. */
const expectedRevisionBytes = batchHeldBytesMax / batchRevisionsMax;

export function openBatch(first: StoredRevision, source: BatchSource): RevisionBatch {
  if (!first.isLarge) return new PackedBatch(first.revision, source);
  const { revision, cause, eventCount } = first;
  const isAlone = eventCount === 1;
  return {
    revisions: () => [{ revision, cause, keys: { length: eventCount, [Symbol.iterator]: () => keysOf(first) } }],
    eventsByKey: () =>
      first.eventsByKey().map((event) => ({ event: eventOf(first.decode(event)), revision, sub: event.sub, isAlone })),
  };
}

/** Revisions of a single page each. The batch ends before any other, a gap or a limit. */
class PackedBatch implements RevisionBatch {
  readonly #source: BatchSource;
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

  constructor(first: number, source: BatchSource) {
    this.#source = source;
    this.#next = first;
    this.#packed = new GrowingBytes((source.last - first + 1) * expectedRevisionBytes);
  }

  *revisions(): Generator<BatchRevision, void> {
    for (; this.#next <= this.#source.last && !this.#isFull; this.#next++) {
      const stored = this.#source.open(this.#next);
      if (stored === undefined || stored.isLarge) return;
      this.#resolver ??= stored;
      const keys: KeyVersion[] = [];
      for (const event of stored.events()) {
        keys.push({ key: event.key, version: versionOf(event.kv) });
        this.#addEvent(event, stored.eventCount === 1 ? alone : event.sub);
      }
      const { cause } = stored;
      this.#bytes += cause.length;
      yield { revision: this.#next, cause, keys };
    }
  }

  *eventsByKey(): Generator<BatchEvent, void> {
    for (const key of [...this.#lastByKey.keys()].sort()) {
      const chain: number[] = [];
      for (let at = this.#lastByKey.get(key) ?? -1; at >= 0; at = this.#earlier[at] as number) chain.push(at);
      let prevKv: mvccpb.KeyValue | undefined;
      for (const at of chain.reverse()) {
        const stored = this.#packed.view(this.#starts[at], this.#starts[at + 1]);
        const kv = mvccpb.KeyValue.decode(must(this.#resolver, "the revisions were read").whole(stored));
        const position = this.#positions[at] as number;
        const isDeletion = kv.version === 0;
        const event = { type: isDeletion ? mvccpb.EventType.DELETE : mvccpb.EventType.PUT, kv, prevKv };
        if (position !== replaced)
          yield { event, revision: kv.modRevision, sub: Math.max(position, 0), isAlone: position === alone };
        prevKv = isDeletion ? undefined : kv;
      }
    }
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
      this.#packed.length >= batchHeldBytesMax || this.#earlier.length >= batchRevisionsMax + batchKeysMax;
    return isMemoryFull || this.#lastByKey.size >= batchKeysMax || this.#bytes >= this.#source.bytesMax;
  }
}
