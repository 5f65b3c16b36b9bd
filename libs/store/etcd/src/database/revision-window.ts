// Sorts keys by mod revision in bounded memory, while they are read in key order. Each pass collects as many keys with
// the lowest revisions as fit, and the next pass continues after them. A million keys take a single pass.
import { compareBytes } from "@keelson/base";
import { KeySorter, type StepMeter, type Steps } from "@keelson/mvcc";
import { windowKeyBytes, windowRows } from "../limits.ts";

export type KeyAtRevision = { readonly revision: number; readonly key: Uint8Array };

const defaultCapacity = { rows: windowRows, keyBytes: windowKeyBytes };

export class RevisionWindow {
  /** The last key that fits, after which the next window begins; undefined while all keys fit. */
  last: KeyAtRevision | undefined;
  readonly #after: KeyAtRevision | undefined;
  readonly #sorter: KeySorter;
  readonly #capacity: typeof defaultCapacity;

  constructor(after: KeyAtRevision | undefined, meter: StepMeter, capacity = defaultCapacity) {
    this.#after = after;
    this.#sorter = new KeySorter(meter);
    this.#capacity = capacity;
  }

  /** Keys ascend, so one that has the revision of `last` comes after it. */
  add(revision: number, key: Uint8Array): void {
    const after = this.#after;
    const isNew = after === undefined || (revision - after.revision || compareBytes(key, after.key)) > 0;
    if (isNew && revision < (this.last?.revision ?? Infinity)) this.#sorter.add(key, revision);
  }

  /** Call it after each page of keys. If the window is over its capacity, it drops the later half. */
  *trim(): Steps {
    const sorter = this.#sorter;
    if (sorter.size <= this.#capacity.rows && sorter.bytes <= this.#capacity.keyBytes) return;
    const last = yield* sorter.keepFirst(Math.ceil(sorter.size / 2));
    this.last = this.#at(last);
  }

  /** The keys by revision, and in key order within a revision. */
  *sort(): Steps<Iterable<KeyAtRevision>> {
    const order = yield* this.#sorter.sort();
    return order.values().map((number) => this.#at(number));
  }

  #at(number: number): KeyAtRevision {
    return { revision: this.#sorter.rank(number), key: this.#sorter.key(number) };
  }
}
