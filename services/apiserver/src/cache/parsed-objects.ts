// Limits how many cached objects stay parsed. A parsed object takes about five times its encoded size and adds garbage
// collection work, and most are not read again once their pod runs. Only the most recent ones stay parsed.
import { Deque } from "@keelson/base";
import { parsedBytesMax } from "../limits.ts";
import type { CachedObject } from "./cached-object.ts";

export class ParsedObjects {
  readonly #objects = new Deque<CachedObject>();
  #bytes = 0;

  add(object: CachedObject): void {
    while (this.#bytes > parsedBytesMax) {
      const oldest = this.#objects.popFront() as CachedObject;
      this.#bytes -= oldest.value.length;
      oldest.shrink();
    }
    this.#objects.pushBack(object);
    this.#bytes += object.value.length;
  }
}
