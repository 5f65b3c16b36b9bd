// An LRU cache of each range's last response size, so that a repeated request waits for capacity before it is read.
import { byteString } from "@keelson/base";
import type { etcdserverpb } from "@keelson/wire";
import { rangeSizesMax } from "./limits.ts";

export class RangeSizes {
  readonly #bytes = new Map<string, number>();

  /** The size of the last response; undefined for a range that was small or never requested. */
  of(request: etcdserverpb.RangeRequest): number | undefined {
    return this.#bytes.size === 0 ? undefined : this.#bytes.get(nameOf(request));
  }

  note(request: etcdserverpb.RangeRequest, bytes: number): void {
    const name = nameOf(request);
    this.#bytes.delete(name);
    this.#bytes.set(name, bytes);
    if (this.#bytes.size <= rangeSizesMax) return;
    const oldest = this.#bytes.keys().next().value;
    if (oldest !== undefined) this.#bytes.delete(oldest);
  }

  forget(request: etcdserverpb.RangeRequest): void {
    if (this.#bytes.size > 0) this.#bytes.delete(nameOf(request));
  }
}

/** It has what the size depends on, except for the revision. */
function nameOf(request: etcdserverpb.RangeRequest): string {
  const { key, rangeEnd, limit, keysOnly, minModRevision, maxModRevision, minCreateRevision, maxCreateRevision } =
    request;
  const filters = `${minModRevision} ${maxModRevision} ${minCreateRevision} ${maxCreateRevision}`;
  return `${byteString(key)}\n${byteString(rangeEnd)}\n${limit}\n${keysOnly}\n${filters}`;
}
