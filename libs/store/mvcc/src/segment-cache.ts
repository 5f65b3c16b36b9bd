// The stored segments that were read last. Reading a segment with a very large revision copies up to a hundred megabytes,
// so those are kept apart, where the small ones that other readers ask for in between cannot evict them.
import { largeSegmentBytesMax, largeSegmentIdleCommitsMax, largeSegmentsMax } from "./limits.ts";
import { eventCountAt, lastOf, type Segment } from "./segment.ts";

export class SegmentCache {
  readonly #smallEventsMax: number;
  #small: Segment | undefined;
  /** The most recently added comes last. */
  #large: { readonly segment: Segment; idleCommits: number }[] = [];

  /** A segment is large if one of its revisions has more events than this. */
  constructor(smallEventsMax: number) {
    this.#smallEventsMax = smallEventsMax;
  }

  find(revision: number): Segment | undefined {
    if (this.#small !== undefined && has(this.#small, revision)) return this.#small;
    const entry = this.#large.find(({ segment }) => has(segment, revision));
    if (entry !== undefined) entry.idleCommits = 0;
    return entry?.segment;
  }

  /** Adds a segment, whatever its size, and evicts older ones that no longer fit. */
  add(segment: Segment): void {
    // A record with that many events fills its segment, so only the last one can be such.
    if (eventCountAt(segment.bytes, segment.offsets.at(-1) ?? 0) <= this.#smallEventsMax) {
      this.#small = segment;
      return;
    }
    this.forget(segment.first);
    let bytes = segment.bytes.length;
    const fitting = this.#large.toReversed().filter((entry) => {
      bytes += entry.segment.bytes.length;
      return bytes <= largeSegmentBytesMax;
    });
    this.#large = [...fitting.slice(0, largeSegmentsMax - 1).toReversed(), { segment, idleCommits: 0 }];
  }

  forget(first: number): void {
    if (this.#small?.first === first) this.#small = undefined;
    this.#large = this.#large.filter(({ segment }) => segment.first !== first);
  }

  /** Evicts the large segments that nobody has read for a while. This package has no clock, so it counts commits. */
  committed(): void {
    this.#large = this.#large.filter((entry) => ++entry.idleCommits <= largeSegmentIdleCommitsMax);
  }
}

function has(segment: Segment, revision: number): boolean {
  return revision >= segment.first && revision <= lastOf(segment);
}
