// One immutable file of the log, and which of its entries have been freed.
//
//   the entries' bytes │ for each entry: u32 its ID minus the file's first, u32 where it ends, u32 checksum
//
// Numbers are little-endian, and IDs ascend. An entry's checksum is the CRC-32C of its bytes, continued from its ID, so
// it also fails if the table leads to another entry. Everything else about the file is in its row of the manifest:
//
//   varints: sequence, first ID, last ID, entries, size, the table's CRC-32C, freed entries, their bytes, 1 if it must be
//   purged │ if any entry is freed: one bit for each entry
import { AppError, crc32c, emptyBytes, firstPassing } from "@keelson/base";
import type { Damage, DamageError, StoredFile, ValueName } from "@keelson/ports";
import { ByteReader } from "@keelson/wire";
import { GrowingBytes } from "../growing-bytes.ts";

/** The bytes that each entry has in the table, and where its fields are. */
export const slotBytes = 12;
export const slotFields = { id: 0, end: 4, checksum: 8 } as const;

/** What never changes about a file. */
export interface FileFacts {
  /** Counts the files that the log has made. */
  readonly sequence: number;
  readonly firstId: number;
  readonly lastId: number;
  readonly entries: number;
  readonly size: number;
  readonly tableChecksum: number;
}

export interface FileSource {
  open(name: string): StoredFile | undefined;
  /** Reports damage to the file of the name `damage.file`, and returns the error to throw. */
  damaged(damage: Damage): DamageError;
}

export function checksumOfEntry(id: number, bytes: Uint8Array): number {
  return crc32c(bytes, id >>> 0);
}

/** Files with different contents rarely have the same name, but they can: a name never proves that two are equal. */
export function fileName({ sequence, tableChecksum }: FileFacts): string {
  // Not ".log", which log shippers would collect and clean-up jobs would delete.
  return `${String(sequence).padStart(12, "0")}-${tableChecksum.toString(16).padStart(8, "0")}.dat`;
}

/** Reads the start of a file's row of the manifest. */
export function readFacts(row: ByteReader): FileFacts {
  const next = (): number => row.int64();
  return { sequence: next(), firstId: next(), lastId: next(), entries: next(), size: next(), tableChecksum: next() };
}

/** Its methods throw DamageError. A slot is an entry's position in the file. */
export class LogFile {
  readonly facts: FileFacts;
  readonly name: string;
  /** Where the entries end and the table begins. */
  readonly tableAt: number;
  /** Its freed entries must leave the disk, however few they are. */
  mustPurge = false;
  /** Damage has been met in it. The file is not rewritten until the scrubber finds it sound. */
  isSuspect = false;
  /** It is no longer part of the log, and must not be read. */
  isRemoved = false;
  readonly #source: FileSource;
  readonly #stored: StoredFile;
  #isTableChecked = false;
  #freed: Uint8Array = emptyBytes;
  #freedEntries = 0;
  #freedBytes = 0;

  static fromRow(row: Uint8Array, source: FileSource): LogFile {
    const reader = new ByteReader(row);
    const file = new LogFile(readFacts(reader), source);
    file.#freedEntries = reader.int64();
    file.#freedBytes = reader.int64();
    file.mustPurge = reader.bool();
    file.#freed = row.slice(reader.offset);
    return file;
  }

  constructor(facts: FileFacts, source: FileSource) {
    this.facts = facts;
    this.name = fileName(facts);
    this.#source = source;
    this.tableAt = facts.size - facts.entries * slotBytes;
    const stored = source.open(this.name);
    if (stored === undefined) throw this.damaged("it is missing");
    if (stored.size !== facts.size) throw this.damaged(`it has ${stored.size} bytes instead of ${facts.size}`);
    this.#stored = stored;
  }

  get freedBytes(): number {
    return this.#freedBytes;
  }
  get liveBytes(): number {
    return this.facts.size - this.#freedBytes;
  }
  get liveEntries(): number {
    return this.facts.entries - this.#freedEntries;
  }

