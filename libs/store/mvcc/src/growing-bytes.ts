// A byte array that is appended to.
import { lengthOfVarint, putVarint } from "@keelson/base";

export class GrowingBytes {
  #buffer: Uint8Array;
  length = 0;

  constructor(capacity = 0) {
    this.#buffer = new Uint8Array(capacity);
  }

  /** A view of what was appended from `start` to `end`. */
  view(start = 0, end = this.length): Uint8Array {
    return this.#buffer.subarray(start, end);
  }

  append(bytes: Uint8Array): void {
    this.#reserve(bytes.length);
    this.#buffer.set(bytes, this.length);
    this.length += bytes.length;
  }

  appendVarint(value: number): void {
    this.#reserve(lengthOfVarint(value));
    this.length = putVarint(this.#buffer, this.length, value);
  }

  /** Appends the length as a varint, and then the bytes. */
  appendWithLength(bytes: Uint8Array): void {
    this.appendVarint(bytes.length);
    this.append(bytes);
  }

  #reserve(bytes: number): void {
    if (this.length + bytes <= this.#buffer.length) return;
    const larger = new Uint8Array(2 * (this.length + bytes));
    larger.set(this.view());
    this.#buffer = larger;
  }
}
