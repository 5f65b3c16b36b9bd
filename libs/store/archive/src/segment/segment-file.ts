// An open segment file. Opening reads only its ends; the index is read on first use and then kept, and blocks are read
// as they are needed. Every read checks its checksum and throws AppError `archive.damaged`.
import { AppError, compareBytes, firstPassing } from "@keelson/base";
import type { Compression, Disk, DiskFile } from "@keelson/ports";
import type { KeyRange, LogRow, SegmentSummary } from "../contract.ts";
import { isBefore, isSingleKey } from "../key-range.ts";
import { decodeFooter, decodeIndex, type Footer, footerBytes, marker, PartDecoder } from "./frame.ts";
import type { KeyBlock, LogBlock, Part, SegmentIndex } from "./frame.ts";
import { BlockValues, type ChangeHead, decodeHeads, mayHaveKey } from "./key-block.ts";
import { decodeLogBlock, keysOf, type OpenedRow, openLogBlock } from "./log-block.ts";

export interface SegmentFileOptions {
  readonly disk: Disk;
  readonly compression: Compression;
  /** What errors call it. */
  readonly name: string;
  /** Called before a read throws `archive.damaged`. */
  readonly onDamage: (segment: SegmentFile, error: AppError) => void;
}

export class SegmentFile {
  readonly name: string;
  readonly summary: SegmentSummary;
  readonly bytes: number;
  /** Differs between two segments with the same name and other contents. */
  readonly id: string;
  readonly #file: DiskFile;
  readonly #parts: PartDecoder;
  readonly #indexPart: Part;
  readonly #onDamage: SegmentFileOptions["onDamage"];
  #index: SegmentIndex | undefined;
  #users = 1;

  /** Throws like `decodeFooter`, or the disk's error. */
  static async open(path: string, options: SegmentFileOptions): Promise<SegmentFile> {
    const file = await options.disk.open(path);
    try {
      const size = await file.size();
      const head = await file.read(0, marker.length);
      const tail = await file.read(Math.max(0, size - footerBytes), footerBytes);
      return new SegmentFile(file, decodeFooter(options.name, { head, tail, size }), options);
    } catch (error) {
      await file.close();
      throw error;
    }
  }

  private constructor(file: DiskFile, { summary, index }: Footer, options: SegmentFileOptions) {
    this.name = options.name;
    this.summary = summary;
    this.bytes = index.offset + index.length + footerBytes;
    this.id = `${options.name}@${index.checksum.toString(16)}`;
    this.#file = file;
    this.#parts = new PartDecoder(options.name, options.compression);
    this.#indexPart = index;
    this.#onDamage = options.onDamage;
  }

  /** Keeps the file open until one more `release`, even if it is removed meanwhile. */
  retain(): void {
    this.#users++;
  }

  async release(): Promise<void> {
    if (--this.#users === 0) await this.#file.close();
  }

  async index(): Promise<SegmentIndex> {
    this.#index ??= await this.#decode(this.#indexPart, decodeIndex);
    return this.#index;
  }

  /** The key blocks that may have a change of a key in `range`, in order. */
  async blocksOf(range: KeyRange): Promise<KeyBlock[]> {
    const { keys } = await this.index();
    const start = firstWhere(keys, ({ lastKey }) => compareBytes(lastKey, range.from) >= 0);
    const end = firstWhere(keys, ({ firstKey }) => !isBefore(firstKey, range.to));
    const blocks = keys.slice(start, end);
    return isSingleKey(range) ? blocks.filter((block) => mayHaveKey(block, range.from)) : blocks;
  }

  rows(block: LogBlock): Promise<LogRow[]> {
    return this.#decode(block.part, decodeLogBlock);
  }

  openRows(block: LogBlock): Promise<OpenedRow[]> {
    return this.#decode(block.part, (plain) => openLogBlock(plain, block.rows));
  }

  /** The keys of one of its rows, from the position `first` on. */
  *keys(row: OpenedRow, first = 0): Generator<LogRow["keys"][number], void> {
    const keys = keysOf(row, first);
    const read = (): ReturnType<typeof keys.next> => keys.next();
    for (let next = this.checking(read); next.done !== true; next = this.checking(read)) yield next.value;
  }

  heads(block: KeyBlock): Promise<ChangeHead[]> {
    return this.#decode(block.heads, decodeHeads);
  }

  values(block: KeyBlock): Promise<BlockValues> {
    return this.#decode(block.values, (plain) => new BlockValues(plain));
  }

  /** A part as it is stored, checked but not decompressed. */
  async stored(part: Part): Promise<Uint8Array> {
    const bytes = await this.read(part.offset, part.length);
    this.checking(() => this.#parts.check(part, bytes));
    return bytes;
  }

  /** Bytes of the file, unchecked. */
  read(offset: number, length: number): Promise<Uint8Array> {
    return this.#file.read(offset, length);
  }

  /** Checks every checksum against what is on the disk now. */
  async verify(): Promise<void> {
    const head = await this.read(0, marker.length);
    const tail = await this.read(this.bytes - footerBytes, footerBytes);
    this.checking(() => decodeFooter(this.name, { head, tail, size: this.bytes }));
    const { log, keys } = await this.#decode(this.#indexPart, decodeIndex);
    for (const part of [...log.map((block) => block.part), ...keys.flatMap(({ heads, values }) => [heads, values])])
      await this.stored(part);
  }

  /** Runs code that interprets this segment's bytes, and reports its failure as damage. */
  checking<T>(interpret: () => T): T {
    try {
      return this.#parts.parsing(interpret);
    } catch (error) {
      if (error instanceof AppError) this.#onDamage(this, error);
      throw error;
    }
  }

  async #decode<T>(part: Part, parse: (plain: Uint8Array) => T): Promise<T> {
    const bytes = await this.read(part.offset, part.length);
    return this.checking(() => this.#parts.decode(part, bytes, parse));
  }
}

/** The index of the first item that passes a test which all later ones pass too; the length if none does. */
export function firstWhere<T>(items: readonly T[], passes: (item: T) => boolean): number {
  return firstPassing(0, items.length, (at) => passes(items[at] as T));
}
