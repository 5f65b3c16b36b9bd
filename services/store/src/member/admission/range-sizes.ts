// An LRU cache of each range's last response size, so that a repeated request waits for capacity before it is read.
import { byteString } from "@keelson/base";
import type { etcdserverpb } from "@keelson/wire";
import { BoundedMap } from "../bounded-map.ts";
import { heldAnswerBytesMin, rangeSizesMax } from "./limits.ts";

export class RangeSizes {
  readonly #bytes = new BoundedMap<string, number>(rangeSizesMax);

  /** The size of the last response; undefined for a range that was small or never requested. */
  of(request: etcdserverpb.RangeRequest): number | undefined {
    return request.countOnly || this.#bytes.size === 0 ? undefined : this.#bytes.get(nameOf(request));
  }

  /** Small responses need no waiting, so their ranges are not kept. */
  note(request: etcdserverpb.RangeRequest, bytes: number): void {
    if (request.countOnly) return;
    if (bytes >= heldAnswerBytesMin) this.#bytes.set(nameOf(request), bytes);
    else this.#bytes.delete(nameOf(request));
  }
}

/** It has what the size depends on, except for the revision. */
function nameOf(request: etcdserverpb.RangeRequest): string {
  const { key, rangeEnd, limit, keysOnly, minModRevision, maxModRevision, minCreateRevision, maxCreateRevision } =
    request;
  const filters = `${minModRevision} ${maxModRevision} ${minCreateRevision} ${maxCreateRevision}`;
  return `${byteString(key)}\n${byteString(rangeEnd)}\n${limit}\n${keysOnly}\n${filters}`;
}
