// When the open changes are committed: at once if they are large, when a burst has ended, and otherwise after a delay.
import { randomInt } from "node:crypto";
import {
  burstChangesMin,
  calmMs,
  commitBytesMax,
  commitChangesMax,
  commitDelayMs,
  commitFileBytesMax,
  commitJitterMs,
  commitRowsMax,
} from "./limits.ts";
import type { OpenChanges } from "./lmdb-table.ts";

export class CommitSchedule {
  readonly #open: OpenChanges;
  readonly #begin: () => void;
  #timer: NodeJS.Timeout | undefined;
  #calmTimer: NodeJS.Timeout | undefined;

  /** `begin` starts a commit, unless one runs or there is nothing to commit. */
  constructor(open: OpenChanges, begin: () => void) {
    this.#open = open;
    this.#begin = begin;
  }

  changed(changes: { readonly bytes: number; readonly fileBytes: number; readonly needsRoom: boolean }): void {
    const { rows, count } = this.#open;
    const isLarge =
      changes.bytes >= commitBytesMax ||
      changes.fileBytes >= commitFileBytesMax ||
      rows >= commitRowsMax ||
      count >= commitChangesMax;
    if (isLarge || changes.needsRoom) {
      clearTimeout(this.#timer);
      this.#timer = undefined;
      this.#begin();
    } else {
      if (this.#timer === undefined) this.after(commitDelayMs - randomInt(commitJitterMs));
      if (count >= burstChangesMin) this.#calmTimer ??= this.#whenCalm(count);
    }
  }

  /** Replaces the pending delay. */
  after(delayMs: number): void {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => {
      this.#timer = undefined;
      this.#begin();
    }, delayMs);
  }

  stop(): void {
    clearTimeout(this.#timer);
    clearTimeout(this.#calmTimer);
  }

  #whenCalm(before: number): NodeJS.Timeout {
    return setTimeout(() => {
      this.#calmTimer = undefined;
      if (this.#open.count === before) this.#begin();
      else if (this.#open.count >= burstChangesMin) this.#calmTimer = this.#whenCalm(this.#open.count);
    }, calmMs);
  }
}
