// The physical half of a compaction. Events below the compacted revision are not needed by any read (the value at
// R is the previous value of the first event after R), so sweeping is walking the oldest segments and removing
// each with its history and grave rows. Bounded steps. A segment goes as a whole, when all of it is compacted.
import { assert } from "@keelson/base";
import { changesOf } from "./changes.ts";
import { keyOf } from "./key-value-bytes.ts";
import { decodeU64 } from "./row-keys.ts";
import { lastOf } from "./segment.ts";
import type { StoreParts } from "./store-parts.ts";
import type { Tables } from "./tables.ts";

export interface SweepStep {
  /** Revisions below are gone already, or in a segment with later ones. */
  readonly from: number;
  /** Revisions from here on stay. */
  readonly to: number;
  /** A change counts as one, and so does a segment. */
  readonly maxRows: number;
}

/** Removes segments that end below `to`; returns where to go on: `to` when there is nothing left to remove. */
export function sweepRows({ tables, log, history }: StoreParts, step: SweepStep): number {
  assert(step.maxRows > 0, "a step removes something");
  let rows = 0;
  for (let from = step.from; from < step.to;) {
    const segment = log.segmentFrom(from);
    if (segment === undefined || lastOf(segment) >= step.to) break;
    if (rows >= step.maxRows) return segment.first;
    for (const { kv, deleted, revision } of changesOf(segment)) {
      if (deleted) dropGrave(tables, keyOf(kv), revision);
      rows++;
    }
    history.removeSegment(segment);
    log.remove(segment.first);
    rows++;
    from = lastOf(segment) + 1;
  }
  return step.to;
}

/** A grave of this very deletion is of no use any more; one of a later deletion stays. */
function dropGrave(tables: Tables, key: Uint8Array, revision: number): void {
  const grave = tables.graves.get(key);
  if (grave !== undefined && decodeU64(grave) === revision) tables.graves.delete(key);
}
