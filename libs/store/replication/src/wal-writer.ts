// The WAL's only writer. Records queued during a sync form the next batch, which is one durable write (group commit).
// Callbacks run in queue order once durable. The first failed write or sync is fatal: the kernel may have dropped the
// pages, so `onFatal` must end the process. Only a full disk is waited out, by writing the whole batch again.
import { assert, createPrng, Deque, must } from "@keelson/base";
import type { Clock, Disk, DiskFile, Telemetry } from "@keelson/ports";
import {
  batchBytes,
  encodeBatch,
  type LogOwner,
  type RawRecord,
  type RecoveredLog,
  toRaw,
  walBatchBytesMax,
  walBatchRecordsMax,
  type WalRecord,
  walSegmentBytes,
} from "@keelson/wal";
import { isDiskFull, SpaceWaiter } from "./disk-space.ts";
import { walBufferBytesMax, walUnusedShareMax } from "./limits.ts";
import { WalFiles } from "./wal-files.ts";
import { WalScrub } from "./wal-scrub.ts";

export interface WalOptions {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly telemetry: Telemetry;
  readonly directory: string;
  readonly owner: LogOwner;
  readonly onFatal: (error: unknown) => void;
  /** Size of a segment; default `walSegmentBytes`. */
  readonly segmentBytes?: number | undefined;
  /** Validates the recovered log before anything is written. Throws when it is unusable. */
  readonly judge?: (recovered: RecoveredLog) => void;
}

/** Reads the log back and opens it for writing. Throws AppError `wal.damaged` or `wal.foreign`. */
export async function openWal(
  options: WalOptions,
): Promise<{ readonly recovered: RecoveredLog; readonly wal: WalWriter }> {
  const files = new WalFiles(options.disk, options.directory, options.segmentBytes ?? walSegmentBytes);
  const recovered = await files.recover(options.owner);
  options.judge?.(recovered);
  const wal = new WalWriter(options, files, recovered);
  await wal.open(recovered);
  return { recovered, wal };
}

interface Waiting {
  readonly records: readonly RawRecord[];
  readonly bytes: number;
  readonly onDurable: () => void;
}

export class WalWriter {
  readonly scrub: WalScrub;
  readonly #options: WalOptions;
  readonly #files: WalFiles;
  readonly #queue = new Deque<Waiting>();
  readonly #syncSeconds;
  readonly #space: SpaceWaiter;
  readonly #segmentBytes: number;
  readonly #batchBytesMax: number;
  #segments: { sequence: number; lastEntryIndex: number; endOffset: number }[];
  #file: DiskFile | undefined;
  #offset = 0;
  /** The offset that no batch of the current segment passes, unless it is the first. */
  #rotationBytes = 0;
  #batch: number;
  #hardState: RawRecord;
  #mark: RawRecord;
  /** The `restoring` record of a snapshot that is being installed, if there is one. */
  #restoring: readonly RawRecord[] = [];
  /** The encoding buffer. It can be reused because a batch begins only when the previous one is on disk. */
  #buffer = new Uint8Array(0);
  #running = false;
  #mustRotate = false;
  #failed = false;
  #closed = false;
  #busySinceMs: number | undefined;
  #lastWriteMs = 0;
  #idle: (() => void)[] = [];
  readonly #onFailure = new Set<() => void>();

  constructor(options: WalOptions, files: WalFiles, recovered: RecoveredLog) {
    this.#options = options;
    this.#files = files;
    this.scrub = new WalScrub(options.disk, options.directory, () => this.#segments);
    this.#space = new SpaceWaiter(options.clock);
    this.#segmentBytes = options.segmentBytes ?? walSegmentBytes;
    this.#batchBytesMax = Math.min(walBatchBytesMax, this.#segmentBytes / 2);
    this.#segments = recovered.segments.map((info) => ({ ...info }));
    this.#batch = recovered.tail?.batch ?? 1;
    this.#hardState = toRaw(recovered.hardState);
    this.#mark = toRaw({ ...recovered.start, kind: "compacted" });
    this.#syncSeconds = options.telemetry.metrics.histogram(
      "etcd_disk_wal_fsync_duration_seconds",
      "Time to write and sync one WAL batch.",
      [0.0005, 0.001, 0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.25, 0.5, 1, 2.5],
    );
    this.#syncSeconds.declare();
  }

  /** How long the current batch has been in progress; 0 when idle. */
  get stalledMs(): number {
    return this.#busySinceMs === undefined ? 0 : this.#options.clock.monoMs() - this.#busySinceMs;
  }

