// The objects of a cache that are held parsed. Parsed, an object takes five times its bytes, all of it for the collector to go
// through, and most are not looked into again once their pod runs. So only the latest stay parsed.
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
