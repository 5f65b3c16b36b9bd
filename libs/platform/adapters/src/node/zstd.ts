// The Compression port over Node's zstd: at its default level, or at level 1 for bytes that look like ciphertext.
import { constants, zstdCompressSync, zstdDecompressSync } from "node:zlib";
import type { Compression } from "@keelson/ports";

export function createZstd(): Compression {
  return {
    // With the size known, zstd allocates tables that fit it and not its default window.
    compress: (bytes) => {
      const options = { pledgedSrcSize: bytes.length };
      if (!looksRandom(bytes)) return plain(zstdCompressSync(bytes, options));
      // Bytes that do not compress would otherwise come out in many small buffers, which are then joined.
      return plain(zstdCompressSync(bytes, { ...options, params: fastest, chunkSize: bytes.length + frameSpareBytes }));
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

const fastest = { [constants.ZSTD_c_compressionLevel]: 1 };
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
