// Where a store keeps its values (log/logged-values.ts). Each is stored once, and the current table and the events hold
// references to it (key-value-bytes.ts). A value is deleted when the event that replaced it is swept.
import { allocateBytes } from "@keelson/base";
import { type KeyValueFields, tagValue, valueSpan, type ValueSpan } from "./key-value-bytes.ts";

/** Where a dump has a key-value. Its current ones come first, and an event's previous one is loaded before its put. */
export type LoadedAs = "current" | "put" | "previous";

export interface ValueStore {
  /** The size at which a segment is closed. */
  readonly segmentBytes: number;
  /** An event's previous key-value as a difference to its own (delta.ts); undefined to store it as it is. */
  readonly encodePrevious: (kv: Uint8Array, previous: Uint8Array) => Uint8Array | undefined;
  /** Stores a new value. Returns the ID for its reference, 0 if it needs none, or undefined if it stays in its key-value. */
  put(kv: KeyValueFields): number | undefined;
  /** Writes the value of a reference to `out[at]`. It must not have been swept. */
  copyTo(reference: Uint8Array, span: ValueSpan, out: Uint8Array, at: number): void;
  /** Deletes the value of a stored key-value, if it is a reference. Doing so twice is harmless. */
  delete(stored: Uint8Array): void;
  /** Overwrites a value, unless it has been swept. */
  erase(reference: Uint8Array, replacement: Uint8Array): void;
  /** The stored form of a whole key-value from elsewhere. The bytes of a current one are not kept, so they may change. */
  load(kv: Uint8Array, role: LoadedAs): Uint8Array;
  /** The form in which a deletion's event keeps the stored key-value that it removed, in a record of this size so far. */
  keptByDeletion(stored: Uint8Array, recordBytes: number): Uint8Array;
  /** Reverts `keptByDeletion`. */
  rejoined(kept: Uint8Array): Uint8Array;
}

/** The whole key-value for a stored one. */
export function whole(values: ValueStore, stored: Uint8Array): Uint8Array {
  const span = valueSpan(stored);
  if (!span.isReference) return stored;
  const kv = allocateBytes(span.start + span.length + stored.length - span.end);
  writeAround(stored, span, kv, 0);
  values.copyTo(stored, span, kv, span.start);
  return kv;
}

/** As `whole`, but writes the key-value to `out[at]`. */
export function writeWhole(values: ValueStore, stored: Uint8Array, out: Uint8Array, at: number): void {
  const span = valueSpan(stored);
  if (!span.isReference) return out.set(stored, at);
  writeAround(stored, span, out, at);
  values.copyTo(stored, span, out, at + span.start);
}

/** Writes the fields before and after the value. It makes no view, for which V8 would move a short array off its heap. */
function writeAround(
  reference: Uint8Array,
  { tagAt, start, length, end }: ValueSpan,
  out: Uint8Array,
  at: number,
): void {
  if (start + length >= end) out.set(reference, at);
  else for (let i = 0; i < start; i++) out[at + i] = reference[i] as number;
  out[at + tagAt] = tagValue;
  for (let i = end; i < reference.length; i++) out[at + start + length + i - end] = reference[i] as number;
}
