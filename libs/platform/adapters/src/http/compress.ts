// gzip for response bodies, off the main thread, at the level that costs least per byte saved.
import { pipeline, Readable } from "node:stream";
import { promisify } from "node:util";
import { createGzip, gzip } from "node:zlib";

const deflate = promisify(gzip);
/** Each piece of output takes a turn of the event loop, which is long on a busy server. */
const chunkSize = 256 * 1024;

/** The bytes in gzip form. */
export async function compressGzip(bytes: Uint8Array): Promise<Uint8Array> {
  return deflate(bytes, { level: 1 });
}

/** Compresses a stream of chunks. Cancelling the reader also stops the source. */
export function compressGzipPieces(pieces: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
  // A failure reaches the reader through the last stream.
  return pipeline(Readable.from(pieces), createGzip({ level: 1, chunkSize }), () => undefined);
}
