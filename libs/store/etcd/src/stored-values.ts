// Single values, as members exchange them to repair one that is damaged.
import { findReference, valueSpan } from "@keelson/mvcc";
import type { ValueName } from "@keelson/ports";
import type { MaintainedState } from "./log-maintenance.ts";

export class StoredValues {
  readonly #state: MaintainedState;

  constructor(state: MaintainedState) {
    this.#state = state;
  }

  /** A current or past value; undefined if this member lacks it, or has erased it. Throws DamageError. */
  read(name: ValueName): Uint8Array | undefined {
    const store = this.#state.store();
    const reference = findReference(store, name);
    if (reference === undefined || !store.log.values.has(reference)) return undefined;
    const { start, length } = valueSpan(reference);
    return store.log.whole(reference).subarray(start, start + length);
  }

  /**
   * Puts a damaged value back, durably with the next commit. Returns false, and changes nothing, unless the bytes have the
   * length and the checksum that this member has stored. A value that is intact or swept by now needs none, so that is true.
   */
  restore(name: ValueName, value: Uint8Array): boolean {
    const store = this.#state.store();
    const reference = findReference(store, name);
    if (reference === undefined) return true;
    return this.#state.write(() => store.reclaimer.restore(valueSpan(reference).id, value));
  }
}
