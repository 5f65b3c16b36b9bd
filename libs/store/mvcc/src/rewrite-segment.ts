// Copies the records of a segment with other key-values: between the plain and the stored form, or with erased values.
// Everything else in a record, including its state hash, stays as it is.
import { concatBytes, lengthOfVarint, putVarint } from "@keelson/base";
import { encodeDelta } from "./delta.ts";
import {
  eventCountAt,
  flagDelta,
  newCursor,
  previousAt,
  readU32,
  recordHeadBytes,
  seekEvent,
  type Segment,
  writeU32,
} from "./segment.ts";

export interface Rewriting {
  /** Returns the replacement for a new or previous key-value. */
  readonly replace: (kv: Uint8Array) => Uint8Array;
  /** Whether previous key-values may become differences. */
  readonly deltas: boolean;
  /** The first and the last revision to copy; by default all. */
  readonly from?: number;
  readonly to?: number;
  /** The copy ends with the record that reaches this size. */
  readonly bytesMax?: number;
}

export function rewriteSegment(segment: Segment, rewriting: Rewriting): Segment {
  const { from = 0, to = Number.POSITIVE_INFINITY, bytesMax = Number.POSITIVE_INFINITY } = rewriting;
  const first = Math.max(from, segment.first);
  const parts: Uint8Array[] = [];
  const offsets: number[] = [];
  let length = 0;
  for (const offset of segment.offsets.slice(first - segment.first)) {
    if (first + offsets.length > to || length >= bytesMax) break;
    offsets.push(length);
    length += rewriteRecord(segment.bytes.subarray(offset, offset + readU32(segment.bytes, offset)), parts, rewriting);
  }
  return { first, bytes: concatBytes(parts), offsets };
}

/** Appends the record's parts, and returns their length. */
function rewriteRecord(record: Uint8Array, parts: Uint8Array[], { replace, deltas }: Rewriting): number {
  const head = new Uint8Array(record.subarray(0, recordHeadBytes));
  const begin = parts.push(head) - 1;
  const cursor = newCursor();
  cursor.at = recordHeadBytes;
  for (let left = eventCountAt(record, 0); left > 0; left--) {
    seekEvent(record, cursor.at, cursor);
    const kv = replace(record.subarray(cursor.kvStart, cursor.kvEnd));
    const replaced = previousAt(record, cursor);
    const previous = replaced === undefined ? undefined : replace(replaced);
    const delta = deltas && previous !== undefined ? encodeDelta(kv, previous)?.slice() : undefined;
    const flags = delta === undefined ? cursor.flags & ~flagDelta : cursor.flags | flagDelta;
    parts.push(Uint8Array.of(flags), varintOf(kv.length), kv);
    const stored = delta ?? previous;
    if (stored !== undefined) parts.push(varintOf(stored.length), stored);
  }
  parts.push(record.subarray(cursor.at));
  const length = parts.slice(begin).reduce((sum, part) => sum + part.length, 0);
  writeU32(head, 0, length);
  return length;
}

function varintOf(value: number): Uint8Array {
  const bytes = new Uint8Array(lengthOfVarint(value));
  putVarint(bytes, 0, value);
  return bytes;
}
