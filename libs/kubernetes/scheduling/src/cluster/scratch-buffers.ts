// Scratch buffers reused across scheduling cycles. In a large cluster, allocating them for each pod would cost more in
// garbage collection than the cycle itself.

export class ScratchBuffers {
  #slots = new Int32Array(0);
  readonly #numbers: Float64Array[] = [];
  #taken = 0;

  /** Starts a new cycle: all buffers handed out earlier may be reused. */
  clear(): void {
    this.#taken = 0;
  }

  /** The single buffer for node slots. */
  slots(length: number): Int32Array {
    if (this.#slots.length < length) this.#slots = new Int32Array(length);
    return this.#slots.subarray(0, length);
  }

  /** Returns a zero-filled buffer. */
  take(length: number): Float64Array {
    const index = this.#taken++;
    let numbers = this.#numbers[index];
    if (numbers === undefined || numbers.length < length) this.#numbers[index] = numbers = new Float64Array(length);
    return numbers.subarray(0, length).fill(0);
  }
}
