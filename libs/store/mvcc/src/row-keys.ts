// The encoding of row keys and small values. Numbers are big-endian, so that they sort numerically. A user key inside a
// longer row key is escaped in a way that preserves its order and prefixes.
import { allocateBytes, assert } from "@keelson/base";

export function encodeU64(value: number): Uint8Array {
  return writeNumber(new Uint8Array(8), value);
}

export function decodeU64(bytes: Uint8Array, at = 0): number {
  return readNumber(bytes, at, at + 8);
}

export function encodeU32(value: number): Uint8Array {
  return writeU32(new Uint8Array(4), 0, value);
}

export function decodeU32(bytes: Uint8Array, at = 0): number {
  return readNumber(bytes, at, at + 4);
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
  return writeNumber(out, first);
}

/** Writes the eight bytes before `end`. It uses no DataView, for which V8 would move a short array off its heap. */
export function writeNumber(out: Uint8Array, value: number, end = out.length): Uint8Array {
  writeU32(out, end - 8, Math.floor(value / 2 ** 32));
  return writeU32(out, end - 4, value);
}

function writeU32(out: Uint8Array, at: number, value: number): Uint8Array {
  for (let i = 0; i < 4; i++) out[at + i] = value >>> (24 - 8 * i);
  return out;
}

function readNumber(bytes: Uint8Array, start: number, end: number): number {
  assert(bytes.length >= end, "a number has all its bytes", { length: bytes.length, end });
  let value = 0;
  for (let at = start; at < end; at++) value = value * 256 + (bytes[at] as number);
  return value;
}
