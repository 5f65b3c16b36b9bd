// Bounds the memory that one listener holds for request messages that have not fully arrived. Flow control does not,
// because the connection's window is refilled on receipt.

export interface PartialRequest {
  /** Fails the call and frees its buffer. */
  evict(): void;
}

export class PartialRequests {
  readonly #bytesMax: number;
  /** In the order of their latest data, so that a stalled request is evicted before one that makes progress. */
  readonly #sizes = new Map<PartialRequest, number>();
  #bytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /** `request` has received data, and now holds `bytes`. Only other requests are evicted to make room. */
  update(request: PartialRequest, bytes: number): void {
    this.remove(request);
    if (bytes === 0) return;
    this.#bytes += bytes;
    for (const stalled of this.#sizes.keys()) {
      if (this.#bytes <= this.#bytesMax) break;
      this.remove(stalled);
      stalled.evict();
    }
    this.#sizes.set(request, bytes);
  }

  remove(request: PartialRequest): void {
    const bytes = this.#sizes.get(request);
    if (bytes === undefined) return;
    this.#bytes -= bytes;
    this.#sizes.delete(request);
  }
}
