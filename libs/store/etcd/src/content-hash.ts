// A hash of what a member really holds at one entry of the log: its keys with their values, read as a client would read them,
// and its leases, alarms, users and roles. The rolling state hash covers only the changes that were applied, so it misses
// a row that is wrong and is not changed again.
//
// Members of different releases compare this hash, and one that differs is repaired. So what it covers must never change.
// Client sessions and the lineage are left out, because a rollback or a restore makes them differ between sound members.
import { crc32c, emptyBytes, equalBytes, utf8 } from "@keelson/base";
import { type MvccStore, scanPages, type Steps, wholeLengthOf } from "@keelson/mvcc";
import { erasuresResource } from "@keelson/wire";
import type { LeaseInfo } from "./contract.ts";
import { allKeys } from "./key-range.ts";
import { encodeLease } from "./lease-store.ts";
import { lineageKey } from "./lineage-store.ts";
import { isSessionRow } from "./sessions/session-table.ts";

/** What a mark needs of a state. */
export interface MarkedState {
  readonly store: MvccStore;
  readonly leases: { all(): readonly LeaseInfo[] };
  readonly isReplaced: boolean;
}

/** The contents at an entry that asks for a comparison. Make it while that entry is applied. */
export class ContentMark {
  readonly index: number;
  /** Set by the last step of `hash`. */
  result: number | undefined;
  readonly #state: MarkedState;
  readonly #revision: number;
  /** Only keys have a history, so all else is captured now. */
  readonly #leases: readonly LeaseInfo[];
  readonly #hashOfRest: number;

  constructor(state: MarkedState, index: number) {
    const { revision, compactedRevision, keyCount, stateHash, tables } = state.store;
    this.index = index;
    this.#state = state;
    this.#revision = revision;
    this.#leases = state.leases.all();
    const rows = [...tables.alarms.range(emptyBytes, undefined), ...tables.settings.range(emptyBytes, undefined)];
    this.#hashOfRest = rows
      .filter((row) => !isSessionRow(row) && !equalBytes(row.key, lineageKey))
      .reduce(
        (hash, { key, value }) => crc32c(value, crc32c(key, hash)),
        crc32c(utf8(`${revision} ${compactedRevision} ${keyCount} ${stateHash}`)),
      );
  }

  /**
   * Reads every value, while entries are applied between its steps. It does not hold the sweep back, and so has no result
   * if the revision can no longer be read as it was. Throws DamageError.
   */
  *hash(): Steps {
    const { store } = this.#state;
    // Members keep their leases in different orders, so those are summed.
    let hash = this.#hashOfRest;
    for (const [i, lease] of this.#leases.entries()) {
      hash = (hash + crc32c(encodeLease(lease))) >>> 0;
      if ((i + 1) % store.log.stepSize.rows === 0) yield;
    }
    const pages = scanPages(store.viewAt(this.#revision), allKeys, { readsValues: true });
    // A new buffer for each value would cause a full garbage collection every 20 MB.
    let buffer: Uint8Array = emptyBytes;
    while (this.#isReadable) {
      const page = pages.next();
      if (page.done === true) {
        this.result = hash;
        return;
      }
      for (const stored of page.value) {
        const length = wholeLengthOf(stored);
        if (length > buffer.length) buffer = new Uint8Array(2 * length);
        store.log.values.writeWhole(stored, buffer, 0);
        hash = crc32c(buffer, hash, 0, length);
      }
      yield;
    }
  }

  /** Members carry out an erasure at different times, so after a later one their past values may differ. */
  get #isReadable(): boolean {
    const { store, isReplaced } = this.#state;
    const erased = store.heads.get(erasuresResource) ?? 0;
    return !isReplaced && store.retainedRevision <= this.#revision && erased <= this.#revision;
  }
}
