// When a process gets room for its heap, and when it gives memory back. Left to itself the engine takes some seconds of rest for the
// end of all work: it drops compiled code and leaves the heap a few megabytes to grow, so that the next burst of requests meets several
// full collections a second. A small heap therefore always has room, and is tidied up here: after the start, and when it has grown and
// the process has rested for a while. A large one is the engine's, which collects without standing still.

export const heapLookMs = 10_000;
/** Of the time between two looks: a busy process is left alone. */
const restingShare = 0.05;
const restingLooksMin = 6;
const grownBytesMin = 16 * 1024 * 1024;
/** A collection stands in the way of everything else for about a millisecond per megabyte. */
const smallBytesMax = 64 * 1024 * 1024;

export interface HeapLook {
  /** Processor time since the last look. */
  readonly busyMs: number;
  /** Of objects in the old generation, dead ones too. */
  readonly oldBytes: number;
  /** All that the heap has taken from the system, and the buffers outside it. */
  readonly heldBytes: number;
}

export class HeapPolicy {
  #restingLooks = 0;
  /** The least that was held since memory was last given back; undefined until the first time. */
  #leastBytes: number | undefined;

  look({ busyMs, oldBytes, heldBytes }: HeapLook): { readonly room: boolean; readonly giveBack: boolean } {
    this.#restingLooks = busyMs < heapLookMs * restingShare ? this.#restingLooks + 1 : 0;
    const least = this.#leastBytes;
    const isDue =
      least === undefined
        ? this.#restingLooks > 0
        : this.#restingLooks >= restingLooksMin && heldBytes - least >= grownBytesMin;
    const room = oldBytes < smallBytesMax;
    const giveBack = room && isDue;
    if (giveBack) {
      this.#leastBytes = heldBytes;
      this.#restingLooks = 0;
    } else if (least !== undefined) this.#leastBytes = Math.min(least, heldBytes);
    return { room, giveBack };
  }
}
