// By how many keys a range has grown since a revision, read from the revision log in pieces. A count at that revision is
// the current count minus this growth.
import { storedSegmentsBetween } from "./changes.ts";
import type { KeyBounds } from "./contract.ts";
import type { RevisionLog } from "./revision-log.ts";
import { countedEventsPerRow } from "./limits.ts";
import { eventCountAt, EventCursor, recordAt, recordHeadBytes } from "./segment.ts";
import { StoredRevision } from "./stored-revision.ts";

/** A piece of the growth: keys created minus keys deleted, and how many events were passed over to find them. */
export interface Growth {
  readonly keys: number;
  readonly events: number;
}

/**
 * Covers the events that the tables have at the first `next`, including those of a paused transaction, and none that
 * are added while the caller pauses. `events` is infinite where the growth cannot be found in a step.
 */
export function* growthAfter(log: RevisionLog, revision: number, bounds: KeyBounds): Generator<Growth, void> {
  const { lastFinished } = log;
  const { openRecord } = log.writer;
  const { rows } = log.stepSize;
  // The open record comes first, because it changes at the first pause.
  if (openRecord !== undefined) {
    const events = eventCountAt(openRecord, 0);
    const isTooLong = events > rows * countedEventsPerRow;
    yield isTooLong
      ? { keys: 0, events: Number.POSITIVE_INFINITY }
      : { keys: growthOf(new EventCursor(openRecord), events, bounds), events };
  }
  for (const { bytes, first, offsets } of storedSegmentsBetween(log, revision + 1, lastFinished)) {
    const sum = { keys: 0, events: 0 };
    const cursor = new EventCursor(bytes);
    for (const offset of offsets.slice(Math.max(0, revision + 1 - first), lastFinished + 1 - first)) {
      const events = eventCountAt(bytes, offset);
      if (events > rows) {
        const large = new StoredRevision(recordAt(bytes, offset), log);
        for (const { deleted, previous } of large.eventsIn(bounds))
          yield { keys: deleted ? -1 : Number(previous === undefined), events: indexedEventCost };
        continue;
      }
      cursor.at = offset + recordHeadBytes;
      sum.keys += growthOf(cursor, events, bounds);
      sum.events += events;
    }
    yield sum;
  }
}

/** An event that is read through the record's index takes about as long as this many that are passed over. */
const indexedEventCost = 5;

/** The keys that the next events have added to the range. */
function growthOf(cursor: EventCursor, events: number, { from, to }: KeyBounds): number {
  let keys = 0;
  for (let left = events; left > 0; left--) {
    const change = cursor.advance().deleted ? -1 : Number(cursor.prevStart === 0);
    if (change === 0 || cursor.compareKey(from) < 0) continue;
    if (to === undefined || cursor.compareKey(to) < 0) keys += change;
  }
  return keys;
}
