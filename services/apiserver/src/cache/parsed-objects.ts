// Limits how many cached objects stay parsed. A parsed object takes about five times its encoded size and adds garbage
// collection work, and most are not read again once their pod runs. Only the most recent ones stay parsed.
import { Deque } from "@keelson/base";
import { parsedBytesMax } from "../limits.ts";
import type { CachedObject } from "./cached-object.ts";

/** `offset` is the encoded size of all the objects that were added before. */
type Entry = { readonly object: CachedObject; readonly offset: number };

export class ParsedObjects {
  readonly #entries = new Deque<Entry>();
  #offset = 0;
  #sweepAtSize = 0;

  /** The number of objects that this keeps in memory. */
  get size(): number {
    return this.#entries.size;
  }

  add(object: CachedObject): void {
    while (this.#entries.size > 0 && this.#offset - this.#entries.at(0).offset > parsedBytesMax)
      this.#entries.popFront()?.object.shrink();
    if (this.#entries.size >= this.#sweepAtSize) this.#sweep();
    this.#entries.pushBack({ object, offset: this.#offset });
    this.#offset += object.value.length;
  }

  /** Lets go of replaced and deleted objects, with which even an empty cluster would fill the limit. */
  #sweep(): void {
    for (let left = this.#entries.size; left > 0; left--) {
      const entry = this.#entries.popFront();
      if (entry?.object.isParsed === true) this.#entries.pushBack(entry);
    }
    this.#sweepAtSize = 2 * this.#entries.size;
  }
}
