// gzip for response bodies, off the main thread, at the level that costs least per byte saved.
import { pipeline, Readable } from "node:stream";
import { promisify } from "node:util";
import { constants, crc32, createGzip, deflateRawSync, gzip } from "node:zlib";

const deflate = promisify(gzip);
/** Each piece of output takes a turn of the event loop, which is long on a busy server. */
const chunkSize = 256 * 1024;
const gzipHeader = Uint8Array.of(0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 0xff);
const emptyBlock = Uint8Array.of(0, 0, 0, 0xff, 0xff);
const lastBlock = Uint8Array.of(1, 0, 0, 0xff, 0xff);
const storedBlockBytesMax = 0xffff;

/** The bytes in gzip form. */
export async function compressGzip(bytes: Uint8Array): Promise<Uint8Array> {
  return deflate(bytes, { level: 1 });
}

/** Compresses a stream of chunks. Cancelling the reader also stops the source. */
export function compressGzipPieces(pieces: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
  // A failure reaches the reader through the last stream.
  return pipeline(Readable.from(pieces), createGzip({ level: 1, chunkSize }), () => undefined);
}

/**
 * One gzip stream that is written in pieces, each of which a reader can decode at once. The pieces are compressed
 * independently, so an open stream holds no compressor, which would take about 256 KiB.
 */
export class GzipStream {
  #isStarted = false;
  #crc = 0;
  #length = 0;

  compress(bytes: Uint8Array): Uint8Array {
    return this.#piece(bytes, [deflateRawSync(bytes, { level: 1, finishFlush: constants.Z_SYNC_FLUSH })]);
  }

  /** Adds the bytes as they are, in stored blocks (RFC 1951, section 3.2.4). */
  store(bytes: Uint8Array): Uint8Array {
    const blocks: Uint8Array[] = [];
    for (let at = 0; at < bytes.length; at += storedBlockBytesMax) {
      const block = bytes.subarray(at, at + storedBlockBytesMax);
      const { length } = block;
      blocks.push(Uint8Array.of(0, length, length >> 8, ~length, ~length >> 8), block);
    }
    // Go's reader hands over what it has decoded only at an empty block.
    return this.#piece(bytes, [...blocks, emptyBlock]);
  }

  end(): Uint8Array {
    const trailer = Buffer.alloc(8);
    trailer.writeUInt32LE(this.#crc, 0);
    trailer.writeUInt32LE(this.#length % 2 ** 32, 4);
    return this.#piece(new Uint8Array(0), [lastBlock, trailer]);
  }

  #piece(plain: Uint8Array, encoded: readonly Uint8Array[]): Uint8Array {
    if (plain.length > 0) this.#crc = crc32(plain, this.#crc);
    this.#length += plain.length;
    const parts = this.#isStarted ? encoded : [gzipHeader, ...encoded];
    this.#isStarted = true;
    return Buffer.concat(parts);
  }
}
