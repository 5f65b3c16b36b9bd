// A cache of the newest revisions, decoded and consecutive, so that watchers near the head share their encoded events.
// It is bounded by count and bytes, and older revisions are read from the store. The watch hub keeps revisions in it
// while a watcher is behind.
import { assert, Deque } from "@keelson/base";
import type { RevisionRecord } from "@keelson/mvcc";
import { recentBytesMax, recentRevisionsMax } from "./limits.ts";

/** Shorter arrays are on V8's heap, and asking for their buffer would allocate one. */
const sharedLengthMin = 65;
/** A revision's key-values lie in about two slabs: its segment's, and the one for decoded values. */
const buffersRemembered = 4;

/** Holds the place of a revision that is too large to decode. */
type LargeRevision = { readonly revision: number; readonly events?: undefined };

export class RecentLog {
  readonly #records = new Deque<RevisionRecord | LargeRevision>();
  readonly #weights = new Deque<number>();
  /** The buffers that were counted last, oldest first. */
  #buffers: ArrayBufferLike[] = [];
  #bytes = 0;

  get oldestRevision(): number | undefined {
    return this.#records.peekFront()?.revision;
  }

  push(record: RevisionRecord | LargeRevision): void {
    const newest = this.#records.peekBack();
    assert(newest === undefined || record.revision === newest.revision + 1, "revisions are dense", {
      newest: newest?.revision,
      next: record.revision,
    });
    this.#records.pushBack(record);
    const weight = this.#weigh(record);
    this.#weights.pushBack(weight);
    this.#bytes += weight;
    while (this.#records.size > recentRevisionsMax || (this.#bytes > recentBytesMax && this.#records.size > 1)) {
      this.#records.popFront();
      this.#bytes -= this.#weights.popFront() ?? 0;
    }
  }

  /** Up to `limit` revisions from `from` on and before the next large one; undefined when `from` is not here. */
  read(from: number, limit: number): RevisionRecord[] | undefined {
    const oldest = this.#records.peekFront();
    if (oldest === undefined || from < oldest.revision) return undefined;
    const found: RevisionRecord[] = [];
    for (let i = from - oldest.revision; i < this.#records.size && found.length < limit; i++) {
      const record = this.#records.at(i);
      if (record.events === undefined) break;
      found.push(record);
    }
    return found.length === 0 ? undefined : found;
  }

  clear(): void {
    this.#records.clear();
    this.#weights.clear();
    this.#buffers = [];
    this.#bytes = 0;
  }

  #weigh({ events = [] }: RevisionRecord | LargeRevision): number {
    let bytes = 128;
    for (const { kvBytes, prevKvBytes } of events) bytes += 64 + this.#added(kvBytes) + this.#added(prevKvBytes);
    return bytes;
  }

  /** A view keeps its whole slab in memory. Beside large reads, each small revision is in a slab of its own. */
  #added(bytes: Uint8Array | undefined): number {
    if (bytes === undefined || bytes.length < sharedLengthMin) return bytes?.length ?? 0;
    const { buffer } = bytes;
    if (this.#buffers.includes(buffer)) return 0;
    if (this.#buffers.push(buffer) > buffersRemembered) this.#buffers.shift();
    return buffer.byteLength;
  }
}
