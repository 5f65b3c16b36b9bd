// Overwrites the past values of one key in the event log. Lengths, revisions and state hashes stay as they are, so
// nothing that refers to a segment changes, and erasing twice is harmless.
import { equalBytes, must } from "@keelson/base";
import { mvccpb } from "@keelson/wire";
import { valueAt } from "./history.ts";
import { modRevisionOf } from "./key-value-bytes.ts";
import { decodeU64, historyKey } from "./row-keys.ts";
import { eventCountAt, isOf, newCursor, recordHeadBytes, seekEvent, type Segment } from "./segment.ts";
import type { StoreParts } from "./store-parts.ts";

export interface Erasure {
  readonly key: Uint8Array;
  /** The key's value at this revision is kept, and so are later ones. It must be readable. */
  readonly revision: number;
  readonly replacement: Uint8Array;
}

const space = 0x20;

/** Each step rewrites one segment and runs inside a write. Transactions and sweeps may run between steps. */
export function* eraseSteps({ tables, log }: StoreParts, erasure: Erasure): Generator<void, void> {
  const { key, revision } = erasure;
  const kept = valueAt({ tables, log, revision }, key);
  const keptFrom = kept === undefined ? revision : modRevisionOf(kept);
  // A chain of versions ends at the kept value or at a deletion, and every deletion has a history row.
  const pending = [keptFrom];
  for (const row of tables.history.range(historyKey(key, 0), historyKey(key, revision)))
    pending.push(decodeU64(row.key, row.key.length - 8));
  const visited = new Set<number>();
  for (let next = pending.pop(); next !== undefined; next = pending.pop()) {
    log.settle();
    const segment = log.segmentFrom(next);
    if (segment === undefined || segment.first > next || visited.has(segment.first)) continue;
    visited.add(segment.first);
    const copy = { ...segment, bytes: new Uint8Array(segment.bytes) };
    for (const kv of keyValuesOf(copy, key)) {
      if (kv.modRevision >= keptFrom) continue;
      pending.push(kv.modRevision);
      kv.value.fill(space);
      if (erasure.replacement.length <= kv.value.length) kv.value.set(erasure.replacement);
    }
    if (!equalBytes(copy.bytes, segment.bytes)) log.replace(copy);
    yield;
  }
}

/** The new and previous key-values of every event on `key`. Their values are views of the segment. */
function* keyValuesOf({ bytes, offsets }: Segment, key: Uint8Array): Generator<mvccpb.KeyValue, void> {
  const cursor = newCursor();
  for (let i = 0; i < offsets.length; i++) {
    const record = must(offsets[i], "the index is in range");
    cursor.at = record + recordHeadBytes;
    for (let left = eventCountAt(bytes, record); left > 0; left--) {
      seekEvent(bytes, cursor.at, cursor);
      if (!isOf(bytes, cursor, key)) continue;
      yield mvccpb.KeyValue.decode(bytes.subarray(cursor.kvStart, cursor.kvEnd));
      if (cursor.prevEnd !== 0) yield mvccpb.KeyValue.decode(bytes.subarray(cursor.prevStart, cursor.prevEnd));
    }
  }
}
