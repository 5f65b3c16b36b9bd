// Iterates over the changes of past revisions, for export to another format.
import type { RevisionLog } from "./revision-log.ts";
import { eventCountAt, EventCursor, lastOf, recordsBetween, revisionAt, type Segment } from "./segment.ts";

export interface Change {
  readonly revision: number;
  /** Its position among the changes of that revision. */
  readonly sub: number;
  readonly deleted: boolean;
  /** A view of the encoded key-value. For a deletion it holds only the key and the revision. */
  readonly kv: Uint8Array;
}

/** The stored segments that hold the readable revisions `from` to `to`. Iteration may continue across later writes. */
export function* storedSegmentsBetween(
  log: Pick<RevisionLog, "segmentFrom">,
  from: number,
  to: number,
): Generator<Segment, void> {
  for (let next = from; next <= to;) {
    const segment = log.segmentFrom(next);
    if (segment === undefined || segment.first > to) return;
    next = lastOf(segment) + 1;
    yield segment;
  }
}

/** The changes of one segment in order, limited to revisions `from` to `to`. */
export function* changesOf(segment: Segment, from = 0, to = Number.POSITIVE_INFINITY): Generator<Change, void> {
  for (const record of recordsBetween(segment, from, to)) {
    const cursor = new EventCursor(record);
    for (let sub = 0; sub < eventCountAt(record, 0); sub++) {
      const { deleted, kv } = cursor.advance();
      yield { revision: revisionAt(record, 0), sub, deleted, kv };
    }
  }
}
