// Frees dead buffers early. Buffers are outside the heap, so a few hundred bytes of heap can retain a megabyte of them,
// and V8 collects only after tens of megabytes. They pile up only while data moves, so the transports report their
// traffic, and the buffer memory is measured whenever enough has moved.

export type DeadBuffersOptions = {
  /** The growth of the buffer memory at which a collection is forced. */
  readonly bytesMax: number;
  /** Returns the memory of all buffers, dead or alive. */
  readonly measure: () => number;
  readonly collect: () => void;
};

/** Each byte that moves is copied a few times, so the memory is measured this many times on its way to the limit. */
const measurementsPerLimit = 16;

export class DeadBuffers {
  readonly #options: DeadBuffersOptions;
  #movedBytes = 0;
  /** The lowest buffer memory since the last forced collection. That much is taken to be alive. */
  #lowestBytes = Infinity;

  constructor(options: DeadBuffersOptions) {
    this.#options = options;
  }

  /** Counts bytes that were sent or received, and collects if the buffer memory has grown by its limit. */
  moved(bytes: number): void {
    const { bytesMax, measure, collect } = this.#options;
    this.#movedBytes += bytes;
    if (this.#movedBytes < bytesMax / measurementsPerLimit) return;
    this.#movedBytes = 0;
    const heldBytes = measure();
    this.#lowestBytes = Math.min(this.#lowestBytes, heldBytes);
    if (heldBytes - this.#lowestBytes < bytesMax) return;
    collect();
    // V8 frees the buffers on another thread, so a later measurement shows what has survived.
    this.#lowestBytes = heldBytes;
  }
}
