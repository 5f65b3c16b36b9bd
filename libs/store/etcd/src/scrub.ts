// The checks that find damage in a member's files before a request meets it. Each is a series of steps, between which
// entries may be applied. What they find goes to `StoreStateOptions.onDamage`. They go on after a damaged value, and throw
// DamageError for anything else.
import type { MvccStore, Steps } from "@keelson/mvcc";
import type { OrderedStorage } from "@keelson/ports";

export class Scrub {
  readonly #storage: OrderedStorage;
  readonly #store: () => MvccStore;

  constructor(storage: OrderedStorage, store: () => MvccStore) {
    this.#storage = storage;
    this.#store = store;
  }

  /** Every page of the index. */
  *index(): Steps {
    yield* this.#storage.scrub?.() ?? [];
  }

  /** Every entry of the value log. */
  log(): Steps {
    return this.#untilReplaced(({ scrubber }) => scrubber.checkAll());
  }

  /** That no file of the value log is missing or cut. */
  presence(): Steps {
    return this.#untilReplaced(({ scrubber }) => scrubber.checkPresence());
  }

  /** The files in which damage has been met. A damaged value is reported each time, until it is restored. */
  suspects(): Steps {
    return this.#untilReplaced(({ scrubber }) => scrubber.checkSuspects());
  }

  *#untilReplaced(check: (store: MvccStore) => Steps): Steps {
    const store = this.#store();
    const steps = check(store);
    while (store === this.#store() && steps.next().done !== true) yield;
  }
}
