// Copies a record with other key-values: between the plain and the stored form, or with erased values. Everything else in
// it, including its state hash, stays as it is.
import type { GrowingBytes } from "./growing-bytes.ts";
import {
  eventCountAt,
  EventCursor,
  flagDeleted,
  flagDelta,
  flagPrevious,
  type LoggedEvent,
  writeU32,
} from "./segment.ts";
import type { ValueStore } from "./value-store.ts";

export interface Rewriting {
  /** Returns the replacement for a new or previous key-value. */
  readonly replace: (kv: Uint8Array) => Uint8Array;
  /** If set, the events on other keys are copied as they are. */
  readonly onlyKey?: Uint8Array;
  /** Encodes previous key-values as differences. Without it they stay as they are. */
  readonly values?: ValueStore;
}

export function appendRecord(out: GrowingBytes, record: Uint8Array, { replace, onlyKey, values }: Rewriting): void {
  const start = out.length;
  const cursor = new EventCursor(record);
  let copiedTo = 0;
  for (let left = eventCountAt(record, 0); left > 0; left--) {
    const { at } = cursor;
    cursor.advance();
    if (onlyKey !== undefined && !cursor.isOn(onlyKey)) continue;
    out.append(record.subarray(copiedTo, at));
    copiedTo = cursor.at;
    const { deleted, kv, previous } = cursor;
    appendEvent(out, { deleted, kv: replace(kv), previous: previous && replace(previous) }, values);
  }
  out.append(record.subarray(copiedTo));
  writeU32(out.view(), start, out.length - start);
}

/** Encodes an event whose key-values are in the form that they are to have. */
export function appendEvent(
  out: GrowingBytes,
  { deleted, kv, previous }: Pick<LoggedEvent, "deleted" | "kv" | "previous">,
  values?: ValueStore,
): void {
  const delta = previous && values?.encodePrevious(kv, previous);
  out.appendVarint((deleted ? flagDeleted : 0) | (previous ? flagPrevious : 0) | (delta ? flagDelta : 0));
  out.appendWithLength(kv);
  if (previous !== undefined) out.appendWithLength(delta ?? previous);
}