  /** How long the last batch took, or the current one so far if that is longer. */
  get syncMs(): number {
    return Math.max(this.#lastWriteMs, this.stalledMs);
  }

  /** True while a batch waits for space on the disk. */
  get isFull(): boolean {
    return this.#space.isWaiting;
  }

  /** True unless the disk is so full that a batch may soon have to wait for space. */
  get hasRoom(): boolean {
    return this.#files.hasReserve && !this.isFull;
  }

  /** The sequence number of the segment that is being written. */
  get segment(): number {
    return must(this.#segments.at(-1), "a segment").sequence;
  }

  /** The log on disk begins after this index. */
  get startIndex(): number {
    return this.#mark.index;
  }

  async open(recovered: RecoveredLog): Promise<void> {
    const { tail } = recovered;
    if (tail === undefined || tail.offset === 0) {
      this.#segments = this.#segments.filter((info) => info.sequence !== tail?.segment);
      await this.#startSegment(tail?.segment ?? 1, []);
      return;
    }
    this.#file = await this.#files.reopen(tail);
    this.#offset = tail.offset;
    this.#rotationBytes = this.#rotationBytesOf(tail.segment);
  }

  /**
   * Queues records; `onDurable` runs once they and everything queued before are on disk. An empty list is a barrier.
   */
  append(records: readonly WalRecord[], onDurable: () => void): void {
    assert(!this.#closed, "the log is open");
    const parts = this.#inBatches(records.map(toRaw));
    for (const [i, part] of parts.entries())
      this.#queue.pushBack({ ...part, onDurable: i === parts.length - 1 ? onDurable : () => undefined });
    if (!this.#running && !this.#failed) {
      if (records.length === 0 && this.#queue.size === 1) {
        this.#queue.popFront();
        onDurable();
        return;
      }
      void this.#run();
    }
  }

  /** Resolves with true once all queued records are on disk, and with false if they never will be. */
  whenDurable(): Promise<boolean> {
    if (this.#failed || !this.#running) return Promise.resolve(!this.#failed);
    return new Promise((resolve) => {
      const failed = (): void => resolve(false);
      this.#onFailure.add(failed);
      const onDurable = (): void => {
        this.#onFailure.delete(failed);
        resolve(true);
      };
      this.#queue.pushBack({ records: [], bytes: 0, onDurable });
    });
  }

  /** Removes segments that hold nothing above `index`; a durable `compacted` record must say so first. */
  async removeUpTo(index: number): Promise<void> {
    const removable: number[] = [];
    while (this.#segments.length > 1 && must(this.#segments[0], "a segment").lastEntryIndex <= index) {
      removable.push(must(this.#segments.shift(), "a segment").sequence);
    }
    await this.#files.remove(removable);
  }

  /** Begins a new segment with the next batch. `onDurable` runs once that is on disk. */
  rotate(onDurable: () => void): void {
    assert(!this.#closed, "the log is open");
    this.#mustRotate = true;
    this.#queue.pushBack({ records: [], bytes: 0, onDurable });
    if (!this.#running && !this.#failed) void this.#run();
  }

  /** Removes the earlier segments, whose valid entries must not be above `startIndex`, and all copies of torn ones. */
  async removeBefore(segment: number): Promise<void> {
    const earlier = this.#segments.map(({ sequence }) => sequence).filter((sequence) => sequence < segment);
    this.#segments.splice(0, earlier.length);
    await this.#files.removeCopies();
    await this.#files.remove(earlier);
  }

  /** Waits for what is queued, unless the disk is full, then closes the files. */
  async close(): Promise<void> {
    this.#closed = true;
    this.#space.stop();
    if (this.#running) await new Promise<void>((resolve) => this.#idle.push(resolve));
    await this.#file?.close();
    await this.#files.close();
  }

  /**
   * Splits records into batches smaller than a segment. A larger one would grow the file beyond its preallocated size,
   * and a crash could then cut the file inside a record, which looks like corruption.
   */
  #inBatches(records: readonly RawRecord[]): Omit<Waiting, "onDurable">[] {
    const bytes = batchBytes(records);
    if (records.length < 2 || (records.length <= walBatchRecordsMax && bytes <= this.#batchBytesMax))
      return [{ records, bytes }];
    const half = Math.ceil(records.length / 2);
    return [...this.#inBatches(records.slice(0, half)), ...this.#inBatches(records.slice(half))];
  }

  async #run(): Promise<void> {
    this.#running = true;
    try {
      while (this.#queue.size > 0) {
        const batch = this.#takeBatch();
        this.#busySinceMs = this.#options.clock.monoMs();
        const records: RawRecord[] = [];
        for (const waiting of batch) for (const record of waiting.records) records.push(record);
        await this.#write(records);
        const tookMs = this.stalledMs;
        this.#syncSeconds.record(tookMs / 1000);
        if (records.length > 0) this.#lastWriteMs = tookMs;
        this.#busySinceMs = undefined;
        for (const waiting of batch) waiting.onDurable();
      }
    } catch (error) {
      this.#failed = true;
      for (const failed of this.#onFailure) failed();
      if (!isDiskFull(error)) this.#options.onFatal(error);
    } finally {
      this.#running = false;
      for (const resolve of this.#idle.splice(0)) resolve();
    }
  }

  #takeBatch(): Waiting[] {
    const batch: Waiting[] = [];
    let records = 0;
    let bytes = 0;
    for (let next = this.#queue.peekFront(); next !== undefined; next = this.#queue.peekFront()) {
      records += next.records.length;
      bytes += next.bytes;
      if (batch.length > 0 && (bytes > this.#batchBytesMax || records > walBatchRecordsMax)) break;
      this.#queue.popFront();
      batch.push(next);
    }
    return batch;
  }

  async #write(records: readonly RawRecord[]): Promise<void> {
    if (records.length === 0 && !this.#mustRotate) return;
    if (this.#mustRotate || (this.#offset > 0 && this.#offset + batchBytes(records) > this.#rotationBytes)) {
      this.#mustRotate = false;
      await this.#file?.close();
      this.#file = undefined;
      await this.#startSegment(this.segment + 1, records);
    } else {
      await this.#writeHere(records);
    }
    // Only after the write: a new segment that began with this batch's hard state could, if torn, commit entries that
    // the batch replaces.
    this.#note(records);
  }

  async #writeHere(records: readonly RawRecord[]): Promise<void> {
    const segment = must(this.#segments.at(-1), "a segment");
    const file = must(this.#file, "an open segment");
    const place = { segment: segment.sequence, offset: this.#offset };
    const size = batchBytes(records);
    if (size > this.#buffer.length && size <= walBufferBytesMax)
      this.#buffer = new Uint8Array(Math.min(2 * size, walBufferBytesMax));
    const bytes = encodeBatch(records, place, { batch: this.#batch++, buffer: this.#buffer });
    await this.#space.run(() => file.writeDurably(bytes, this.#offset));
    this.#offset += bytes.length;
    segment.endOffset = this.#offset;
    for (const record of records) {
      if (record.type === entryType) segment.lastEntryIndex = Math.max(segment.lastEntryIndex, record.index);
    }
  }

  /** Every segment begins with the current hard state and marks, so that earlier segments can be removed. */
  async #startSegment(sequence: number, records: readonly RawRecord[]): Promise<void> {
    this.#file = await this.#space.run(() => this.#files.next(sequence));
    this.#offset = 0;
    this.#rotationBytes = this.#rotationBytesOf(sequence);
    this.#segments.push({ sequence, lastEntryIndex: 0, endOffset: 0 });
    const head = toRaw({ kind: "segment-head", ...this.#options.owner });
    await this.#writeHere([head, this.#hardState, this.#mark, ...this.#restoring, ...records]);
  }

  /**
   * Members write the same bytes, and a rotation makes each fill another segment with zeros. So that the disks of a quorum
   * are not busy with that together, each member leaves a different part of each segment unused.
   */
  #rotationBytesOf(sequence: number): number {
    const share = createPrng(`${this.#options.owner.memberId}/${sequence}`).float() * walUnusedShareMax;
    return Math.floor(this.#segmentBytes * (1 - share));
  }

  #note(records: readonly RawRecord[]): void {
    for (const record of records) {
      if (record.type === hardStateType) this.#hardState = record;
      else if (record.type === compactedType || record.type === restoredType)
        this.#mark = { ...record, type: compactedType };
      if (record.type === restoringType) this.#restoring = [record];
      else if (record.type === restoredType) this.#restoring = [];
    }
  }
}

const entryType = toRaw({ kind: "entry", index: 1, term: 1, entryKind: 0, data: new Uint8Array(0) }).type;
const hardStateType = toRaw({ kind: "hard-state", term: 0, vote: 0n, commit: 0 }).type;
const compactedType = toRaw({ kind: "compacted", index: 0, term: 0, data: new Uint8Array(0) }).type;
const restoredType = toRaw({ kind: "restored", index: 0, term: 0, data: new Uint8Array(0) }).type;
const restoringType = toRaw({ kind: "restoring", index: 0, term: 0, data: new Uint8Array(0) }).type;
