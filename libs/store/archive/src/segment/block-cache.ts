// The decoded blocks that were used last, up to a total size.
import { cachedBytesMax } from "../limits.ts";

export class BlockCache {
  /** In the order of use. */
  readonly #blocks = new Map<object, { readonly decoded: Promise<unknown>; readonly bytes: number }>();
  #bytes = 0;

  /** The same `block` always decodes to the same type. Callers at the same time share one `decode`. */
  async get<T>(block: object, bytes: number, decode: () => Promise<T>): Promise<T> {
    const cached = this.#blocks.get(block) ?? { decoded: decode(), bytes };
    this.#drop(block);
    this.#blocks.set(block, cached);
    this.#bytes += cached.bytes;
    for (const oldest of this.#blocks.keys()) {
      if (this.#bytes <= cachedBytesMax) break;
      this.#drop(oldest);
    }
    try {
      return (await cached.decoded) as T;
    } catch (error) {
      this.#drop(block);
      throw error;
    }
  }

  clear(): void {
    this.#blocks.clear();
    this.#bytes = 0;
  }

  #drop(block: object): void {
    this.#bytes -= this.#blocks.get(block)?.bytes ?? 0;
    this.#blocks.delete(block);
  }
}
