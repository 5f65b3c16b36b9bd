// Reads a file of the log for a copy on another member. The bytes are checked after they were copied, so that no damage
// spreads, whenever it happens. Freed entries become zeros, so that no erased or compacted value leaves with the file.
import { crc32c, crc32cAgain } from "@keelson/base";
import { DamageError, type StorageFiles } from "@keelson/ports";
import { LogFile } from "./log-file.ts";

/** The constructor and `read` throw DamageError, which nobody else is told. */
export class FileCopy {
  readonly #file: LogFile;
  #offset = 0;
  /** The first entry that has not been read to its end, and the checksum of what has been read of it. */
  #slot = 0;
  #entryChecksum = 0;
  #tableChecksum = 0;

  /** `row` is the file's row of the manifest, which says what is freed. */
  constructor(row: Uint8Array, files: Pick<StorageFiles, "open">) {
    this.#file = LogFile.fromRow(row, {
      open: (name) => files.open(name),
      damaged: (damage) => new DamageError(damage),
    });
  }

  get bytesLeft(): number {
    return this.#file.facts.size - this.#offset;
  }

  /**
   * Fills `out` with the next bytes, which must be at most `bytesLeft`, and returns their CRC-32C, continued from `seed`. The
   * file is sound only if the last call returns.
   */
  read(out: Uint8Array, seed = 0): number {
    const file = this.#file;
    const from = this.#offset;
    if (from === 0) file.checkTable();
    out.set(file.readUnchecked(from, out.length));
    this.#offset += out.length;
    const checksum = this.#checkEntries(out, from, seed);
    const table = out.subarray(Math.max(file.tableAt - from, 0));
    this.#tableChecksum = crc32c(table, this.#tableChecksum);
    if (this.bytesLeft === 0 && this.#tableChecksum !== file.facts.tableChecksum)
      throw file.damaged("its table has a wrong checksum");
    return crc32c(table, checksum);
  }

  /** `out` has the file's bytes from the offset `from` on. Returns the CRC-32C of those that are in entries. */
  #checkEntries(out: Uint8Array, from: number, seed: number): number {
    const file = this.#file;
    let checksum = seed;
    for (; this.#slot < file.facts.entries; this.#slot++) {
      const slot = this.#slot;
      const start = file.startOf(slot) - from;
      if (start >= out.length) break;
      const end = file.startOf(slot + 1) - from;
      const isFreed = file.isFreed(slot);
      const piece = out.subarray(Math.max(start, 0), end);
      if (isFreed) piece.fill(0);
      const entrySeed = start >= 0 ? file.checksumSeedAt(slot) : this.#entryChecksum;
      this.#entryChecksum = crc32c(piece, entrySeed);
      checksum = crc32cAgain(piece, checksum, { seed: entrySeed, crc: this.#entryChecksum });
      if (end > out.length) break;
      if (!isFreed && this.#entryChecksum !== file.checksumAt(slot)) throw file.damagedEntry(slot);
    }
    return checksum;
  }
}
