// Collects the entries of one file of the log in memory (log-file.ts has the format).
import { crc32c, crc32cAgain } from "@keelson/base";
import { GrowingBytes } from "../growing-bytes.ts";
import { readU32, writeU32 } from "../segment.ts";
import { checksumOfEntry, type FileFacts, slotBytes, slotFields } from "./log-file.ts";

export class FileBuilder {
  readonly #data: GrowingBytes;
  readonly #table = new GrowingBytes();
  readonly #slot = new Uint8Array(slotBytes);
  #firstId = 0;
  #lastId = 0;

  constructor(expectedBytes = 0) {
    this.#data = new GrowingBytes(expectedBytes);
  }

  get entries(): number {
    return this.#table.length / slotBytes;
  }
  get size(): number {
    return this.#data.length + this.#table.length;
  }

  /** Copies an entry, whose ID must be above those before it. One from another file keeps its checksum. */
  add(id: number, bytes: Uint8Array, checksum = checksumOfEntry(id, bytes)): void {
    if (this.entries === 0) this.#firstId = id;
    this.#lastId = id;
    this.#data.append(bytes);
    writeU32(this.#slot, slotFields.id, id - this.#firstId);
    writeU32(this.#slot, slotFields.end, this.#data.length);
    writeU32(this.#slot, slotFields.checksum, checksum);
    this.#table.append(this.#slot);
  }

  /** Continues a CRC-32C over `bytes`, which must be those of the last entry. */
  continueChecksum(bytes: Uint8Array, seed: number): number {
    return crc32cAgain(bytes, seed, { seed: this.#lastId, crc: readU32(this.#slot, slotFields.checksum) });
  }

  read(slot: number): Uint8Array {
    const table = this.#table.view();
    const endAt = slot * slotBytes + slotFields.end;
    return this.#data.view(slot === 0 ? 0 : readU32(table, endAt - slotBytes), readU32(table, endAt));
  }

  /** Returns the file, and begins another in the same memory. The parts are valid until the next `add`. */
  finish(sequence: number): { readonly facts: FileFacts; readonly parts: readonly Uint8Array[] } {
    const { entries, size } = this;
    const parts = [this.#data.view(), this.#table.view()];
    const tableChecksum = crc32c(this.#table.view());
    this.#data.length = 0;
    this.#table.length = 0;
    return { facts: { sequence, firstId: this.#firstId, lastId: this.#lastId, entries, size, tableChecksum }, parts };
  }
}
