// Caches encoded catch-up responses, so that watchers that fall behind together share them. A cached response stays
// valid whatever is applied later, because it is a prefix of what follows; only its header's revision gets old. Used by
// the watch hub.
import { catchUpCacheMax } from "./limits.ts";

export interface CatchUpPiece {
  readonly response: Uint8Array;
  readonly events: number;
  /** The first revision after it. */
  readonly next: number;
}

export class CatchUpCache {
  readonly #pieces = new Map<string, CatchUpPiece>();

  get(name: string): CatchUpPiece | undefined {
    return this.#pieces.get(name);
  }

  put(name: string, piece: CatchUpPiece): void {
    this.#pieces.set(name, piece);
    if (this.#pieces.size <= catchUpCacheMax) return;
    for (const oldest of this.#pieces.keys()) {
      this.#pieces.delete(oldest);
      return;
    }
  }

  clear(): void {
    this.#pieces.clear();
  }
}
