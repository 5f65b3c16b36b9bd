// A pool of connections to external servers.
import type { HttpOrigin } from "@keelson/ports";

type Pooled = { readonly origin: HttpOrigin; users: number };

export class OriginPool {
  readonly #originsMax: number;
  readonly #pool = new Map<string, Pooled>();

  /** Idle origins beyond `originsMax` are closed. */
  constructor(originsMax: number) {
    this.#originsMax = originsMax;
  }

  /** Borrows the origin for this key, creating it with `make` if needed. Errors from `make` propagate. */
  take(key: string, make: () => HttpOrigin): { readonly origin: HttpOrigin; readonly leave: () => void } {
    let pooled = this.#pool.get(key);
    if (pooled === undefined) {
      this.#makeRoom();
      pooled = { origin: make(), users: 0 };
      this.#pool.set(key, pooled);
    }
    const { origin } = pooled;
    const held = pooled;
    held.users++;
    return { origin, leave: () => void held.users-- };
  }

  #makeRoom(): void {
    for (const [key, pooled] of this.#pool) {
      if (this.#pool.size < this.#originsMax) return;
      if (pooled.users > 0) continue;
      pooled.origin.close();
      this.#pool.delete(key);
    }
  }
}
