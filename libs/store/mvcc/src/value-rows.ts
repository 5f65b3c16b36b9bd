// Large values, each stored once. The `values` table holds a value under its mod revision and key, and the current
// table and the events hold a reference (key-value-bytes.ts). New rows come last in the table, so writing them dirties
// no old pages. A value is deleted when the event that replaced it is swept.
import { allocateBytes, assert } from "@keelson/base";
import { keyOf, keySpan, modRevisionOf, referenceTo, tagValue, valueSpan, wholeLengthOf } from "./key-value-bytes.ts";
import {
  inlineRecordSteps,
  leafRowBytesMax,
  movedValueBytesMin,
  pageBytes,
  pageHeadBytes,
  separateValueBytesMin,
} from "./limits.ts";
import { valueKey } from "./row-keys.ts";
import type { StepSize } from "./steps.ts";
import type { WideTable } from "./wide-table.ts";

/** What names a value's rows. */
export interface ValueName {
  readonly key: Uint8Array;
  readonly modRevision: number;
}

/** Whether a value of this length gets rows of its own. */
export function isLarge(valueLength: number): boolean {
  return valueLength >= separateValueBytesMin;
}

/**
 * Stores a value without copying it. The storage rounds a large row up to whole pages, so the bytes beyond the last
 * full page go into a second row, which shares its page with others.
 */
export function putValue(values: WideTable, { key, modRevision }: ValueName, value: Uint8Array): void {
  const head = headLength(value.length, key.length);
  values.put(valueKey(modRevision, "head", key), value.subarray(0, head));
  if (head < value.length) values.put(valueKey(modRevision, "tail", key), value.subarray(head));
}

function headLength(length: number, keyLength: number): number {
  const tail = (length + pageHeadBytes) % pageBytes;
  return tail < length && keyLength + tail <= leafRowBytesMax ? length - tail : length;
}

/** The stored form of a whole key-value from elsewhere. The rows of a large value are written unless they exist. */
export function separated(values: WideTable, kv: Uint8Array): Uint8Array {
  const { start, length } = valueSpan(kv);
  if (!isLarge(length)) return kv;
  if (!hasValue(values, kv)) putValue(values, nameOf(kv), kv.subarray(start, start + length));
  return referenceTo(kv);
}

/**
 * The form in which a deletion's event keeps the stored key-value that it removed. In a record that is long already, a
 * small value gets rows of its own too. Every reader resolves a reference of any length, and the sweep deletes its rows.
 */
export function keptByDeletion(
  values: WideTable,
  stored: Uint8Array,
  record: { readonly bytes: number; readonly stepSize: StepSize },
): Uint8Array {
  if (record.bytes < inlineRecordSteps * record.stepSize.bytes) return stored;
  const { start, length, isReference } = valueSpan(stored);
  if (isReference || length < movedValueBytesMin) return stored;
  putValue(values, nameOf(stored), stored.subarray(start, start + length));
  return referenceTo(stored);
}

/** Reverts `keptByDeletion`. */
export function rejoined(values: WideTable, kept: Uint8Array): Uint8Array {
  if (isLarge(valueSpan(kept).length)) return kept;
  const stored = whole(values, kept);
  deleteValue(values, kept);
  return stored;
}

/** False once the value of this key-value has been swept. */
export function hasValue(values: WideTable, kv: Uint8Array): boolean {
  return values.get(valueKey(modRevisionOf(kv), "head", keyOf(kv))) !== undefined;
}

/** The whole key-value for a stored one, whose value must not have been swept. */
export function whole(values: WideTable, stored: Uint8Array): Uint8Array {
  const length = wholeLengthOf(stored);
  if (length === stored.length) return stored;
  const kv = allocateBytes(length);
  writeWhole(values, stored, kv, 0);
  return kv;
}

/** As `whole`, but writes the key-value to `out[at]`. */
export function writeWhole(values: WideTable, stored: Uint8Array, out: Uint8Array, at: number): void {
  const { tagAt, start, length, isReference } = valueSpan(stored);
  if (!isReference) return out.set(stored, at);
  const { key, modRevision } = nameOf(stored);
  for (let i = 0; i < stored.length; i++) out[at + (i < start ? i : i + length)] = stored[i] as number;
  out[at + tagAt] = tagValue;
  let read = values.copyTo(valueKey(modRevision, "head", key), out, at + start);
  if (read < length) read += values.copyTo(valueKey(modRevision, "tail", key), out, at + start + read);
  assert(read === length, "a reference has its whole value", { modRevision, length, read });
}

/** Deletes the rows of a stored key-value, if it has any. */
export function deleteValue(values: WideTable, stored: Uint8Array): void {
  const { length, isReference } = valueSpan(stored);
  if (!isReference) return;
  const { key, modRevision } = nameOf(stored);
  values.delete(valueKey(modRevision, "head", key));
  if (headLength(length, key.length) < length) values.delete(valueKey(modRevision, "tail", key));
}

/** The key is a copy: V8 keeps a short reference on its heap, and would allocate a buffer for a view of it. */
function nameOf(kv: Uint8Array): ValueName {
  const { start, end } = keySpan(kv, 0);
  const key = allocateBytes(end - start);
  for (let i = 0; i < key.length; i++) key[i] = kv[start + i] as number;
  return { key, modRevision: modRevisionOf(kv) };
}
