// The Compression port over Node's zstd, at its default level.
import { constants, zstdCompressSync, zstdDecompressSync } from "node:zlib";
import type { Compression } from "@keelson/ports";

export function createZstd(): Compression {
  return {
    // With the size known, zstd allocates tables that fit it and not its default window.
    compress: (bytes) => {
      // Bytes that do not compress would otherwise come out in many small buffers, which are then joined.
      const chunkSize = looksRandom(bytes) ? bytes.length + frameSpareBytes : constants.Z_DEFAULT_CHUNK;
      return plain(zstdCompressSync(bytes, { pledgedSrcSize: bytes.length, chunkSize }));
    },
    decompress: (bytes, length) => {
      const chunkSize = Math.max(length + 1, constants.Z_MIN_CHUNK);
      try {
        const result = zstdDecompressSync(bytes, { chunkSize, maxOutputLength: length + 1 });
        return result.length === length ? plain(result) : undefined;
      } catch {
        return undefined; // not a zstd frame, or longer than `length`
      }
    },
  };
}

const frameSpareBytes = 1024;
const sampleBytes = 256;

/** Half of all random bytes have their high bit set, and few of those in text do. */
function looksRandom(bytes: Uint8Array): boolean {
  let high = 0;
  for (let i = 0; i < sampleBytes; i++) high += (bytes[Math.floor((i * bytes.length) / sampleBytes)] ?? 0) >> 7;
  return high > 0.4 * sampleBytes;
}

/** Views of a Uint8Array are cheaper to make than those of a Buffer. */
function plain(buffer: Buffer): Uint8Array {
  return new Uint8Array(buffer.buffer, buffer.byteOffset, buffer.length);
}
