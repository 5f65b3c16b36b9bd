// Counts short-lived buffers: data read for a stream is copied into frames and is garbage at once. These buffers are
// outside the heap, where V8 notices them late, so a collection is triggered after a fixed amount.

export class PassingBytes {
  readonly #collect: () => void;
  readonly #bytesMax: number;
  #bytes = 0;

  constructor(collect: () => void, bytesMax: number) {
    this.#bytesMax = bytesMax;
    this.#collect = collect;
  }

  /** Call it after handing this many bytes to the transport. */
  add(bytes: number): void {
    this.#bytes += bytes;
    if (this.#bytes < this.#bytesMax) return;
    this.#bytes = 0;
    this.#collect();
  }
}
