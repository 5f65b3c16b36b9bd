// Copies records between their plain and their stored form. Everything but the key-values, including the state hash, stays as
// it is.
import type { GrowingBytes } from "./growing-bytes.ts";
import {
  eventCountAt,
  EventCursor,
  flagDeleted,
  flagDelta,
  flagPrevious,
  type LoggedEvent,
  recordHeadBytes,
  writeU32,
} from "./segment.ts";

/** Appends the plain form of a stored record. `whole` resolves references. */
export function appendPlainRecord(
  out: GrowingBytes,
  record: Uint8Array,
  whole: (stored: Uint8Array) => Uint8Array,
): void {
  const start = out.length;
  const cursor = new EventCursor(record);
  out.append(record.subarray(0, recordHeadBytes));
  for (let left = eventCountAt(record, 0); left > 0; left--) {
    const { deleted, kv, previous } = cursor.advance();
    appendEvent(out, { deleted, kv: whole(kv), previous: previous && whole(previous) });
  }
  out.append(record.subarray(cursor.at));
  writeU32(out.view(), start, out.length - start);
}

/** Encodes an event whose key-values are in the form that they are to have. `delta` takes the place of the previous one. */
export function appendEvent(
  out: GrowingBytes,
  { deleted, kv, previous }: Pick<LoggedEvent, "deleted" | "kv" | "previous">,
  delta?: Uint8Array,
): void {
  out.appendVarint((deleted ? flagDeleted : 0) | (previous ? flagPrevious : 0) | (delta ? flagDelta : 0));
  out.appendWithLength(kv);
  if (previous !== undefined) out.appendWithLength(delta ?? previous);
}
