// Caches decoded header blocks by their exact bytes. A gRPC client sends the same few indexed bytes with every call, so
// they are decoded once. An entry is valid while the dynamic table is unchanged.
import { knownBlockBytesMax, knownBlocksMax } from "./limits.ts";

type Known<T> = { readonly block: Uint8Array; readonly meaning: T };

export class HeaderBlockCache<T> {
  #epoch = 0;
  #known: Known<T>[] = [];
  #next = 0;

  find(epoch: number, bytes: Uint8Array, start: number, end: number): T | undefined {
    if (epoch !== this.#epoch) return undefined;
    for (const { block, meaning } of this.#known) if (isSame(block, bytes, start, end)) return meaning;
    return undefined;
  }

  /** Caches a block that did not change the dynamic table, evicting the oldest entry. */
  keep(epoch: number, bytes: Uint8Array, start: number, end: number, meaning: T): void {
    if (end - start > knownBlockBytesMax) return;
    if (epoch !== this.#epoch) {
      this.#epoch = epoch;
      this.#known = [];
      this.#next = 0;
    }
    this.#known[this.#next] = { block: bytes.slice(start, end), meaning };
    this.#next = (this.#next + 1) % knownBlocksMax;
  }
}

/** Compares from the end, since the fields that vary between calls come last. */
function isSame(block: Uint8Array, bytes: Uint8Array, start: number, end: number): boolean {
  const { length } = block;
  if (length !== end - start) return false;
  for (let i = length - 1; i >= 0; i--) if (block[i] !== bytes[start + i]) return false;
  return true;
}
