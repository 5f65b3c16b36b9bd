// Lets a parser be written as if its input were all there, although that arrives in arbitrary chunks. The parser is a
// generator, which pauses where it needs more bytes. Its owner pushes a chunk, and then resumes it.
import { concatBytes, emptyBytes } from "@keelson/base";
import type { Steps } from "./steps.ts";

export class ArrivingBytes {
  /** The bytes that have arrived and have not been taken. */
  length = 0;
  #chunks: Uint8Array[] = [];

  /** The chunk is kept, not copied. */
  push(chunk: Uint8Array): void {
    if (chunk.length > 0) this.#chunks.push(chunk);
    this.length += chunk.length;
  }

  /** Copies what is left of the last chunk that was pushed, so that its owner may overwrite it. */
  release(chunk: Uint8Array): void {
    const rest = this.#chunks.at(-1);
    if (rest?.buffer === chunk.buffer) this.#chunks[this.#chunks.length - 1] = new Uint8Array(rest);
  }

  /** Returns all that has arrived, once that is at least `length`. */
  *peek(length: number): Steps<Uint8Array> {
    while (this.length < length) yield;
    return this.#joined();
  }

  /** Removes and returns the next bytes, once they have arrived. */
  *take(length: number): Steps<Uint8Array> {
    while (this.length < length) yield;
    const bytes = this.#joined();
    this.length -= length;
    if (this.length === 0) this.#chunks.pop();
    else this.#chunks[0] = bytes.subarray(length);
    return bytes.subarray(0, length);
  }

  /** Chunks are joined only once all that is wanted has arrived, because that can be large. */
  #joined(): Uint8Array {
    if (this.#chunks.length > 1) this.#chunks = [concatBytes(this.#chunks)];
    return this.#chunks[0] ?? emptyBytes;
  }
}
