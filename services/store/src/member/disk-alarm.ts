// Whether this member's disk is full. The member then refuses writes that add data, so that the WAL's preallocated
// segment lasts for what must go on: elections, lease expiry, deletes and compactions.
import type { Clock, Telemetry } from "@keelson/ports";
import { diskFreeBytesMin, diskFreeFractionMin, quotaCacheMs } from "./limits.ts";

export type DiskSpace = { readonly totalBytes: number; readonly freeBytes: number };

export type DiskAlarmOptions = {
  readonly clock: Pick<Clock, "monoMs">;
  readonly telemetry: Telemetry;
  /** The file systems of the database and the WAL. */
  readonly disks: () => readonly DiskSpace[];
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
    const { clock, disks, isWaiting, telemetry } = this.#options;
    const now = clock.monoMs();
    if (now - this.#askedMs < quotaCacheMs) return this.#isRaised;
    this.#askedMs = now;
    const isFull = isWaiting() || disks().some(isNearlyFull);
    if (isFull && !this.#isRaised)
      telemetry.logger.log("error", "the disk is full: refusing writes until space is freed");
    if (!isFull && this.#isRaised) telemetry.logger.log("info", "the disk has space again: accepting writes");
    this.#isRaised = isFull;
    return isFull;
  }
}

export function isNearlyFull({ totalBytes, freeBytes }: DiskSpace): boolean {
  return freeBytes < Math.min(diskFreeBytesMin, totalBytes * diskFreeFractionMin);
}
