// Reads a key or a range at a past revision. The value of a key at R is the previous value of its first event after R,
// or its current value if there is none, so events at or below the compacted revision are never needed. That event is
// found by walking back from a later one (history-index.ts). A range at R merges the current keys with the tombstones
// of deleted keys, in key order.
import type { TableEntry } from "@keelson/ports";
import { assert, compareBytes, must } from "@keelson/base";
import type { EventLog } from "./event-log.ts";
import { keyOf, modRevisionOf } from "./key-value-bytes.ts";
import { countEventsMax } from "./limits.ts";
import type { KeyCounts } from "./key-counts.ts";
import { decodeU64, historyKey } from "./row-keys.ts";
import type { Tables } from "./tables.ts";

/** Reads the state at `revision`, which must be readable (not compacted, not in the future). */
export interface PastView {
  readonly tables: Tables;
  readonly log: EventLog;
  readonly revision: number;
}

/** The encoded key-value at the view's revision, undefined if there was none. */
export function valueAt(view: PastView, key: Uint8Array): Uint8Array | undefined {
  const stored = storedAt(view, key);
  return stored === undefined ? undefined : view.log.whole(stored);
}

/** As `valueAt`, but the result may be a reference. */
export function storedAt(view: PastView, key: Uint8Array): Uint8Array | undefined {
  const current = view.tables.current.get(key);
  if (current !== undefined && modRevisionOf(current) <= view.revision) return current;
  return valueBefore(view, key, current);
}

/** Entries of the range at the view's revision, in key order; values are encoded key-values. */
export function* scanAt(view: PastView, from: Uint8Array, to: Uint8Array | undefined): Generator<TableEntry, void> {
  for (const { key, value } of scanStoredAt(view, from, to)) yield { key, value: view.log.whole(value) };
}

/** As `scanAt`, but values may be references. */
export function* scanStoredAt(
  view: PastView,
  from: Uint8Array,
  to: Uint8Array | undefined,
): Generator<TableEntry, void> {
  const graves = view.tables.graves.range(from, to);
  try {
    let tombstone = graves.next();
    for (const entry of view.tables.current.range(from, to)) {
      while (tombstone.done !== true && compareBytes(tombstone.value.key, entry.key) < 0) {
        yield* entryOf(tombstone.value.key, deletedValue(view, tombstone.value));
        tombstone = graves.next();
      }
      if (modRevisionOf(entry.value) <= view.revision) yield entry;
      else yield* entryOf(entry.key, valueBefore(view, entry.key, entry.value));
    }
    for (; tombstone.done !== true; tombstone = graves.next()) {
      yield* entryOf(tombstone.value.key, deletedValue(view, tombstone.value));
    }
  } finally {
    graves.return(undefined); // close the storage cursor if the caller stops early
  }
}

/** Number of keys in the range at the view's revision. */
export function countAt(view: PastView, counts: KeyCounts, from: Uint8Array, to: Uint8Array | undefined): number {
  let count = counts.count(from, to);
  const limit = Math.max(count, countEventsMax);
  const counted = view.log.visitChanges(view.revision + 1, limit, (kv, delta) => {
    const key = keyOf(kv);
    if (compareBytes(key, from) >= 0 && (to === undefined || compareBytes(key, to) < 0)) count -= delta;
  });
  return counted ? count : countByScan(view, from, to);
}

function countByScan(view: PastView, from: Uint8Array, to: Uint8Array | undefined): number {
  let count = 0;
  for (const _ of scanStoredAt(view, from, to)) count++;
  return count;
}

function deletedValue(view: PastView, tombstone: TableEntry): Uint8Array | undefined {
  return decodeU64(tombstone.value) <= view.revision ? undefined : valueBefore(view, tombstone.key, undefined);
}

/** Walks the key's chain backwards. Every deletion has a row, so reaching the key's creation means it did not exist. */
function valueBefore(view: PastView, key: Uint8Array, current: Uint8Array | undefined): Uint8Array | undefined {
  let kv = nearestKnown(view, key, current);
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

/** The key's value before its first indexed change after the view's revision, or else its current value. */
function nearestKnown(view: PastView, key: Uint8Array, current: Uint8Array | undefined): Uint8Array | undefined {
  const { tables, log, revision } = view;
  const begin = log.segmentFrom(revision + 1)?.first ?? revision + 1;
  for (const row of tables.history.range(historyKey(key, begin), historyKey(key, Number.MAX_SAFE_INTEGER))) {
    const change = log.firstChange(decodeU64(row.key, row.key.length - 8), key, revision);
    if (change !== undefined) return change.previous;
  }
  return current;
}

function* entryOf(key: Uint8Array, value: Uint8Array | undefined): Generator<TableEntry, void> {
  if (value !== undefined) yield { key, value };
}
