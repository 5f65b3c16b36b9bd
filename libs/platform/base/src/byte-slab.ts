// A slab allocator for small byte arrays. Each off-heap array costs an allocation, a finalizer and a sweep, which a
// busy store pays several times per write. A slab spreads that over hundreds of arrays. It lives as long as one of its
// arrays, so use one slab only for arrays with similar lifetimes.

const slabBytes = 256 * 1024;
/** Larger arrays get their own allocation. Nearly all Kubernetes objects are smaller. */
const sharedBytesMax = 16 * 1024;
/** Up to this size V8 keeps an array on its heap, which is cheaper still. */
const heapBytesMax = 64;

/** Use one slab per group of arrays with similar lifetimes. */
export class ByteSlab {
  #buffer = new ArrayBuffer(0);
  #used = slabBytes;

  /** Zeroed bytes; their `buffer` is shared, so that views need `byteOffset`. */
  allocate(length: number): Uint8Array {
    if (length <= heapBytesMax || length > sharedBytesMax) return new Uint8Array(length);
    if (this.#used + length > slabBytes) {
      this.#buffer = new ArrayBuffer(slabBytes);
      this.#used = 0;
    }
    const start = this.#used;
    this.#used = start + ((length + 7) & ~7);
    return new Uint8Array(this.#buffer, start, length);
  }
}

const shortLived = new ByteSlab();

/** Allocates a short-lived array. */
export function allocateBytes(length: number): Uint8Array {
  return shortLived.allocate(length);
}
