// Collects a connection's output in one buffer until the host takes it, so that many frames cost one write. The host
// returns the buffer with `recycle` once it has been written.
import { outputBufferBytes, outputBufferKeptBytes } from "./limits.ts";

export class OutputBuffer {
  /** Allocated lazily, since most connections are idle most of the time. */
  bytes: Uint8Array = nothing;
  length = 0;
  #spare: Uint8Array | undefined;
  /** The typical recent output size, used as the initial size to avoid repeated growth. */
  #usual = 0;

  /** Reserves `size` bytes after `length` and returns their offset. */
  reserve(size: number): number {
    const at = this.length;
    const end = at + size;
    if (end > this.bytes.length) this.#grow(end);
    this.length = end;
    return at;
  }

  #grow(end: number): void {
    const spare = this.#spare;
    const hasRoom = spare !== undefined && spare.length >= end;
    const grown = hasRoom
      ? spare
      : new Uint8Array(Math.max(this.bytes.length * 2, end, outputBufferBytes, this.#usual));
    if (hasRoom) this.#spare = undefined;
    if (this.length > 0) grown.set(this.bytes.subarray(0, this.length));
    this.bytes = grown;
  }

  append(part: Uint8Array): void {
    const at = this.reserve(part.length);
    this.bytes.set(part, at);
  }

  /** Everything gathered; the memory belongs to the caller now. */
  take(): Uint8Array {
    const taken = this.bytes.subarray(0, this.length);
    this.#usual = Math.min(Math.max(this.length, this.#usual >> 1), outputBufferKeptBytes);
    this.bytes = this.#spare ?? nothing;
    this.#spare = undefined;
    this.length = 0;
    return taken;
  }

  /** Returns a buffer from `take` for reuse, once nothing reads it. Of two, the larger is kept. */
  recycle(taken: Uint8Array): void {
    const { buffer } = taken;
    if (buffer.byteLength > (this.#spare?.length ?? 0) && buffer.byteLength <= outputBufferKeptBytes) {
      this.#spare = new Uint8Array(buffer as ArrayBuffer);
    }
  }
}

const nothing = new Uint8Array(0);
