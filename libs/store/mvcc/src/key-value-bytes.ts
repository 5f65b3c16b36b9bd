// Encodes mvccpb.KeyValue in place, with the same bytes as the generated encoder,
// and reads single fields without decoding it. Fields are in tag order, so
// key, create revision, mod revision and version come before value and lease.
//
// A reference is a key-value whose value is in the value log. It has `tagLogged` in place of the value's tag, and the varint
// ID of a log entry in place of the value's bytes. One of data format 3 has `tagReference` and no ID (old-tables.ts). The
// functions here read all forms. The generated decoder rejects a reference.
import { allocateBytes, assert, crc32c, lengthOfVarint, putVarint, readVarint } from "@keelson/base";
import type { ValueName } from "@keelson/ports";
import { mvccpb } from "@keelson/wire";

const tagKey = 0x0a;
const tagCreate = 0x10;
const tagMod = 0x18;
const tagVersion = 0x20;
const tagValue = 0x2a;
const tagReference = 0x2b;
const tagLogged = 0x2c;
const tagLease = 0x30;
/** The most that follows the key in a reference: five tags and six varints. */
const referenceFieldsBytesMax = 5 + 6 * 10;

export type KeyValueFields = mvccpb.KeyValue;

/** How long the encoded key-value is. */
export function keyValueLength(kv: KeyValueFields): number {
  let size = 1 + lengthOfVarint(kv.key.length) + kv.key.length;
  if (kv.createRevision !== 0) size += 1 + lengthOfVarint(kv.createRevision);
  if (kv.modRevision !== 0) size += 1 + lengthOfVarint(kv.modRevision);
  if (kv.version !== 0) size += 1 + lengthOfVarint(kv.version);
  if (kv.value.length > 0) size += 1 + lengthOfVarint(kv.value.length) + kv.value.length;
  return kv.lease === 0n ? size : size + putLease(leaseScratch, 0, kv.lease);
}

/** Writes the encoded key-value at `start`, or with an `id` from `LoggedValues.put` its reference. Returns its end. */
export function writeKeyValue(out: Uint8Array, start: number, kv: KeyValueFields, id?: number): number {
  out[start] = tagKey;
  let at = putVarint(out, start + 1, kv.key.length);
  out.set(kv.key, at);
  at += kv.key.length;
  if (kv.createRevision !== 0) at = putVarint(out, putVarint(out, at, tagCreate), kv.createRevision);
  if (kv.modRevision !== 0) at = putVarint(out, putVarint(out, at, tagMod), kv.modRevision);
  if (kv.version !== 0) at = putVarint(out, putVarint(out, at, tagVersion), kv.version);
  if (id !== undefined) at = putReference(out, at, kv.value.length, id);
  else if (kv.value.length > 0) {
    at = putVarint(out, putVarint(out, at, tagValue), kv.value.length);
    out.set(kv.value, at);
    at += kv.value.length;
  }
  return kv.lease === 0n ? at : putLease(out, at, kv.lease);
}

function putReference(out: Uint8Array, at: number, length: number, id: number): number {
  out[at] = tagLogged;
  return putVarint(out, putVarint(out, at + 1, length), id);
}

/** Room for a lease's field, in which it is measured. */
const leaseScratch = new Uint8Array(11);
const leaseBits = new DataView(new ArrayBuffer(8));

/** A lease has more bits than a number holds, and arithmetic on a bigint allocates. So it is split after 28 bits. */
function putLease(out: Uint8Array, at: number, lease: bigint): number {
  leaseBits.setBigUint64(0, lease);
  const low = leaseBits.getUint32(4);
  const high = leaseBits.getUint32(0) * 16 + (low >>> 28);
  out[at] = tagLease;
  if (high === 0) return putVarint(out, at + 1, low);
  for (let i = 0; i < 4; i++) out[at + 1 + i] = (low >>> (7 * i)) | 0x80;
  return putVarint(out, at + 5, high);
}

const number = { value: 0, next: 0 };

const span = { start: 0, end: 0 };

/** Where the key of the encoded key-value at `at` lies; the result is overwritten by the next call. */
export function keySpan(bytes: Uint8Array, at: number): { readonly start: number; readonly end: number } {
  assert(bytes[at] === tagKey, "an encoded key-value starts with its key");
  readVarint(bytes, at + 1, number);
  span.start = number.next;
  span.end = number.next + number.value;
  return span;
}

/** The key, as a view. */
export function keyOf(kv: Uint8Array): Uint8Array {
  const { start, end } = keySpan(kv, 0);
  return kv.subarray(start, end);
}

/** The key, as a copy. V8 keeps a short reference on its heap, and would allocate a buffer for a view of it. */
export function copyOfKey(kv: Uint8Array): Uint8Array {
  const { start, end } = keySpan(kv, 0);
  const key = allocateBytes(end - start);
  for (let i = 0; i < key.length; i++) key[i] = kv[start + i] as number;
  return key;
}

/** The revision that created the key; 0 in a delete event. */
export function createRevisionOf(kv: Uint8Array): number {
  return numberField(kv, tagCreate);
}

/** mod_revision. */
export function modRevisionOf(kv: Uint8Array): number {
  return numberField(kv, tagMod);
}

