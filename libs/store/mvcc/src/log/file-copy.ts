// Reads a file of the log for a copy on another member. Each live entry is checked, so that damage does not spread. Freed
// entries become zeros, so that no erased or compacted value leaves with the file.
import { AppError, must } from "@keelson/base";
import type { StorageFiles, StoredFile } from "@keelson/ports";
import { LogFile, slotBytes, slotFields } from "./log-file.ts";

/** The constructor and `read` throw AppError `storage.damaged`. */
export class FileCopy {
  readonly #file: LogFile;
  readonly #stored: StoredFile;
  #offset = 0;
  /** The first entry that has not been read to its end. */
  #slot = 0;

  /** `row` is the file's row of the manifest, which says what is freed. */
  constructor(row: Uint8Array, files: Pick<StorageFiles, "open">) {
    this.#file = LogFile.fromRow(row, {
      open: (name) => files.open(name),
      damaged: (name, problem) =>
        new AppError("storage.damaged", `the file ${name} of data/log is damaged, because ${problem}`),
    });
    this.#stored = must(files.open(this.#file.name), "the file was just opened");
  }

  get bytesLeft(): number {
    return this.#stored.size - this.#offset;
  }

  /** Fills `out` with the next bytes, which must be at most `bytesLeft`. */
  read(out: Uint8Array): void {
    const file = this.#file;
    const from = this.#offset;
    if (from === 0) file.checkTable();
    out.set(this.#stored.read(from, out.length));
    this.#offset += out.length;
    for (
      let start = this.#endOf(this.#slot - 1);
      this.#slot < file.facts.entries && start < this.#offset;
      this.#slot++
    ) {
      const end = this.#endOf(this.#slot);
      if (file.isFreed(this.#slot)) out.fill(0, Math.max(start - from, 0), end - from);
      else if (start >= from) file.read(this.#slot);
      if (end > this.#offset) return;
      start = end;
    }
  }

  #endOf(slot: number): number {
    const { size, entries } = this.#file.facts;
    return slot < 0 ? 0 : this.#stored.readU32(size - (entries - slot) * slotBytes + slotFields.end);
  }
}
