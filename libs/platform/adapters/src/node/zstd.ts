// The Compression port over Node's zstd, at its default level.
import { constants, zstdCompressSync, zstdDecompressSync } from "node:zlib";
import type { Compression } from "@keelson/ports";

export function createZstd(): Compression {
  return {
    // With the size known, zstd allocates tables that fit it and not its default window.
    compress: (bytes) => plain(zstdCompressSync(bytes, { pledgedSrcSize: bytes.length })),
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

/** Views of a Uint8Array are cheaper to make than those of a Buffer. */
function plain(buffer: Buffer): Uint8Array {
  return new Uint8Array(buffer.buffer, buffer.byteOffset, buffer.length);
}
