// The background work on the value log, and what else keeps erased values off the disk, as a member's loops see it.
import { text, utf8 } from "@keelson/base";
import type { MvccStore } from "@keelson/mvcc";
import type { OrderedTable } from "@keelson/ports";

/** This row holds `walPurgedRevision`. The root table is the member's own, so no snapshot changes it. */
const walPurgedKey = utf8("wal-purged");
/** This row exists from a conversion to data format 4 until the next defragmentation. */
export const convertedKey = utf8("converted");

/** The state machine's current store, which a snapshot may replace, and its way to write. */
export interface MaintainedState {
  store(): MvccStore;
  root(): OrderedTable;
  write<T>(body: () => T): T;
}

export class LogMaintenance {
  readonly #state: MaintainedState;

  constructor(state: MaintainedState) {
    this.#state = state;
  }

  /** True while freed values that must leave the disk are still in a file. */
  get isPurging(): boolean {
    return this.#state.store().reclaimer.isPurging;
  }

  /** The WAL has no value of the erasures up to this revision. */
  get walPurgedRevision(): number {
    const row = this.#state.root().get(walPurgedKey);
    return row === undefined ? 0 : Number(text(row));
  }

  walPurged(revision: number): void {
    this.#state.write(() => this.#state.root().put(walPurgedKey, utf8(String(revision))));
  }

  /** True while the free pages of the database may have values of an old format, which no erasure reaches. */
  get hasValuesInFreePages(): boolean {
    return this.#state.root().get(convertedKey) !== undefined;
  }

  defragmented(): void {
    this.#state.write(() => this.#state.root().delete(convertedKey));
  }

  /** Does one step of rewriting files. Returns false if there was nothing to do, or the disk has no room for it. */
  reclaim(): boolean {
    const { reclaimer, sweepPending } = this.#state.store();
    if (!reclaimer.plan({ isSweeping: sweepPending })) return false;
    this.#state.write(() => reclaimer.step());
    return true;
  }

  /** Marks the files with swept or erased values, so that `reclaim` removes those from the disk. */
  purge(): void {
    this.#state.write(() => this.#state.store().reclaimer.purge());
  }

  /**
   * Call it when the erasures up to this revision are done. Their keys may also have swept values in any file, so all
   * files are purged. That happens once, although a member repeats its erasures at each start.
   */
  purgeErased(revision: number): void {
    const { reclaimer } = this.#state.store();
    if (revision > reclaimer.purgedRevision) this.#state.write(() => reclaimer.purge(revision));
  }

  /** Marks one more file, after the last one the first, so that `reclaim` removes its swept values. */
  purgeNext(): void {
    this.#state.store().reclaimer.purgeNext();
  }
}
