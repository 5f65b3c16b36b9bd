// Searches the revisions of one segment. A record of a few events is scanned in place, which is many times faster than
// opening it. A longer one is searched by its index.
import type { KeyBounds } from "../contract.ts";
import { eventCountAt, EventCursor, recordAt, recordHeadBytes } from "../segment.ts";
import { type RevisionSource, StoredRevision } from "./stored-revision.ts";

/** Keys created minus keys deleted, and how many events were passed over to find them. */
export interface Growth {
  readonly keys: number;
  readonly events: number;
}

/** The key-value that an event has replaced, as stored. It is undefined if the event created the key. */
export type KeyChange = { readonly previous: Uint8Array | undefined };

/** An event that is read through the record's index takes about as long as this many that are passed over. */
const indexedEventCost = 5;

/** Its methods take the offsets of the segment's records to search, in ascending order. */
export class SegmentSearch {
  readonly #bytes: Uint8Array;
  readonly #source: RevisionSource;

  constructor(bytes: Uint8Array, source: RevisionSource) {
    this.#bytes = bytes;
    this.#source = source;
  }

  firstChange(offsets: readonly number[], key: Uint8Array): KeyChange | undefined {
    const cursor = new EventCursor(this.#bytes);
    for (const offset of offsets) {
      const events = eventCountAt(this.#bytes, offset);
      if (events > this.#source.stepSize.rows) {
        const event = this.#open(offset).firstEventOn(key);
        if (event !== undefined) return event;
        continue;
      }
      cursor.at = offset + recordHeadBytes;
      for (let left = events; left > 0; left--) if (cursor.advance().isOn(key)) return { previous: cursor.previous };
    }
    return undefined;
  }

  /** By how many keys these revisions have grown a range, in pieces between which the caller may pause. */
  *growth(offsets: readonly number[], bounds: KeyBounds): Generator<Growth, void> {
    const sum = { keys: 0, events: 0 };
    const cursor = new EventCursor(this.#bytes);
    for (const offset of offsets) {
      const events = eventCountAt(this.#bytes, offset);
      if (events > this.#source.stepSize.rows) {
        for (const { deleted, previous } of this.#open(offset).eventsIn(bounds))
          yield { keys: deleted ? -1 : Number(previous === undefined), events: indexedEventCost };
        continue;
      }
      cursor.at = offset + recordHeadBytes;
      sum.keys += growthOf(cursor, events, bounds);
      sum.events += events;
    }
    yield sum;
  }

  #open(offset: number): StoredRevision {
    return new StoredRevision(recordAt(this.#bytes, offset), this.#source);
  }
}

/** The keys that the cursor's next events have added to the range. */
export function growthOf(cursor: EventCursor, events: number, { from, to }: KeyBounds): number {
  let keys = 0;
  for (let left = events; left > 0; left--) {
    const change = cursor.advance().deleted ? -1 : Number(cursor.prevStart === 0);
    if (change === 0 || cursor.compareKey(from) < 0) continue;
    if (to === undefined || cursor.compareKey(to) < 0) keys += change;
  }
  return keys;
}