  toRow(): Uint8Array {
    const { sequence, firstId, lastId, entries, size, tableChecksum } = this.facts;
    const row = new GrowingBytes();
    for (const number of [sequence, firstId, lastId, entries, size, tableChecksum]) row.appendVarint(number);
    for (const number of [this.#freedEntries, this.#freedBytes, Number(this.mustPurge)]) row.appendVarint(number);
    row.append(this.#freed);
    return row.view();
  }

  /** The slot of an entry; -1 if the file lacks it or it has been freed. */
  find(id: number): number {
    const { firstId, lastId, entries } = this.facts;
    if (id < firstId || id > lastId) return -1;
    if (!this.#isTableChecked) this.checkTable();
    // In a file that was never rewritten the IDs have no gaps.
    if (lastId - firstId < entries) return this.isFreed(id - firstId) ? -1 : id - firstId;
    const lowest = Math.max(0, entries - 1 - (lastId - id));
    const slot = firstPassing(lowest, Math.min(entries - 1, id - firstId), (one) => this.idAt(one) >= id);
    return this.idAt(slot) === id && !this.isFreed(slot) ? slot : -1;
  }

  idAt(slot: number): number {
    return this.facts.firstId + this.#field(slot, slotFields.id);
  }

  isFreed(slot: number): boolean {
    return this.#freedEntries > 0 && ((this.#freed[slot >> 3] as number) & (1 << (slot & 7))) !== 0;
  }

  /** The slots of the live entries. They end early if the file is removed meanwhile. */
  *liveSlots(): Generator<number, void> {
    if (!this.isRemoved) this.checkTable();
    for (let slot = 0; slot < this.facts.entries && !this.isRemoved; slot++) if (!this.isFreed(slot)) yield slot;
  }

  /** The entry's bytes, which are valid until the next use of any file. Copy them, and then check the copy. */
  entryUnchecked(slot: number): Uint8Array {
    const start = this.startOf(slot);
    const end = this.startOf(slot + 1);
    if (start >= end || end > this.tableAt) throw this.damaged(`entry ${this.idAt(slot)} has wrong bounds`);
    return this.readUnchecked(start, end - start);
  }

  /** Whether the bytes from `start` to `end` are those that were written as this entry. */
  isIntact(slot: number, bytes: Uint8Array, start = 0, end = bytes.length): boolean {
    return crc32c(bytes, this.checksumSeedAt(slot), start, end) === this.checksumAt(slot);
  }

  checksumAt(slot: number): number {
    return this.#field(slot, slotFields.checksum);
  }

  checksumSeedAt(slot: number): number {
    return this.idAt(slot) >>> 0;
  }

  /** Reports damage, and returns the error to throw. */
  damaged(problem: string, value?: ValueName): DamageError {
    return this.#source.damaged({ file: this.name, problem, value });
  }

  /** `damaged` for an entry that is not intact. It throws if the fault is in the table, and so not in one value. */
  damagedEntry(slot: number, value?: ValueName): DamageError {
    this.checkTable();
    this.isSuspect = true;
    return this.damaged(`the entry at byte ${this.startOf(slot)} has a wrong checksum`, value);
  }

  /** The parts of a file like this one, in which an entry has these bytes. The table, and so every checksum, stays. */
  partsWith(slot: number, bytes: Uint8Array): Uint8Array[] {
    const whole = new Uint8Array(this.readUnchecked(0, this.facts.size));
    return [whole.subarray(0, this.startOf(slot)), bytes, whole.subarray(this.startOf(slot + 1))];
  }

  /** A stored file with the same table, and the same entries freed. */
  withSequence(sequence: number): LogFile {
    const file = new LogFile({ ...this.facts, sequence }, this.#source);
    file.#freed = this.#freed;
    file.#freedEntries = this.#freedEntries;
    file.#freedBytes = this.#freedBytes;
    file.mustPurge = this.mustPurge;
    return file;
  }

  /** Any bytes of the file, valid as long as those of `entryUnchecked`. */
  readUnchecked(offset: number, length: number): Uint8Array {
    try {
      return this.#stored.read(offset, length);
    } catch (error) {
      throw this.#asDamage(error);
    }
  }

  /** Marks a live entry as freed, and returns the bytes that it takes. */
  free(slot: number): number {
    if (this.#freedEntries++ === 0) this.#freed = new Uint8Array(Math.ceil(this.facts.entries / 8));
    this.#freed[slot >> 3] = (this.#freed[slot >> 3] as number) | (1 << (slot & 7));
    const bytes = this.startOf(slot + 1) - this.startOf(slot) + slotBytes;
    if (bytes <= slotBytes || bytes > this.liveBytes) throw this.damaged("an entry has wrong bounds");
    this.#freedBytes += bytes;
    return bytes;
  }

  checkTable(): void {
    const { size, tableChecksum } = this.facts;
    if (crc32c(this.readUnchecked(this.tableAt, size - this.tableAt)) !== tableChecksum)
      throw this.damaged("its table has a wrong checksum");
    this.#isTableChecked = true;
  }

  checkPresence(): void {
    try {
      this.#stored.checkPresence?.();
    } catch (error) {
      throw this.#asDamage(error);
    }
  }

  /** Where an entry begins, which is where the one before it ends. */
  startOf(slot: number): number {
    return slot === 0 ? 0 : this.#field(slot - 1, slotFields.end);
  }

  #field(slot: number, field: number): number {
    try {
      return this.#stored.readU32(this.tableAt + slot * slotBytes + field);
    } catch (error) {
      throw this.#asDamage(error);
    }
  }

  /** A file that is gone, or that the disk cannot read, is as lost as one with wrong bytes. */
  #asDamage(error: unknown): unknown {
    const isLost = error instanceof AppError && error.code === "file.unreadable" && !error.retryable;
    return isLost ? this.damaged(`the member ${error.message}`) : error;
  }
}
