// Disk space that is allocated to an lmdb file before lmdb needs it.
//
// lmdb must not meet a full disk: on a failed page write, lmdb-js 3.5.6 overruns a heap buffer and rejects a promise
// that nobody can handle. Checking the free space first does not prevent that, because another program can take the
// space during the commit, and a user's quota is not reported at all. So the file is extended first, which can fail
// without harm, and lmdb then only overwrites that space. A copy-on-write file system gives no such guarantee.
import { statSync, truncateSync } from "node:fs";
import { open, truncate } from "node:fs/promises";
import { join } from "node:path";
import { fallocate } from "../node/fallocate.ts";
import { isOutOfSpace } from "../node/free-space.ts";
import { fallocateBytesMin, reservePieceBytes, reserveWriteBytesMax } from "./limits.ts";

export class FileReserve {
  readonly #path: string;
  readonly #allocate: typeof fallocate;
  #fileBytes: number;
  #hasExtended = false;

  /** `directory` holds an open environment. */
  constructor(directory: string, allocate = fallocate) {
    this.#allocate = allocate;
    this.#path = join(directory, "data.mdb");
    this.#fileBytes = statSync(this.#path).size;
  }

  /** The size up to which the file can be written without more disk space. */
  get fileBytes(): number {
    return this.#fileBytes;
  }

  /** Extends the file to this size, or returns false if the disk is full. */
  async extendTo(bytes: number): Promise<boolean> {
    // Appending cannot overwrite the pages that lmdb writes meanwhile, as it does when a table is created.
    const file = await open(this.#path, "a");
    try {
      const missing = { offset: this.#fileBytes, length: bytes - this.#fileBytes };
      if (bytes >= fallocateBytesMin) await this.#allocate(file.fd, missing);
      // What is still missing is written as zeros, which every file system can do.
      this.#fileBytes = (await file.stat()).size;
      this.#hasExtended = true;
      const zeros = new Uint8Array(reservePieceBytes);
      while (this.#fileBytes < bytes) {
        const length = Math.min(reserveWriteBytesMax, bytes - this.#fileBytes);
        const pieces: Uint8Array[] = [];
        for (let left = length; left > 0; left -= zeros.length) pieces.push(zeros.subarray(0, left));
        this.#fileBytes += (await file.writev(pieces)).bytesWritten;
      }
      return true;
    } catch (error) {
      if (isOutOfSpace(error)) return false;
      throw error;
    } finally {
      await file.close();
    }
  }

  /** Gives back the space beyond this size. It is synchronous, so that lmdb cannot come to use that space meanwhile. */
  shrinkTo(bytes: number): void {
    if (bytes >= this.#fileBytes) return;
    truncateSync(this.#path, bytes);
    this.#fileBytes = bytes;
  }

  /** Gives back the space beyond the database's size, unless nothing was reserved here. The environment must be closed. */
  async release(databaseBytes: number): Promise<void> {
    if (this.#hasExtended && this.#fileBytes > databaseBytes) await truncate(this.#path, databaseBytes);
  }
}
