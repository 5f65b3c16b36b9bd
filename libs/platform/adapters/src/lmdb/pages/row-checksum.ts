// The checksum of a row, which binds its value to its key and its table. The database's checksum is the sum of those of its
// rows, modulo 2^32. It does not depend on how rows are spread over pages, and a commit can update it from its changes alone.
// Checksums are signed here, because V8 stores such numbers without an allocation.
import { crc32c, utf8 } from "@keelson/base";

export function tableSeed(name: string): number {
  return crc32c(utf8(name)) | 0;
}

/** The checksum of a row that is all in `bytes`: its key from `start` to `keyEnd`, and then its value up to `end`. */
export function checksumInPage(seed: number, bytes: Uint8Array, start: number, keyEnd: number, end: number): number {
  return crc32c(bytes, seed + keyEnd - start, start, end) | 0;
}

export function checksumOfRow(seed: number, key: Uint8Array, value: Uint8Array): number {
  return crc32c(value, crc32c(key, seed + key.length)) | 0;
}
