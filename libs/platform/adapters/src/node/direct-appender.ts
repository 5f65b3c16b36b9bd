// Appends to a zero-filled file with O_DIRECT and O_DSYNC. Through the page cache, each byte of a log is copied twice,
// as a zero and as data, into pages that are never read. Direct I/O takes only whole blocks from aligned memory, so
// each write begins with the part of its first block that was written before, and ends with zeros.
import { constants } from "node:fs";
import { type FileHandle, open } from "node:fs/promises";
import { writeAll } from "./write-all.ts";

const blockBytes = 4096;
const zeroFillBytes = 1024 * 1024;
/** After a larger write, the buffer shrinks to this size. */
const bufferKeptBytes = 1024 * 1024;

export class DirectAppender {
  readonly #handle: FileHandle;
  readonly #fileBytes: number;
  /** Begins with the written part of the block that `#end` is in. */
  readonly #buffer: ArrayBuffer;
  #end = 0;

  /** Fills the file with `length` zeros, which are not synced yet. Undefined if it does not support direct I/O. */
  static async preallocate(path: string, length: number): Promise<DirectAppender | undefined> {
    if (length % blockBytes !== 0 || !("O_DIRECT" in constants)) return undefined;
    const flags = constants.O_WRONLY | constants.O_DIRECT;
    try {
      await fillWithZeros(await open(path, flags), length);
      return new DirectAppender(await open(path, flags | constants.O_DSYNC), length);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === "EINVAL") return undefined;
      throw error;
    }
  }

  private constructor(handle: FileHandle, fileBytes: number) {
    this.#handle = handle;
    this.#fileBytes = fileBytes;
    this.#buffer = pageAligned(0, fileBytes);
  }

  /** Whether such a write continues the last one, and stays within the zeros. */
  fits(offset: number, length: number): boolean {
    return offset === this.#end && offset + length <= this.#fileBytes;
  }

  /** One at a time. After a failure, the same bytes may be appended again. */
  async append(bytes: Uint8Array): Promise<void> {
    const head = this.#end % blockBytes;
    const used = head + bytes.length;
    const padded = Math.ceil(used / blockBytes) * blockBytes;
    if (padded > this.#buffer.byteLength) this.#buffer.resize(padded);
    const blocks = new Uint8Array(this.#buffer, 0, padded);
    blocks.set(bytes, head);
    blocks.fill(0, used);
    await writeAll(this.#handle, blocks, this.#end - head);
    this.#end += bytes.length;
    blocks.copyWithin(0, used - (used % blockBytes), used);
    if (padded > bufferKeptBytes) this.#buffer.resize(bufferKeptBytes);
  }

  async close(): Promise<void> {
    await this.#handle.close();
    this.#buffer.resize(0);
  }
}

/** Closes the file. The first write is a single block, so that a device with larger blocks fails here and not later. */
async function fillWithZeros(handle: FileHandle, length: number): Promise<void> {
  const zeros = pageAligned(zeroFillBytes, zeroFillBytes);
  try {
    for (let at = 0; at < length;) {
      const size = at === 0 ? blockBytes : Math.min(zeroFillBytes, length - at);
      await writeAll(handle, new Uint8Array(zeros, 0, size), at);
      at += size;
    }
  } finally {
    await handle.close();
  }
}

/** V8 maps pages of their own for a resizable buffer. Node.js has no other way to align memory. */
function pageAligned(length: number, maxByteLength: number): ArrayBuffer {
  return new ArrayBuffer(length, { maxByteLength });
}
