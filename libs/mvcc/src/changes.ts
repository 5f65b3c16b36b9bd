// The changes of past revisions one by one, for who writes them down in another form.
import type { EventLog } from "./event-log.ts";
import { eventCountAt, flagDeleted, lastOf, newPlace, placeEvent, recordHeadBytes, type Segment } from "./segment.ts";

export interface Change {
  readonly revision: number;
  /** Its place among the changes of that revision. */
  readonly sub: number;
  readonly deleted: boolean;
  /** The key was not there before. */
  readonly created: boolean;
  /** The encoded key-value; of a deletion only key and revision. A view. */
  readonly kv: Uint8Array;
}

/** The segments that hold the revisions from `from` to `to`; may be read on while others are written. */
export function* segmentsBetween(log: EventLog, from: number, to: number): Generator<Segment, void> {
  for (let next = from; next <= to;) {
    const segment = log.segmentFrom(next);
    if (segment === undefined || segment.first > to) return;
    next = lastOf(segment) + 1;
    yield segment;
  }
}

/** The changes of one segment in their order, of the revisions from `from` to `to`. */
export function* changesOf(
  { bytes, first, offsets }: Segment,
  from = 0,
  to = Number.POSITIVE_INFINITY,
): Generator<Change, void> {
  const place = newPlace();
  for (let i = Math.max(0, from - first); i < offsets.length && first + i <= to; i++) {
    const record = offsets[i] as number;
    const events = eventCountAt(bytes, record);
    place.at = record + recordHeadBytes;
    for (let sub = 0; sub < events; sub++) {
      placeEvent(bytes, place.at, place);
      const deleted = (place.flags & flagDeleted) !== 0;
      const created = place.prevEnd === 0;
      yield { revision: first + i, sub, deleted, created, kv: bytes.subarray(place.kvStart, place.kvEnd) };
    }
  }
}
