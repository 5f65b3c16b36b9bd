// Whether this member is stuck because its disk has no room for the leader's snapshot. A snapshot is loaded beside the
// current state, which stays until the new one is durable. While it does not fit, the member says how much it needs,
// raises NOSPACE, and declines transfers that would fail in the same way.
import { AppError } from "@keelson/base";
import type { Clock, Logger, OrderedStorage } from "@keelson/ports";
import { snapshotRoomRetryMs, snapshotSpareBytes } from "./limits.ts";

export interface SnapshotRoomOptions {
  readonly clock: Pick<Clock, "monoMs">;
  readonly logger: Logger;
  readonly storage: Pick<OrderedStorage, "files">;
}

interface Shortage {
  /** With this much free space, another transfer is worth trying at once. */
  readonly wantedBytes: number;
  readonly sinceMs: number;
  readonly text: string;
}

export class SnapshotRoom {
  readonly #options: SnapshotRoomOptions;
  #shortage: Shortage | undefined;
  #freeBytesAtStart = 0;

  constructor(options: SnapshotRoomOptions) {
    this.#options = options;
  }

  /** Why the member cannot catch up; undefined if nothing keeps it from that. */
  get problem(): string | undefined {
    return this.#shortage?.text;
  }

  /** Call it when the leader offers a snapshot. Throws AppError `disk.full` to decline. */
  admit(): void {
    const shortage = this.#shortage;
    if (shortage === undefined || this.#freeBytes >= shortage.wantedBytes) return;
    // The leader's state may have shrunk, so the member tries again from time to time.
    if (this.#options.clock.monoMs() - shortage.sinceMs < snapshotRoomRetryMs)
      throw new AppError("disk.full", shortage.text, { retryable: true });
  }

  loadBegins(): void {
    this.#freeBytesAtStart = this.#freeBytes;
  }

  /** A load has met a full disk. Only a copy tells its size in advance; for a dump, `neededBytes` is undefined. */
  loadDidNotFit(neededBytes: number | undefined): AppError {
    const freeBytes = this.#freeBytesAtStart;
    const wantedBytes = (neededBytes ?? freeBytes) + snapshotSpareBytes;
    const need = neededBytes === undefined ? "about the leader's database size" : `${mebibytes(wantedBytes)} MiB`;
    const text =
      `no room for the leader's snapshot: it needs ${need} of free disk space, and ${mebibytes(freeBytes)} MiB ` +
      "were free. Free some space, or replace the member";
    this.#shortage = { wantedBytes, sinceMs: this.#options.clock.monoMs(), text };
    this.#options.logger.log("error", text);
    return new AppError("disk.full", text, { retryable: true });
  }

  /** Call it when the member has installed a snapshot, or has applied an entry and so needs none. */
  progressed(): void {
    this.#shortage = undefined;
  }

  get #freeBytes(): number {
    return this.#options.storage.files.roomBytes;
  }
}

function mebibytes(bytes: number): number {
  return Math.ceil(bytes / 1024 ** 2);
}
