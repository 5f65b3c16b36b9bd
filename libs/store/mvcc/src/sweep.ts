// Physical compaction. No read needs events below the compacted revision (the value at R is the previous value of the
// first event after R). So the sweep deletes the oldest segments with their history and tombstone rows, in bounded
// steps. A segment is deleted only when all of it is compacted. A large value is deleted as soon as the event that
// replaced it is compacted, because one small segment may refer to hundreds of them.
import { assert } from "@keelson/base";
import { changesOf, replacedIn } from "./changes.ts";
import { keyOf } from "./key-value-bytes.ts";
import { decodeU64 } from "./row-keys.ts";
import { lastOf } from "./segment.ts";
import type { StoreParts } from "./store-parts.ts";
import type { Tables } from "./tables.ts";
import { deleteValue } from "./value-rows.ts";

export interface SweepStep {
  /** Earlier revisions are already deleted, or share a segment with later ones. */
  readonly from: number;
  /** Revisions from here on stay. */
  readonly to: number;
  /** Each change and each segment counts as one row. */
  readonly maxRows: number;
}

/** Deletes segments that end below `to`. Returns the revision to resume at, which is `to` when done. */
export function sweepRows({ tables, log, history }: StoreParts, step: SweepStep): number {
  assert(step.maxRows > 0, "a step removes something");
  let rows = 0;
  for (let from = step.from; from < step.to;) {
    const segment = log.segmentFrom(from);
    if (segment === undefined || segment.first >= step.to) break;
    const staysInPart = lastOf(segment) >= step.to;
    if (rows >= step.maxRows && !staysInPart) return segment.first;
    if (log.values !== undefined) for (const kv of replacedIn(segment, from, step.to - 1)) deleteValue(log.values, kv);
    if (staysInPart) break;
    for (const { kv, deleted, revision } of changesOf(segment)) {
      if (deleted) dropTombstone(tables, keyOf(kv), revision);
      rows++;
    }
    history.removeSegment(segment);
    log.remove(segment.first);
    rows++;
    from = lastOf(segment) + 1;
  }
  return step.to;
}

/** Deletes the tombstone of this deletion, but keeps that of a later one. */
function dropTombstone(tables: Tables, key: Uint8Array, revision: number): void {
  const tombstone = tables.graves.get(key);
  if (tombstone !== undefined && decodeU64(tombstone) === revision) tables.graves.delete(key);
}
