// The value log: entries of bytes in immutable files. An entry is a value or a piece of the revisions' records.
// It keeps its ID for life, so a file can be rewritten without its freed entries, and nothing that refers to the others
// changes. The manifest, a row for each file, is committed together with the rows that hold those IDs.
// Methods that change the log run inside a write.
//
// Invariants:
//   1. The files' ranges of IDs ascend and do not overlap. The entries that are in no file yet come after all of them.
//   2. No ID and no sequence number is given out twice: the counters are beyond every file, and are committed with it.
//   3. A file has a live entry. It is removed with its last one.
//   4. A rewrite keeps every live entry of its sources.
//   5. After `settle`, every live entry is in a file, and the manifest lists exactly those files.
import { assert, concatBytes, firstPassing, must, prefixEnd } from "@keelson/base";
import { DamageError, type DamageListener, type OrderedTable } from "@keelson/ports";
import { ByteReader, storepb } from "@keelson/wire";
import { valueNameOf } from "../key-value-bytes.ts";
import { logFileBytes, logFileEntriesMax } from "../limits.ts";
import { decodeU64, encodeU64 } from "../row-keys.ts";
import { FileBuilder } from "./file-builder.ts";
import type { GenerationFiles } from "./generation-files.ts";
import { fileName, type FileSource, LogFile, readFacts, slotBytes } from "./log-file.ts";

/** The manifest shares the table of the metadata. A file's row has this prefix, then its first ID. */
const filePrefix = Uint8Array.of(3);
/** This row holds the next ID, the next sequence number, `purgedRevision` and `purgeRoundId`. */
const countersKey = Uint8Array.of(4);
/** Members exchange a copy only if they agree on this. It changes with a copy's frames, and with the layout of any row or file. */
const copyVersion = 1;

/** All files of the log, and the names of those that the receiver has. */
export type FilesToCopy = { readonly files: readonly LogFile[]; readonly offered: ReadonlySet<string> };

/** The size of all files that a manifest lists. They need not exist. */
export function listedFileBytes(manifest: OrderedTable): number {
  let bytes = 0;
  for (const { value } of manifest.range(filePrefix, prefixEnd(filePrefix)))
    bytes += readFacts(new ByteReader(value)).size;
  return bytes;
}

export class EntryLog {
  /** The files were marked to be purged for the erasures up to this revision. */
  purgedRevision = 0;
  /** The round in which each file is purged in turn continues after this ID. */
  purgeRoundId = 0;
  readonly #manifest: OrderedTable;
  readonly #storage: GenerationFiles;
  readonly #source: FileSource;
  /** By ID. */
  readonly #files: LogFile[] = [];
  /** The files whose rows are out of date. */
  readonly #changed = new Set<LogFile>();
  /** The newest entries, which are in no file yet, and the IDs of those that have been freed. */
  readonly #open = new FileBuilder();
  readonly #freedInOpen = new Set<number>();
  /** An ID is never given out twice, because the sweep may free an entry again after a restart. */
  #nextId = 1;
  #nextSequence = 1;
  #freedBytes = 0;

