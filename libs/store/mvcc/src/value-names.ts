// Translates between a value's entry in this member's log, and its key and mod revision, under which other members know it.
import { emptyBytes, keyAfter } from "@keelson/base";
import type { ValueName } from "@keelson/ports";
import { storedSegmentsBetween } from "./changes.ts";
import { type PastView, storedAt } from "./history.ts";
import { modRevisionOf, valueNameOf, valueSpan } from "./key-value-bytes.ts";
import type { StoredRevision } from "./reader/stored-revision.ts";
import { eventCountAt, EventCursor, recordHeadBytes } from "./segment.ts";
import { StepMeter, type Steps } from "./steps.ts";
import type { StoreParts } from "./store-parts.ts";

/** What `findReference` needs of a store. */
export interface RetainedRevisions {
  readonly tables: PastView["tables"];
  readonly revision: number;
  readonly retainedRevision: number;
  viewAt(revision: number): PastView;
  openRevision(revision: number): StoredRevision | undefined;
}

/** The stored key-value of that name; undefined if there has been none, or it was swept. */
export function findReference(store: RetainedRevisions, { key, modRevision }: ValueName): Uint8Array | undefined {
  const isWanted = (stored: Uint8Array | undefined): boolean =>
    stored !== undefined && modRevisionOf(stored) === modRevision;
  const current = store.tables.current.get(key);
  if (isWanted(current)) return current;
  const revision = Math.max(modRevision, store.retainedRevision, 1);
  if (revision > store.revision) return undefined;
  // Only an event has a value that its own transaction deleted, or that the oldest retained revision replaced.
  const event = store.openRevision(revision)?.firstEventOn(key);
  const put = event?.deleted === false ? event.kv : undefined;
  return [storedAt(store.viewAt(revision), key), put, event?.previous].find(isWanted);
}

/**
 * Searches the whole store for the references to these entries. The current keys come first, because a write between two
 * steps moves a reference from there into an event.
 */
export function* nameValues(
  { tables, log }: Pick<StoreParts, "tables" | "log">,
  ids: ReadonlySet<number>,
): Steps<ReadonlyMap<number, ValueName>> {
  const names = new Map<number, ValueName>();
  const look = (stored: Uint8Array): void => {
    const { id } = valueSpan(stored);
    if (ids.has(id)) names.set(id, valueNameOf(stored));
  };
  for (let from = emptyBytes; names.size < ids.size; yield) {
    const rows = [...tables.current.range(from, undefined, { limit: log.stepSize.rows })];
    for (const { value } of rows) look(value);
    const last = rows.at(-1);
    if (last === undefined) break;
    from = keyAfter(last.key);
  }
  const meter = new StepMeter(log.stepSize);
  for (const { bytes, offsets } of storedSegmentsBetween(log, 0, log.lastFinished + 1)) {
    if (names.size === ids.size) break;
    for (const offset of offsets) {
      const cursor = new EventCursor(bytes, offset + recordHeadBytes);
      for (let left = eventCountAt(bytes, offset); left > 0; left--) {
        const { kv, previous } = cursor.advance();
        look(kv);
        if (previous !== undefined) look(previous);
        if (meter.add(1)) yield;
      }
    }
  }
  return names;
}
