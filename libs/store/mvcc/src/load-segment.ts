// Stores revisions received from another member, with the index and tombstone rows derived from them.
import { changesOf } from "./changes.ts";
import { keyOf } from "./key-value-bytes.ts";
import { encodeU64 } from "./row-keys.ts";
import { parseSegment } from "./segment.ts";
import type { StoreParts } from "./store-parts.ts";

/** Loads consecutive records and returns their number. Throws AppError `mvcc.bad-segment`. */
export function loadSegment({ tables, log, history }: StoreParts, run: Uint8Array): number {
  const segment = parseSegment(run);
  log.load(segment);
  history.addSegment(segment);
  for (const { kv, deleted, created, revision } of changesOf(segment)) {
    if (deleted) tables.graves.put(keyOf(kv), encodeU64(revision));
    else if (created) tables.graves.delete(keyOf(kv));
  }
  return segment.offsets.length;
}
