// Counts short-lived buffers: data read for a stream is copied into frames and is garbage at once. These buffers are
// outside the heap, where V8 notices them late, so a collection is triggered after a fixed amount.
import { passingBytesMax } from "./limits.ts";

export class PassingBytes {
  readonly #collect: () => void;
  #bytes = 0;

  constructor(collect: () => void) {
    this.#collect = collect;
  }

  /** Call it after handing this many bytes to the transport. */
  add(bytes: number): void {
    this.#bytes += bytes;
    if (this.#bytes < passingBytesMax) return;
    this.#bytes = 0;
    this.#collect();
  }
}
