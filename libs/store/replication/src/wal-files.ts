// The WAL's segment files: reading them at startup, preallocating the next one, and removing old ones. A segment is
// zero-filled and its directory entry synced before the first record, so a write changes no metadata and a full disk
// fails here, not in the middle of a batch. The next segment is the reserve on which a member runs while its disk is full.
import { AppError, must } from "@keelson/base";
import type { Disk, DiskFile } from "@keelson/ports";
import {
  type DamageReport,
  describeDamage,
  isLoss,
  type LogOwner,
  LogRecovery,
  parseSegmentName,
  type RecoveredLog,
  sectorBytes,
  segmentName,
  type WalTail,
} from "@keelson/wal";
import { isDiskFull } from "./disk-space.ts";
import { zeroFillBytes } from "./limits.ts";

const copySuffix = ".broken";

export class WalFiles {
  readonly #disk: Disk;
  readonly #directory: string;
  readonly #segmentBytes: number;
  #prepared: Promise<DiskFile> | undefined;
  #preparedSequence = 0;
  #hasReserve = true;
  /** Segments that were found preallocated and never written. */
  readonly #unused = new Set<number>();

  constructor(disk: Disk, directory: string, segmentBytes: number) {
    this.#disk = disk;
    this.#directory = directory;
    this.#segmentBytes = segmentBytes;
  }

  /** False once the disk has had no room for the next segment, until it has for a later one. */
  get hasReserve(): boolean {
    return this.#hasReserve;
  }

  /** Reads the whole log. Throws AppError `wal.damaged` or `wal.foreign` and leaves the files as they are. */
  async recover(owner: LogOwner): Promise<RecoveredLog> {
    await this.#disk.makeDirectory(this.#directory);
    const recovery = new LogRecovery(owner);
    const sequences = await this.#sequences();
    // Read the next file while the current one is being scanned.
    let ahead = sequences[0] === undefined ? undefined : readFile(this.#disk, this.#path(sequences[0]));
    for (const [i, sequence] of sequences.entries()) {
      const bytes = must(await ahead, "a segment is read ahead");
      const following = sequences[i + 1];
      ahead = following === undefined ? undefined : readFile(this.#disk, this.#path(following));
      ahead?.catch(() => undefined); // the error surfaces where it is awaited
      const report = recovery.feed(sequence, bytes);
      if (bytes.length === this.#segmentBytes) this.#unused.add(sequence);
      if (report !== undefined) throw this.#unusable(report);
    }
    const result = recovery.finish();
    if (result.kind === "damaged") throw this.#unusable(result.report);
    for (const { sequence } of result.log.segments) this.#unused.delete(sequence);
    return result.log;
  }

  #unusable(report: DamageReport): AppError {
    const what = `${this.#directory}: ${describeDamage(report)}`;
    return new AppError(isLoss(report) ? "wal.damaged" : "wal.foreign", what, { details: { ...report } });
  }

  /**
   * Opens the last segment and zeroes the remains of a torn write. Rewrites the last batch: if its sync failed or never
   * finished, the page cache may show bytes that are not on disk, even after a later sync. All earlier batches were
   * synced before it began.
   */
  async reopen({ segment, offset, lastBatchOffset, torn }: WalTail): Promise<DiskFile> {
    const path = this.#path(segment);
    if (torn) await this.#keepCopy(segment);
    const file = await this.#disk.open(path);
    await closingOnError(file, async () => {
      if (torn || (await file.size()) < this.#segmentBytes) {
        await file.truncate(offset);
        await fillWithZeros(file, offset, this.#segmentBytes);
        await file.datasync();
      }
      const from = lastBatchOffset - (lastBatchOffset % sectorBytes);
      await file.writeDurably(await file.read(from, offset - from), from);
    });
    if (!this.#unused.has(segment + 1)) this.#prepare(segment + 1);
    return file;
  }

  /** A zero-filled segment with a durable name. Prepares the one after it in the background. */
  async next(sequence: number): Promise<DiskFile> {
    const prepared = this.#preparedSequence === sequence ? this.#prepared : undefined;
    this.#prepared = undefined;
    const ready = await prepared?.catch((error: unknown) => {
      if (!isDiskFull(error)) throw error; // otherwise there may be space by now
      return undefined;
    });
    const file = ready ?? (await this.#create(sequence));
    this.#prepare(sequence + 1);
    return file;
  }

  #prepare(sequence: number): void {
    this.#preparedSequence = sequence;
    this.#prepared = this.#create(sequence);
    this.#prepared.then(
      () => (this.#hasReserve = true),
      () => (this.#hasReserve = false), // the error surfaces when the segment is needed
    );
  }

  async remove(sequences: readonly number[]): Promise<void> {
    for (const sequence of sequences) await this.#disk.remove(this.#path(sequence));
    if (sequences.length > 0) await this.#disk.syncDirectory(this.#directory);
  }

  /** Removes the copies that `reopen` has kept of torn segments. */
  async removeCopies(): Promise<void> {
    const names = (await this.#disk.list(this.#directory)).filter((name) => name.endsWith(copySuffix));
    for (const name of names) await this.#disk.remove(`${this.#directory}/${name}`);
    if (names.length > 0) await this.#disk.syncDirectory(this.#directory);
  }

  async close(): Promise<void> {
    const file = await this.#prepared?.catch(() => undefined);
    await file?.close();
  }

  async #sequences(): Promise<number[]> {
    const names = await this.#disk.list(this.#directory);
    return names.flatMap((name) => parseSegmentName(name) ?? []).sort((a, b) => a - b);
  }

  async #create(sequence: number): Promise<DiskFile> {
    const file = await this.#disk.open(this.#path(sequence), { create: true });
    await closingOnError(file, async () => {
      // An unused segment keeps its blocks, which a full disk might not give back.
      if (!this.#unused.delete(sequence)) await file.truncate(0);
      if ((await file.preallocateDirect?.(this.#segmentBytes)) !== true)
        await fillWithZeros(file, 0, this.#segmentBytes);
      await file.datasync();
      await this.#disk.syncDirectory(this.#directory);
    });
    return file;
  }

  /** The copy is only evidence, so a full disk does without it. */
  async #keepCopy(sequence: number): Promise<void> {
    const path = `${this.#path(sequence)}${copySuffix}`;
    const bytes = await readFile(this.#disk, this.#path(sequence));
    try {
      const copy = await this.#disk.open(path, { create: true });
      await closingOnError(copy, async () => {
        await copy.write(bytes, 0);
        await copy.datasync();
      });
      await copy.close();
    } catch (error) {
      if (!isDiskFull(error)) throw error;
      await this.#disk.remove(path);
    }
  }

  #path(sequence: number): string {
    return `${this.#directory}/${segmentName(sequence)}`;
  }
}

export async function readFile(disk: Disk, path: string): Promise<Uint8Array> {
  const file = await disk.open(path);
  try {
    return await file.read(0, await file.size());
  } finally {
    await file.close();
  }
}

async function closingOnError(file: DiskFile, use: () => Promise<void>): Promise<void> {
  try {
    await use();
  } catch (error) {
    await file.close();
    throw error;
  }
}

async function fillWithZeros(file: DiskFile, from: number, to: number): Promise<void> {
  const zeros = new Uint8Array(zeroFillBytes);
  for (let at = from; at < to; at += zeros.length)
    await file.write(zeros.subarray(0, Math.min(zeros.length, to - at)), at);
}
