// A cache of the segments that hold a very large revision. Reading such a row copies up to a hundred megabytes, so it
// must not be evicted by the small rows that other readers ask for in between.
import { largeSegmentBytesMax, largeSegmentIdleCommitsMax, largeSegmentsMax } from "./limits.ts";
import { lastOf, type Segment } from "./segment.ts";

export class LargeSegments {
  /** The most recently added comes last. */
  #entries: { readonly segment: Segment; idleCommits: number }[] = [];

  find(revision: number): Segment | undefined {
    for (const entry of this.#entries) {
      if (revision < entry.segment.first || revision > lastOf(entry.segment)) continue;
      entry.idleCommits = 0;
      return entry.segment;
    }
    return undefined;
  }

  /** Adds a segment, whatever its size, and evicts older ones that no longer fit. */
  add(segment: Segment): void {
    this.forget(segment.first);
    let bytes = segment.bytes.length;
    const fitting = this.#entries.toReversed().filter((entry) => {
      bytes += entry.segment.bytes.length;
      return bytes <= largeSegmentBytesMax;
    });
    this.#entries = [...fitting.slice(0, largeSegmentsMax - 1).toReversed(), { segment, idleCommits: 0 }];
  }

  forget(first: number): void {
    this.#entries = this.#entries.filter(({ segment }) => segment.first !== first);
  }

  /** Evicts what nobody has read for a while. This package has no clock, so it counts the storage's commits. */
  committed(): void {
    if (this.#entries.length === 0) return;
    this.#entries = this.#entries.filter((entry) => ++entry.idleCommits <= largeSegmentIdleCommitsMax);
  }
}
