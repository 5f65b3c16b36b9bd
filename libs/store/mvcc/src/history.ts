// Reads a key at a past revision. The value of a key at R is the previous value of its first event after R, or its
// current value if there is none, so events at or below the compacted revision are never needed. That event is found by
// walking back from a later one (history-index.ts). While a transaction pauses between its steps, the tables have a part
// of its changes and the log has their events, so the newest revision is read in the same way.
import { assert, must } from "@keelson/base";
import { createRevisionOf, modRevisionOf } from "./key-value-bytes.ts";
import { decodeU64, historyKey } from "./row-keys.ts";
import type { StoreParts } from "./store-parts.ts";

/** Reads the state at `revision`, which must be readable (not compacted, not in the future). */
export interface PastView extends Pick<StoreParts, "tables" | "log" | "counts"> {
  readonly revision: number;
  /** Whether the tables have no change after the revision, so that no history is needed. */
  isCurrent(): boolean;
}

/** The stored key-value at the view's revision, which may be a reference. Undefined if there was none. */
export function storedAt(view: PastView, key: Uint8Array): Uint8Array | undefined {
  const current = view.tables.current.get(key);
  if (view.isCurrent() || (current !== undefined && modRevisionOf(current) <= view.revision)) return current;
  return valueBefore(view, key, current);
}

/**
 * The stored key-value of a key that has changed since the view's revision. It walks the key's chain backwards. Every
 * deletion is indexed, so none lies between the revision and the start of the walk: a key created since did not exist.
 */
export function valueBefore(view: PastView, key: Uint8Array, current: Uint8Array | undefined): Uint8Array | undefined {
  let kv = nearestKnown(view, key, current);
  if (kv !== undefined && createRevisionOf(kv) > view.revision) return undefined;
  for (let later = Number.POSITIVE_INFINITY; kv !== undefined;) {
    const changed = modRevisionOf(kv);
    if (changed <= view.revision) break;
    assert(changed < later, "a previous value is older than its event", { changed, later });
    kv = must(
      view.log.firstChange(changed, key, changed - 1),
      "a key-value's revision has an event for its key",
    ).previous;
    later = changed;
  }
  return kv;
}

/** `valueBefore` for a key whose tombstone has the revision `deleted`. Most have the value that the deletion removed. */
export function valueBeforeDeletion(view: PastView, key: Uint8Array, deleted: number): Uint8Array | undefined {
  const { log, revision } = view;
  // The tombstone of an undone put names no deletion (undo-log.ts).
  const removed = log.segmentFrom(deleted) && log.firstChange(deleted, key, deleted - 1)?.previous;
  return removed !== undefined && modRevisionOf(removed) <= revision ? removed : valueBefore(view, key, undefined);
}

/** The key's value before its first indexed change after the view's revision, or else its current value. */
function nearestKnown(view: PastView, key: Uint8Array, current: Uint8Array | undefined): Uint8Array | undefined {
  const { tables, log, revision } = view;
  const begin = log.segmentStart(revision + 1);
  for (const row of tables.history.range(historyKey(key, begin), historyKey(key, Number.MAX_SAFE_INTEGER))) {
    const change = log.firstChange(decodeU64(row.key, row.key.length - 8), key, revision);
    if (change !== undefined) return change.previous;
  }
  if (current !== undefined) return current;
  const tombstone = tables.tombstones.get(key);
  const deleted = tombstone === undefined ? 0 : decodeU64(tombstone);
  return deleted > revision ? log.segmentFrom(deleted) && log.firstChange(deleted, key, revision)?.previous : undefined;
}
