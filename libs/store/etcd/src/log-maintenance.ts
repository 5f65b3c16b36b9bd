// The background work on the log of data format 4, as a member's loops see it. In earlier formats there is none.
import { text, utf8 } from "@keelson/base";
import type { MvccStore, Steps } from "@keelson/mvcc";
import type { OrderedTable } from "@keelson/ports";

/** This row holds `walPurgedRevision`. The root table is the member's own, so no snapshot changes it. */
const walPurgedKey = utf8("wal-purged");
/** Like that row, for the erasures whose values are in no free page of the tables. */
const tablesPurgedKey = utf8("tables-purged");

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

  /** The WAL has no value of the erasures up to this revision. This holds in every format. */
  get walPurgedRevision(): number {
    const row = this.#state.root().get(walPurgedKey);
    return row === undefined ? 0 : Number(text(row));
  }

  walPurged(revision: number): void {
    this.#state.write(() => this.#state.root().put(walPurgedKey, utf8(String(revision))));
  }

  /** No free page of the tables has a value of the erasures up to this revision. */
  get tablesPurgedRevision(): number {
    if (this.#state.store().valueLog.hasAllValues) return Infinity;
    const row = this.#state.root().get(tablesPurgedKey);
    return row === undefined ? 0 : Number(text(row));
  }

  tablesPurged(revision: number): void {
    this.#state.write(() => this.#state.root().put(tablesPurgedKey, utf8(String(revision))));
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

  /** Checks the next file, after the last one the first. Throws AppError `storage.damaged`. */
  *scrub(): Steps {
    const store = this.#state.store();
    const steps = store.reclaimer.scrub();
    while (store === this.#state.store() && steps.next().done !== true) yield;
  }
}
