// Reads a file of the log for a copy on another member. Each live entry is checked, so that damage does not spread. Freed
// entries become zeros, so that no erased or compacted value leaves with the file.
import type { StorageFiles } from "@keelson/ports";
import { damagedFile, LogFile } from "./log-file.ts";

/** The constructor and `read` throw AppError `storage.damaged`. */
export class FileCopy {
  readonly #file: LogFile;
  #offset = 0;
  /** The first entry that has not been read to its end. */
  #slot = 0;

  /** `row` is the file's row of the manifest, which says what is freed. */
  constructor(row: Uint8Array, files: Pick<StorageFiles, "open">) {
    this.#file = LogFile.fromRow(row, { open: (name) => files.open(name), damaged: damagedFile });
  }

  get bytesLeft(): number {
    return this.#file.facts.size - this.#offset;
  }

  /** Fills `out` with the next bytes, which must be at most `bytesLeft`. */
  read(out: Uint8Array): void {
    const file = this.#file;
    const from = this.#offset;
    if (from === 0) file.checkTable();
    out.set(file.readUnchecked(from, out.length));
    this.#offset += out.length;
    for (; this.#slot < file.facts.entries; this.#slot++) {
      const start = file.startOf(this.#slot);
      if (start >= this.#offset) return;
      const end = file.startOf(this.#slot + 1);
      if (file.isFreed(this.#slot)) out.fill(0, Math.max(start - from, 0), end - from);
      else if (start >= from) file.read(this.#slot);
      if (end > this.#offset) return;
    }
  }
}
