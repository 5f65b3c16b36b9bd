// The encoding of row keys and small values. Numbers are big-endian, so that they sort numerically. A user key inside a
// longer row key is escaped in a way that preserves its order and prefixes.
import { allocateBytes, assert } from "@keelson/base";

const two32 = 0x1_0000_0000;

/** Eight bytes, big-endian. */
export function encodeU64(value: number): Uint8Array {
  const out = new Uint8Array(8);
  writeU64(out, 0, value);
  return out;
}

export function decodeU64(bytes: Uint8Array, at = 0): number {
  assert(bytes.length >= at + 8, "a number has eight bytes", { length: bytes.length, at });
  return readU32(bytes, at) * two32 + readU32(bytes, at + 4);
}

export function encodeU32(value: number): Uint8Array {
  const out = new Uint8Array(4);
  writeU32(out, 0, value);
  return out;
}

export function decodeU32(bytes: Uint8Array, at = 0): number {
  assert(bytes.length >= at + 4, "a number has four bytes", { length: bytes.length, at });
  return readU32(bytes, at);
}

/**
 * Key of the history row of `key` for the segment that begins at `first`: the bytes of the key with 0x00 written 0x00 0xff,
 * then 0x00 0x00, then the revision.
 */
export function historyKey(key: Uint8Array, first: number): Uint8Array {
  let zeros = 0;
  for (let i = 0; i < key.length; i++) if (key[i] === 0) zeros++;
  const out = allocateBytes(key.length + zeros + 10);
  if (zeros === 0) out.set(key);
  else {
    let at = 0;
    for (const byte of key) {
      out[at++] = byte;
      if (byte === 0) out[at++] = 0xff;
    }
  }
  writeU64(out, out.length - 8, first);
  return out;
}

export function writeU64(out: Uint8Array, at: number, value: number): void {
  writeU32(out, at, Math.floor(value / two32));
  writeU32(out, at + 4, value % two32);
}

function writeU32(out: Uint8Array, at: number, value: number): void {
  out[at] = value >>> 24;
  out[at + 1] = value >>> 16;
  out[at + 2] = value >>> 8;
  out[at + 3] = value;
}

function readU32(bytes: Uint8Array, at: number): number {
  return (
    (((bytes[at] as number) << 24) |
      ((bytes[at + 1] as number) << 16) |
      ((bytes[at + 2] as number) << 8) |
      (bytes[at + 3] as number)) >>>
    0
  );
}
