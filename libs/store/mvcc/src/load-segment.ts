// Stores revisions received from another member, with the index and tombstone rows derived from them.
import { changesOf } from "./changes.ts";
import { keyOf } from "./key-value-bytes.ts";
import { rewriteSegment } from "./rewrite-segment.ts";
import { encodeU64 } from "./row-keys.ts";
import { parseSegment } from "./segment.ts";
import type { StoreParts } from "./store-parts.ts";
import { separated } from "./value-rows.ts";

/** Loads consecutive plain records and returns their number. Throws AppError `mvcc.bad-segment`. */
export function loadSegment({ tables, log, history }: StoreParts, run: Uint8Array): number {
  const { values } = log;
  const plain = parseSegment(run);
  const segment =
    values === undefined ? plain : rewriteSegment(plain, { replace: (kv) => separated(values, kv), deltas: true });
  log.load(segment);
  history.addSegment(segment);
  for (const { kv, deleted, created, revision } of changesOf(segment)) {
    if (deleted) tables.graves.put(keyOf(kv), encodeU64(revision));
    else if (created) tables.graves.delete(keyOf(kv));
  }
  return segment.offsets.length;
}
