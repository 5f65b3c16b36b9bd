// Copies the records of a segment with other key-values: between the plain and the stored form, or with erased values.
// Everything else in a record, including its state hash, stays as it is.
import { GrowingBytes } from "./growing-bytes.ts";
import {
  eventCountAt,
  flagDeleted,
  flagDelta,
  flagPrevious,
  isOf,
  newCursor,
  previousAt,
  recordAt,
  recordHeadBytes,
  seekEvent,
  type Segment,
  writeU32,
} from "./segment.ts";
import type { LoggedEvent } from "./stored-revision.ts";
import type { ValueStore } from "./value-store.ts";

export interface Rewriting {
  /** Returns the replacement for a new or previous key-value. */
  readonly replace: (kv: Uint8Array) => Uint8Array;
  /** If set, the events on other keys are copied as they are. */
  readonly onlyKey?: Uint8Array;
  /** Encodes previous key-values as differences. Without it they stay as they are. */
  readonly values?: Pick<ValueStore, "encodePrevious"> | undefined;
  /** The first and the last revision to copy; by default all. */
  readonly from?: number;
  readonly to?: number;
  /** The copy ends with the record that reaches this size. */
  readonly bytesMax?: number;
}

export function rewriteSegment(segment: Segment, rewriting: Rewriting): Segment {
  const { from = 0, to = Number.POSITIVE_INFINITY, bytesMax = Number.POSITIVE_INFINITY } = rewriting;
  const first = Math.max(from, segment.first);
  const out = new GrowingBytes();
  const offsets: number[] = [];
  for (const offset of segment.offsets.slice(first - segment.first)) {
    if (first + offsets.length > to || out.length >= bytesMax) break;
    offsets.push(out.length);
    appendRecord(out, recordAt(segment.bytes, offset), rewriting);
  }
  return { first, bytes: out.view(), offsets };
}

function appendRecord(out: GrowingBytes, record: Uint8Array, rewriting: Rewriting): void {
  const { replace, onlyKey } = rewriting;
  const start = out.length;
  const cursor = newCursor();
  cursor.at = recordHeadBytes;
  let copiedTo = 0;
  for (let left = eventCountAt(record, 0); left > 0; left--) {
    const { at } = cursor;
    seekEvent(record, at, cursor);
    if (onlyKey !== undefined && !isOf(record, cursor, onlyKey)) continue;
    out.append(record.subarray(copiedTo, at));
    copiedTo = cursor.at;
    const kv = replace(record.subarray(cursor.kvStart, cursor.kvEnd));
    const replaced = previousAt(record, cursor);
    const deleted = (cursor.flags & flagDeleted) !== 0;
    appendEvent(out, { deleted, kv, previous: replaced && replace(replaced) }, rewriting);
  }
  out.append(record.subarray(copiedTo));
  writeU32(out.view(), start, out.length - start);
}

/** Encodes an event whose key-values are in the form that they are to have. */
export function appendEvent(
  out: GrowingBytes,
  { deleted, kv, previous }: Pick<LoggedEvent, "deleted" | "kv" | "previous">,
  { values }: Pick<Rewriting, "values"> = {},
): void {
  const delta = previous && values?.encodePrevious(kv, previous);
  out.appendVarint((deleted ? flagDeleted : 0) | (previous ? flagPrevious : 0) | (delta ? flagDelta : 0));
  out.appendVarint(kv.length);
  out.append(kv);
  const stored = delta ?? previous;
  if (stored === undefined) return;
  out.appendVarint(stored.length);
  out.append(stored);
}