/** The name under which other members know its value. */
export function valueNameOf(kv: Uint8Array): ValueName {
  return { key: copyOfKey(kv), modRevision: modRevisionOf(kv) };
}

/** The number of puts since the key was created; 0 in a delete event. */
export function versionOf(kv: Uint8Array): number {
  return numberField(kv, tagVersion);
}

/** A view of the key-value without its value and lease, for keys-only ranges. */
export function withoutValue(kv: Uint8Array): Uint8Array {
  return kv.subarray(0, fieldOffset(kv, tagValue));
}

/** Where a key-value's value is. In a reference, `start` is where it would begin. */
export interface ValueSpan {
  readonly tagAt: number;
  readonly start: number;
  readonly length: number;
  readonly isReference: boolean;
  /** Where the fields after the value begin in these bytes. */
  readonly end: number;
  /** The log entry that has the value; 0 if none has. */
  readonly id: number;
}

export function valueSpan(kv: Uint8Array): ValueSpan {
  const tagAt = fieldOffset(kv, tagValue);
  if (tagAt === kv.length || kv[tagAt] === tagLease)
    return { tagAt, start: tagAt, length: 0, isReference: false, end: tagAt, id: 0 };
  readVarint(kv, tagAt + 1, number);
  const { value: length, next: start } = number;
  if (kv[tagAt] === tagValue) return { tagAt, start, length, isReference: false, end: start + length, id: 0 };
  if (kv[tagAt] === tagReference) return { tagAt, start, length, isReference: true, end: start, id: 0 };
  readVarint(kv, start, number);
  return { tagAt, start, length, isReference: true, end: number.next, id: number.value };
}

/** The lease, 0n without one. */
export function leaseOf(kv: Uint8Array): bigint {
  return summaryOf(kv).lease;
}

export interface KeyValueSummary extends Pick<KeyValueFields, "createRevision" | "version" | "lease"> {
  readonly stored: Uint8Array;
  readonly valueLength: number;
}

/** Reads what a change needs to know of the key-value that it replaces, in one pass. */
export function summaryOf(stored: Uint8Array): KeyValueSummary {
  const summary = { stored, createRevision: 0, version: 0, valueLength: 0, lease: 0n };
  for (let at = keyEnd(stored); at < stored.length;) {
    const tag = stored[at];
    readVarint(stored, at + 1, number);
    if (tag === tagCreate) summary.createRevision = number.value;
    else if (tag === tagVersion) summary.version = number.value;
    else if (tag === tagLease) summary.lease = mvccpb.KeyValue.decode(stored.subarray(at)).lease;
    else if (tag !== tagMod) summary.valueLength = number.value;
    at = tag === tagValue ? number.next + number.value : number.next;
    if (tag === tagLogged) at = afterVarint(stored, at);
  }
  return summary;
}

/** The reference for a whole key-value that has a value. */
export function referenceTo(kv: Uint8Array, id: number): Uint8Array {
  const { tagAt, length, end } = valueSpan(kv);
  const reference = allocateBytes(kv.length - length + lengthOfVarint(id));
  reference.set(kv.subarray(0, tagAt));
  reference.set(kv.subarray(end), putReference(reference, tagAt, length, id));
  return reference;
}

/**
 * Writes a reference's whole key-value to `out[at]`, except for the bytes of the value. It makes no view, for which V8
 * would move a short array off its heap.
 */
export function writeAroundValue(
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

/** The length of the key-value with its value. */
export function wholeLengthOf(kv: Uint8Array): number {
  if (kv.length - keyEnd(kv) > referenceFieldsBytesMax) return kv.length;
  // A range asks this several times for each key, so it decodes only the length.
  const tagAt = fieldOffset(kv, tagValue);
  if (tagAt === kv.length || (kv[tagAt] !== tagLogged && kv[tagAt] !== tagReference)) return kv.length;
  readVarint(kv, tagAt + 1, number);
  return kv.length + number.value - (kv[tagAt] === tagLogged ? afterVarint(kv, number.next) - number.next : 0);
}

/** Continues a CRC-32C over a reference's whole key-value, up to its value. */
export function checksumBeforeValue(reference: Uint8Array, { tagAt, start }: ValueSpan, seed: number): number {
  return crc32c(reference, crc32c(valueTag, crc32c(reference, seed, 0, tagAt)), tagAt + 1, start);
}

const valueTag = Uint8Array.of(tagValue);

function numberField(kv: Uint8Array, tag: number): number {
  const at = fieldOffset(kv, tag);
  if (at === kv.length || kv[at] !== tag) return 0;
  readVarint(kv, at + 1, number);
  return number.value;
}

/** The offset at which a field is or would be. Only the key and varint fields may precede it. */
function fieldOffset(kv: Uint8Array, tag: number): number {
  let at = keyEnd(kv);
  while (at < kv.length && (kv[at] as number) < tag) at = afterVarint(kv, at + 1);
  return at;
}

function keyEnd(kv: Uint8Array): number {
  const length = kv[1] as number;
  return kv[0] === tagKey && length < 0x80 ? 2 + length : keySpan(kv, 0).end;
}

function afterVarint(bytes: Uint8Array, start: number): number {
  let at = start;
  while ((bytes[at] as number) >= 0x80) at++;
  return at + 1;
}
