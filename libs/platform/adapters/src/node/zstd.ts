// The Compression port over Node's zstd: at its default level, or at level 1 for bytes that look like ciphertext.
import { constants, zstdCompressSync, zstdDecompressSync, type ZstdOptions } from "node:zlib";
import type { Compression } from "@keelson/ports";

export function createZstd(): Compression {
  return {
    // With the size known, zstd allocates tables that fit it and not its default window.
    compress: (bytes) => {
      const options = { pledgedSrcSize: bytes.length };
      if (!looksRandom(bytes)) return run(zstdCompressSync, bytes, options);
      // Bytes that do not compress would otherwise come out in many small buffers, which are then joined.
      return run(zstdCompressSync, bytes, { ...options, params: fastest, chunkSize: bytes.length + frameSpareBytes });
    },
    decompress: (bytes, length) => {
      const chunkSize = Math.max(length + 1, constants.Z_MIN_CHUNK);
      try {
        const result = run(zstdDecompressSync, bytes, { chunkSize, maxOutputLength: length + 1 });
        return result.length === length ? result : undefined;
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

/** What Node returns with the option `info`: the output, and the stream that made it. */
type ResultWithEngine = { readonly buffer: Buffer; readonly engine: { _outBuffer?: Buffer | undefined } };

/**
 * Node makes a stream for each call, which only a full collection frees. That stream refers to its output, so without
 * the assignment below every block would stay in memory until then, and their sum would soon force that collection.
 */
function run(codec: typeof zstdCompressSync, bytes: Uint8Array, options: ZstdOptions): Uint8Array {
  const { buffer, engine } = codec(bytes, { ...options, info: true }) as unknown as ResultWithEngine;
  engine._outBuffer = undefined;
  // Views of a Uint8Array are cheaper to make than those of a Buffer.
  return new Uint8Array(buffer.buffer, buffer.byteOffset, buffer.length);
}
