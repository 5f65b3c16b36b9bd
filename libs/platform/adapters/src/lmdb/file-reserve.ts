// Disk space that is allocated to an lmdb file before lmdb needs it.
//
// lmdb must not meet a full disk: on a failed page write, lmdb-js 3.5.6 overruns a heap buffer and rejects a promise
// that nobody can handle. Checking the free space first does not prevent that, because another program can take the
// space during the commit, and a user's quota is not reported at all. So the file is extended with zeros first, which
// can fail without harm, and lmdb then only overwrites them. A copy-on-write file system gives no such guarantee.
import { statSync } from "node:fs";
import { open, truncate } from "node:fs/promises";
import { join } from "node:path";
import { isOutOfSpace } from "../node/free-space.ts";
import { reservePieceBytes, reserveWriteBytesMax } from "./limits.ts";

export class FileReserve {
  readonly #path: string;
  #fileBytes: number;
  #hasExtended = false;

  /** `directory` holds an open environment. */
  constructor(directory: string) {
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

  /** Gives back the space beyond the database's size, unless nothing was reserved here. The environment must be closed. */
  async release(databaseBytes: number): Promise<void> {
    if (this.#hasExtended && this.#fileBytes > databaseBytes) await truncate(this.#path, databaseBytes);
  }
}
