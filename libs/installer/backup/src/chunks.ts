// Byte streams, and a reader that takes exact lengths from them.

export type Chunks = AsyncIterable<Uint8Array>;

/** Holds no more than the length asked for and one chunk of the source. */
export class ChunkReader {
  readonly #source: AsyncIterator<Uint8Array>;
  #held: Buffer = Buffer.alloc(0);

  constructor(source: Chunks) {
    this.#source = source[Symbol.asyncIterator]();
  }

  /** The next bytes, which stay unread. Shorter than `length` only at the end of the stream. */
  async peek(length: number): Promise<Buffer> {
    const pieces: Uint8Array[] = [this.#held];
    let total = this.#held.length;
    while (total < length) {
      const next = await this.#source.next();
      if (next.done === true) break;
      pieces.push(next.value);
      total += next.value.length;
    }
    if (pieces.length > 1) this.#held = Buffer.concat(pieces);
    return this.#held.subarray(0, length);
  }

  /** Shorter than `length` only at the end of the stream. */
  async read(length: number): Promise<Buffer> {
    const bytes = await this.peek(length);
    this.#held = this.#held.subarray(bytes.length);
    return bytes;
  }

  async isAtEnd(): Promise<boolean> {
    return (await this.peek(1)).length === 0;
  }

  async *rest(): AsyncGenerator<Uint8Array> {
    while (!(await this.isAtEnd())) yield await this.read(this.#held.length);
  }

  /** Releases the file or connection behind the source. */
  async close(): Promise<void> {
    await this.#source.return?.();
  }
}
