// When a process gets room for its heap, and when it gives memory back. Left to itself the engine takes some seconds of rest for the
// end of all work: it drops compiled code and leaves the heap a few megabytes to grow, so that the next burst of requests meets several
// full collections a second. A small heap therefore always has room, and is tidied up here: after the start, and when it has grown and
// the process has rested for a while. Any other is the engine's, which collects without standing still.
//
// The engine also collects everything for each 64 MB of buffers that pass, so a request would cost more the more objects there are. For
// a large heap they count as growth of the heap instead; for others that would let many times their size wait to be collected.

/** Between two looks: a heap can fill within seconds. */
export const busyLookMs = 2_000;
const restingLookMs = 10_000;
/** Of the time between two looks: a busy process is left alone. */
const restingShare = 0.05;
const restedMsMin = 60_000;
const grownBytesMin = 16 * 1024 * 1024;
/** A collection stands in the way of everything else for about a millisecond per megabyte. */
const smallBytesMax = 64 * 1024 * 1024;
const largeBytesMin = 192 * 1024 * 1024;

export type HeapSize = "small" | "medium" | "large";

export interface HeapLook {
  /** Since the last look, and the processor time of it. */
  readonly passedMs: number;
  readonly busyMs: number;
  /** Of objects in the old generation, dead ones too. */
  readonly oldBytes: number;
  /** All that the heap has taken from the system, and the buffers outside it. */
  readonly heldBytes: number;
}

export interface HeapVerdict {
  readonly size: HeapSize;
  readonly giveBack: boolean;
  /** Until the next look. */
  readonly nextMs: number;
}

export class HeapPolicy {
  #restedMs = 0;
  /** The least that was held since memory was last given back; undefined until the first time. */
  #leastBytes: number | undefined;

  look({ passedMs, busyMs, oldBytes, heldBytes }: HeapLook): HeapVerdict {
    const rests = busyMs < passedMs * restingShare;
    this.#restedMs = rests ? this.#restedMs + passedMs : 0;
    const least = this.#leastBytes;
    const isDue =
      least === undefined
        ? this.#restedMs >= restingLookMs
        : this.#restedMs >= restedMsMin && heldBytes - least >= grownBytesMin;
    const size = oldBytes < smallBytesMax ? "small" : oldBytes < largeBytesMin ? "medium" : "large";
    const giveBack = size === "small" && isDue;
    if (giveBack) {
      this.#leastBytes = heldBytes;
      this.#restedMs = 0;
    } else if (least !== undefined) this.#leastBytes = Math.min(least, heldBytes);
    return { size, giveBack, nextMs: rests ? restingLookMs : busyLookMs };
  }
}
