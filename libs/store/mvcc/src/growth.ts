// By how many keys a range has grown since a revision, read from the revision log in pieces. A count at that revision is
// the current count minus this growth.
import { storedSegmentsBetween } from "./changes.ts";
import type { KeyBounds } from "./contract.ts";
import type { RevisionLog } from "./revision-log.ts";
import { countedEventsPerRow } from "./limits.ts";
import { type Growth, growthOf, SegmentSearch } from "./reader/segment-search.ts";
import { eventCountAt, EventCursor } from "./segment.ts";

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
    const later = offsets.slice(Math.max(0, revision + 1 - first), lastFinished + 1 - first);
    yield* new SegmentSearch(bytes, log).growth(later, bounds);
  }
}