  /** Throws DamageError if a file is missing or has another size. */
  constructor(manifest: OrderedTable, storage: GenerationFiles, onDamage?: DamageListener) {
    this.#manifest = manifest;
    this.#storage = storage;
    let isOpen = false;
    this.#source = {
      open: (name) => storage.open(name),
      damaged: (damage) => {
        const error = new DamageError({ ...damage, file: storage.pathOf(damage.file) });
        if (isOpen) onDamage?.(error);
        return error;
      },
    };
    const counters = manifest.get(countersKey);
    if (counters !== undefined) {
      this.#nextId = decodeU64(counters, 0);
      this.#nextSequence = decodeU64(counters, 8);
      this.purgedRevision = decodeU64(counters, 16);
      this.purgeRoundId = decodeU64(counters, 24);
    }
    for (const { value } of manifest.range(filePrefix, prefixEnd(filePrefix))) {
      this.#insert(this.#files.length, LogFile.fromRow(value, this.#source));
    }
    isOpen = true;
  }

  get files(): readonly LogFile[] {
    return this.#files;
  }
  /** The bytes of freed entries that the files still have. */
  get freedBytes(): number {
    return this.#freedBytes;
  }
  get unsettledBytes(): number {
    return this.#open.size;
  }
  get roomBytes(): number {
    return this.#storage.roomBytes;
  }

  /** The files that the manifest lacks. A crash leaves them, whole or torn, and they must go before the next one is made. */
  strayFiles(): readonly string[] {
    const known = new Set(this.#files.map(({ name }) => name));
    return this.#storage.list().filter((name) => !known.has(name));
  }

  /** What to ask of a leader. `offer` gets the names of the files, and returns those that need not be sent. */
  copyRequest(offer: (own: readonly string[]) => string[]): Uint8Array {
    const offeredFiles = offer(this.#files.map(({ name }) => name));
    return storepb.CopyRequest.encode({ version: copyVersion, offeredFiles });
  }

  /** Answers another member's request. Undefined if that member must get a dump, as one of data format 3 must. */
  filesToCopy(request: Uint8Array): FilesToCopy | undefined {
    const { version, offeredFiles } = storepb.CopyRequest.decode(request);
    return version === copyVersion ? { files: this.#files, offered: new Set(offeredFiles) } : undefined;
  }

  /** Copies the bytes into the log, and returns their ID. */
  append(bytes: Uint8Array): number {
    assert(bytes.length > 0, "an entry is not empty");
    const open = this.#open;
    if (open.size + bytes.length + slotBytes > logFileBytes || open.entries >= logFileEntriesMax) this.seal();
    open.add(this.#nextId, bytes);
    return this.#nextId++;
  }

  /** Continues a CRC-32C over the bytes that were just appended, without reading them again. */
  continueChecksum(bytes: Uint8Array, seed: number): number {
    return this.#open.continueChecksum(bytes, seed);
  }

  /**
   * Writes the entry's bytes to `out[at]`, or returns false once it is freed. The copy is checked, because a mapped file can
   * change at any moment. Throws DamageError, which names the value if the entry is that of the key-value `reference`.
   */
  copyTo(id: number, out: Uint8Array, at: number, reference?: Uint8Array): boolean {
    if (id >= this.#firstOpenId) {
      if (this.#freedInOpen.has(id)) return false;
      out.set(this.#open.read(id - this.#firstOpenId), at);
      return true;
    }
    const file = this.#fileOf(id);
    const slot = file?.find(id) ?? -1;
    if (file === undefined || slot < 0) return false;
    const bytes = file.entryUnchecked(slot);
    const fits = at + bytes.length <= out.length;
    if (fits) out.set(bytes, at);
    if (fits && file.isIntact(slot, out, at, at + bytes.length)) return true;
    throw file.damagedEntry(slot, reference && valueNameOf(reference));
  }

  /**
   * Gives a damaged entry its bytes back, in a new file. Returns false, and changes nothing, unless they are those that were
   * written. An entry that is intact or freed needs none. No rewrite may be under way.
   */
  restore(id: number, bytes: Uint8Array): boolean {
    const file = this.#fileOf(id);
    const slot = file?.find(id) ?? -1;
    if (file === undefined || slot < 0) return true;
    file.checkTable();
    const stored = file.entryUnchecked(slot);
    if (file.isIntact(slot, stored)) return true;
    if (bytes.length !== stored.length || !file.isIntact(slot, bytes)) return false;
    const sequence = this.#nextSequence++;
    this.#storage.create(fileName({ ...file.facts, sequence }), file.partsWith(slot, bytes));
    const restored = file.withSequence(sequence);
    restored.isSuspect = true; // damage seldom ends with an entry
    const at = this.#files.indexOf(file);
    this.#remove(file);
    this.#insert(at, restored);
    this.#changed.add(restored);
    return true;
  }

  /** False once the entry is freed. */
  has(id: number): boolean {
    return id >= this.#firstOpenId ? !this.#freedInOpen.has(id) : (this.#fileOf(id)?.find(id) ?? -1) >= 0;
  }

  /** The first file with an ID above this one. */
  fileAfter(id: number): LogFile | undefined {
    const files = this.#files;
    return files[firstPassing(0, files.length, (i) => (files[i] as LogFile).facts.lastId > id)];
  }

  /** Throws for an entry that must exist and was not found. Either its file is damaged, or that is a programming error. */
  missing(id: number): never {
    this.#fileOf(id)?.checkTable();
    assert(false, "an entry is not read after it was freed", { id });
  }

  /** Returns false if the entry was freed before. */
  free(id: number): boolean {
    if (id >= this.#firstOpenId) {
      const wasLive = !this.#freedInOpen.has(id);
      this.#freedInOpen.add(id);
      return wasLive;
    }
    const file = this.#fileOf(id);
    const slot = file?.find(id) ?? -1;
    if (file === undefined || slot < 0) return false;
    this.#freedBytes += file.free(slot);
    this.#changed.add(file);
    if (file.liveEntries === 0) this.#remove(file);
    return true;
  }

  /** Has the file rewritten if it has freed entries, also after a restart. */
  markForPurge(file: LogFile): void {
    if (file.freedBytes === 0) return;
    file.mustPurge = true;
    this.#changed.add(file);
  }

  /** Puts the entries that are in no file yet into one. */
  seal(): void {
    if (this.#open.entries === 0) return;
    this.#insert(this.#files.length, this.#create(this.#open));
    for (const id of this.#freedInOpen) this.free(id);
    this.#freedInOpen.clear();
  }

  /** Replaces adjacent files with one that has all their live entries. */
  replace(sources: readonly LogFile[], copy: FileBuilder): void {
    const at = this.#files.indexOf(must(sources[0], "a copy has a source"));
    assert(
      sources.every((source, i) => this.#files[at + i] === source),
      "the sources are adjacent files of the log",
    );
    const liveEntries = sources.reduce((sum, source) => sum + source.liveEntries, 0);
    assert(copy.entries >= liveEntries, "a copy has every live entry", { copied: copy.entries, liveEntries });
    for (const source of sources) this.#remove(source);
    this.#insert(at, this.#create(copy));
  }

  /** Makes the files and the manifest complete. Call it before each commit of the storage. */
  settle(): void {
    this.seal();
    for (const file of this.#changed) this.#manifest.put(rowKey(file), file.toRow());
    this.#changed.clear();
    this.#manifest.put(
      countersKey,
      concatBytes([this.#nextId, this.#nextSequence, this.purgedRevision, this.purgeRoundId].map(encodeU64)),
    );
  }

  get #firstOpenId(): number {
    return this.#nextId - this.#open.entries;
  }

  #create(builder: FileBuilder): LogFile {
    const { facts, parts } = builder.finish(this.#nextSequence++);
    this.#storage.create(fileName(facts), parts);
    const file = new LogFile(facts, this.#source);
    this.#changed.add(file);
    return file;
  }

  #insert(at: number, file: LogFile): void {
    const { firstId, lastId, sequence } = file.facts;
    const after = this.#files[at - 1]?.facts.lastId ?? 0;
    const before = this.#files[at]?.facts.firstId ?? this.#firstOpenId;
    assert(after < firstId && lastId < before, "the files' IDs do not overlap", { after, firstId, lastId, before });
    assert(sequence < this.#nextSequence, "a file's sequence number has been given out", { sequence });
    assert(file.liveEntries > 0, "a file has a live entry", { sequence });
    this.#files.splice(at, 0, file);
    this.#freedBytes += file.freedBytes;
  }

  #remove(file: LogFile): void {
    this.#files.splice(this.#files.indexOf(file), 1);
    file.isRemoved = true;
    this.#changed.delete(file);
    this.#freedBytes -= file.freedBytes;
    this.#manifest.delete(rowKey(file));
    this.#storage.remove(file.name);
  }

  /** The last file that begins at or before the ID, or else the first. */
  #fileOf(id: number): LogFile | undefined {
    const files = this.#files;
    return files[firstPassing(1, files.length, (i) => (files[i] as LogFile).facts.firstId > id) - 1];
  }
}

function rowKey({ facts }: LogFile): Uint8Array {
  return concatBytes([filePrefix, encodeU64(facts.firstId)]);
}
