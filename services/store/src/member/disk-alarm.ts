// Whether this member's disk is full. The member then refuses writes that add data, so that the WAL's preallocated
// segment lasts for what must go on: elections, lease expiry, deletes and compactions.
import type { StorageSizes } from "@keelson/mvcc";
import type { Clock, Telemetry } from "@keelson/ports";
import {
  deletionBytesMax,
  deletionBytesPerKey,
  deletionValueBytesMax,
  diskFreeBytesMin,
  diskFreeFractionMin,
  quotaCacheMs,
} from "./limits.ts";

export type DiskSpace = { readonly totalBytes: number; readonly freeBytes: number };

export type DiskAlarmOptions = {
  readonly clock: Pick<Clock, "monoMs">;
  readonly telemetry: Telemetry;
  /** The database's file system, and then the WAL's. Two of the same size are taken to be one. */
  readonly disks: () => readonly DiskSpace[];
  readonly sizes: () => StorageSizes;
  /** Whether the WAL or the database is already waiting for space. */
  readonly isWaiting: () => boolean;
};

export class DiskAlarm {
  readonly #options: DiskAlarmOptions;
  #askedMs = Number.NEGATIVE_INFINITY;
  #isRaised = false;

  constructor(options: DiskAlarmOptions) {
    this.#options = options;
    const { metrics } = options.telemetry;
    const gauge = metrics.gauge("keelson_store_disk_full", "1 while writes are refused because the disk is full.");
    metrics.onCollect(() => gauge.set(this.isRaised ? 1 : 0));
  }

  /** Cached briefly, because every write checks it. */
  get isRaised(): boolean {
    const { clock, disks, sizes, isWaiting, telemetry } = this.#options;
    const now = clock.monoMs();
    if (now - this.#askedMs < quotaCacheMs) return this.#isRaised;
    this.#askedMs = now;
    const spaces = disks();
    const hasDatabase = (disk: DiskSpace): boolean => disk.totalBytes === spaces[0]?.totalBytes;
    const isFull = isWaiting() || spaces.some((disk) => isNearlyFull(disk, hasDatabase(disk) ? sizes() : undefined));
    if (isFull && !this.#isRaised)
      telemetry.logger.log("error", "the disk is full: refusing writes until space is freed");
    if (!isFull && this.#isRaised) telemetry.logger.log("info", "the disk has space again: accepting writes");
    this.#isRaised = isFull;
    return isFull;
  }
}

/** Whether a disk has too little space for writes that add data. `database` describes the database, if it is on that disk. */
export function isNearlyFull(disk: DiskSpace, database?: StorageSizes): boolean {
  const { freeBytes } = disk;
  const marginBytes = diskMarginBytes(disk);
  if (database === undefined) return freeBytes < marginBytes;
  return freeBytes < marginBytes - reclaimedBytes(database, marginBytes) + deletionBytes(database);
}

/** The space that a member keeps free for its WAL and its commits. */
export function diskMarginBytes({ totalBytes }: DiskSpace): number {
  return Math.min(diskFreeBytesMin, totalBytes * diskFreeFractionMin);
}

/** A delete needs space before a compaction can free any. */
function deletionBytes({ keys, liveBytes }: StorageSizes): number {
  return Math.min(deletionBytesMax, keys * deletionBytesPerKey + Math.min(2 * liveBytes, deletionValueBytesMax));
}

/**
 * How much of the margin the database makes up for. A compaction frees pages within its file, and none of the disk. The
 * values that the compacted revision deleted count too, because only a further write lets them be compacted. The result is
 * in proportion to the file's free share, so that the pages which every busy database has free do not use it up.
 */
function reclaimedBytes({ totalBytes, usedBytes, replacedBytes = 0 }: StorageSizes, marginBytes: number): number {
  const reusableBytes = Math.max(0, totalBytes - Math.max(0, usedBytes - replacedBytes));
  return reusableBytes * Math.min(1, marginBytes / Math.max(1, totalBytes));
}
