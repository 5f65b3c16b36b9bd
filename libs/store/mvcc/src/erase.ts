// Overwrites the past values of one key, or of all keys below a prefix. Their lengths, revisions and state hashes stay as they are, so nothing that
// refers to them changes, and erasing twice is harmless.
import { compareBytes, keyAfter, prefixEnd } from "@keelson/base";
import { erasesPrefix } from "@keelson/wire";
import { storedAt } from "./history.ts";
import { modRevisionOf, valueSpan } from "./key-value-bytes.ts";
import { eraseStepBytes } from "./limits.ts";
import { decodeU64, historyKey } from "./row-keys.ts";
import { eventCountAt, EventCursor, recordHeadBytes, type Segment } from "./segment.ts";
import { StepMeter } from "./steps.ts";
import type { StoreParts } from "./store-parts.ts";

export interface Erasure {
  /** One that ends in `/` stands for all keys below it. */
  readonly key: Uint8Array;
  /** The key's value at this revision is kept, and so are later ones. It must be readable. */
  readonly revision: number;
  readonly replacement: Uint8Array;
}

/** Each step searches one segment or erases some values, inside a write. Transactions and sweeps may run between steps. */
export function* eraseSteps(parts: StoreParts, erasure: Erasure): Generator<void, void> {
  if (!erasesPrefix(erasure.key)) return yield* eraseKey(parts, erasure);
  const end = prefixEnd(erasure.key);
  for (let key = firstKey(parts, erasure.key, end); key !== undefined; key = firstKey(parts, keyAfter(key), end)) {
    yield* eraseKey(parts, { ...erasure, key });
    yield;
  }
}

/** The first key that exists or has a tombstone. Both tables are read in one step, because a key can move between them. */
function firstKey({ tables }: StoreParts, from: Uint8Array, end: Uint8Array): Uint8Array | undefined {
  const firsts = [tables.current, tables.tombstones].flatMap((table) => [
    ...table
      .range(from, end)
      .take(1)
      .map(({ key }) => new Uint8Array(key)),
  ]);
  return firsts.toSorted(compareBytes)[0];
}

function* eraseKey({ tables, log, counts }: StoreParts, erasure: Erasure): Generator<void, void> {
  const { key, revision, replacement } = erasure;
  const kept = storedAt({ tables, log, counts, revision, isCurrent: () => false }, key);
  const keptFrom = kept === undefined ? revision : modRevisionOf(kept);
  // A chain of versions ends at the kept value or at a deletion, and every deletion has a history row or a tombstone.
  const pending = [keptFrom];
  const tombstone = tables.tombstones.get(key);
  if (tombstone !== undefined) pending.push(decodeU64(tombstone));
  for (const row of tables.history.range(historyKey(key, 0), historyKey(key, revision)))
    pending.push(decodeU64(row.key, row.key.length - 8));
  const visited = new Set<number>();
  for (let next = pending.pop(); next !== undefined; next = pending.pop()) {
    log.settle();
    const segment = log.segmentFrom(next);
    if (segment === undefined || segment.first > next || visited.has(segment.first)) continue;
    visited.add(segment.first);
    const references = new Map<number, Uint8Array>();
    for (const kv of keyValuesOf(segment, key)) {
      const changed = modRevisionOf(kv);
      if (changed >= keptFrom) continue;
      pending.push(changed);
      if (valueSpan(kv).isReference) references.set(changed, kv);
    }
    yield;
    const meter = new StepMeter({ rows: Infinity, bytes: eraseStepBytes });
    for (const reference of references.values()) {
      log.values.erase(reference, replacement);
      if (meter.add(1, valueSpan(reference).length)) yield;
    }
  }
}

/** The new and the previous key-value of each event on the key, as stored. */
function* keyValuesOf({ bytes, offsets }: Segment, key: Uint8Array): Generator<Uint8Array, void> {
  for (const offset of offsets) {
    const cursor = new EventCursor(bytes, offset + recordHeadBytes);
    for (let left = eventCountAt(bytes, offset); left > 0; left--) {
      if (!cursor.advance().isOn(key)) continue;
      const { kv, previous } = cursor;
      yield* previous === undefined ? [kv] : [kv, previous];
    }
  }
}
