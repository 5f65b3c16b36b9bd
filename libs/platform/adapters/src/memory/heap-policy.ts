// Decides how much a heap may grow and when it releases memory. By default V8 treats a few idle seconds as the end of
// all work: it drops compiled code and leaves only a few megabytes of headroom, so the next burst of requests causes
// several full collections a second. A small heap therefore always keeps headroom, and is collected explicitly: after
// startup, and when it has grown and the process has been idle for a while. Larger heaps are left to V8, which collects
// concurrently.
//
// V8 also runs a full collection for every 64 MB of buffers allocated, so a request would cost more the more objects
// there are. For a large heap, buffers count as heap growth instead. For smaller heaps that would let garbage grow to
// many times their size.
//
// Below those 64 MB, buffers use up the heap's headroom. So a small heap gets more of it while large values pass
// through, or it would be collected fully after every few megabytes of them.
//
// A process with a steady trickle of work is never idle, and would fill all of its headroom with garbage. It gets less for
// as long as its full collections are rare.
//
// V8 doubles the young generation whenever its size in survivors has added up, however long that took. So any steady
// trickle of work would take it to its maximum. Here it grows only as far as the load makes that pay.
//
// Buffers and the compiler's scratch memory come from malloc. glibc returns only the free end of an arena to the system, so
// a process would keep the most that it has ever needed. The free pages are therefore trimmed after some work.

/** The sampling interval under load; a heap can fill within seconds. */
export const busySampleMs = 2_000;
const idleSampleMs = 10_000;
/** The CPU share between two samples below which the process counts as idle. */
const idleShare = 0.05;
/** Memory is released after either: the first follows a burst of work, and the second a trickle of garbage. */
const releases = [
  { idleMsMin: 60_000, grownBytesMin: 8 * 1024 * 1024 },
  { idleMsMin: 180_000, grownBytesMin: 2 * 1024 * 1024 },
] as const;
/** A full collection pauses the process for about a millisecond per megabyte. */
const smallBytesMax = 64 * 1024 * 1024;
const largeBytesMin = 192 * 1024 * 1024;
/** Forced young collections between two samples from which the process counts as streaming. */
const streamingCollectionsMin = 2;
/** The size up to which a semi-space may grow, below each CPU share. Above these, and in a large heap, only V8's flag limits it. */
const semiSpaceLimits = [
  { shareBelow: 0.4, bytesMax: 4 * 1024 * 1024 },
  { shareBelow: 0.5, bytesMax: 8 * 1024 * 1024 },
  { shareBelow: 0.6, bytesMax: 16 * 1024 * 1024 },
] as const;
/** Work is a trickle below this CPU share, without a long rest, and for `lastsMs` after a time without a full collection. */
const trickle = { shareBelow: 0.4, restedMsBelow: 60_000, uncollectedMsMin: 8_000, lastsMs: 20_000 } as const;
/** The elapsed time and the CPU time between two trims. A trim takes about half a millisecond for each megabyte it frees. */
const trimAfter = { passedMs: 10_000, busyMs: 250 } as const;

export type HeapSize = "small" | "medium" | "large";

export interface HeapSample {
  /** Elapsed time and CPU time since the last sample. */
  readonly passedMs: number;
  readonly busyMs: number;
  /** The size of the old generation, including garbage. */
  readonly oldBytes: number;
  /** The memory that the heap has allocated, plus external buffers. */
  readonly heldBytes: number;
  /** Young collections forced since the last sample, each for some megabytes of short-lived buffers. */
  readonly youngCollections?: number;
  /** The capacity of one of the young generation's two halves. */
  readonly semiSpaceBytes?: number;
}

export interface HeapDecision {
  readonly size: HeapSize;
  /** Whether a small heap gets more headroom for buffers. */
  readonly isStreaming: boolean;
  /** Whether the heap gets less headroom, because it fills slowly. Never a large one. */
  readonly isTrickling: boolean;
  /** Whether the young generation may double. */
  readonly mayGrowYoung: boolean;
  readonly giveBack: boolean;
  /** Whether malloc's free pages go back to the system. Never with a large heap, where that pause would be long. */
  readonly trimsMalloc: boolean;
  /** Time until the next sample. */
  readonly nextMs: number;
}

export class HeapPolicy {
  #restedMs = 0;
  /** The CPU share, as a moving average over about `idleSampleMs`. */
  #share = 0;
  /** The lowest `heldBytes` since memory was last released; undefined before the first release. */
  #leastBytes: number | undefined;
  #lastOldBytes = 0;
  /** The time since the old generation last shrank. */
  #uncollectedMs = 0;
  #trickleLeftMs = 0;
  #sinceTrim = { passedMs: 0, busyMs: 0 };

  look({ passedMs, busyMs, oldBytes, heldBytes, youngCollections = 0, semiSpaceBytes = 0 }: HeapSample): HeapDecision {
    const rests = busyMs < passedMs * idleShare;
    this.#restedMs = rests ? this.#restedMs + passedMs : 0;
    const least = this.#leastBytes;
    const isDue =
      least === undefined
        ? rests
        : releases.some(
            ({ idleMsMin, grownBytesMin }) => this.#restedMs >= idleMsMin && heldBytes - least >= grownBytesMin,
          );
    const size = oldBytes < smallBytesMax ? "small" : oldBytes < largeBytesMin ? "medium" : "large";
    const giveBack = size === "small" && isDue;
    if (giveBack) {
      this.#leastBytes = heldBytes;
      this.#restedMs = 0;
    } else if (least !== undefined) this.#leastBytes = Math.min(least, heldBytes);
    const isStreaming = size === "small" && youngCollections >= streamingCollectionsMin;
    this.#share += (busyMs - this.#share * passedMs) / Math.max(passedMs, idleSampleMs);
    const limit = semiSpaceLimits.find(({ shareBelow }) => this.#share < shareBelow);
    const mayGrowYoung = size === "large" || limit === undefined || 2 * semiSpaceBytes <= limit.bytesMax;
    const trimsMalloc = size !== "large" && (this.#isTrimDue(passedMs, busyMs) || giveBack);
    const isTrickling = this.#fillsSlowly(passedMs, oldBytes) && size !== "large" && !isStreaming && !giveBack;
    const nextMs = rests ? idleSampleMs : busySampleMs;
    return { size, isStreaming, isTrickling, mayGrowYoung, giveBack, trimsMalloc, nextMs };
  }

  #fillsSlowly(passedMs: number, oldBytes: number): boolean {
    this.#uncollectedMs = oldBytes < this.#lastOldBytes ? 0 : this.#uncollectedMs + passedMs;
    this.#lastOldBytes = oldBytes;
    const { shareBelow, restedMsBelow, uncollectedMsMin, lastsMs } = trickle;
    this.#trickleLeftMs = this.#uncollectedMs >= uncollectedMsMin ? lastsMs : this.#trickleLeftMs - passedMs;
    return this.#share < shareBelow && this.#restedMs < restedMsBelow && this.#trickleLeftMs > 0;
  }

  #isTrimDue(passedMs: number, busyMs: number): boolean {
    const since = { passedMs: this.#sinceTrim.passedMs + passedMs, busyMs: this.#sinceTrim.busyMs + busyMs };
    const isDue = since.passedMs >= trimAfter.passedMs && since.busyMs >= trimAfter.busyMs;
    this.#sinceTrim = isDue ? { passedMs: 0, busyMs: 0 } : since;
    return isDue;
  }
}
