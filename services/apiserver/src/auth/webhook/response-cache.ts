// A TTL cache for authentication and authorization webhook responses. The oldest entry is evicted first, and concurrent
// identical requests share one call.
import type { Clock } from "@keelson/ports";
import { hookCacheEntriesMax } from "../../limits.ts";

type Kept<T> = { readonly value: T; readonly untilMs: number };

export class ResponseCache<T> {
  readonly #clock: Clock;
  readonly #kept = new Map<string, Kept<T>>();
  readonly #asked = new Map<string, Promise<T>>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get(key: string): T | undefined {
    const kept = this.#kept.get(key);
    if (kept === undefined || kept.untilMs > this.#clock.monoMs()) return kept?.value;
    this.#kept.delete(key);
    return undefined;
  }

  /** `keepMs` returns a response's TTL. With 0, only the callers already waiting get it. */
  async ask(key: string, question: () => Promise<T>, keepMs: (answer: T) => number): Promise<T> {
    const known = this.get(key);
    if (known !== undefined) return known;
    const underWay = this.#asked.get(key);
    if (underWay !== undefined) return underWay;
    const asked = question().finally(() => this.#asked.delete(key));
    this.#asked.set(key, asked);
    const value = await asked;
    const ms = keepMs(value);
    if (ms > 0) {
      const [oldest] = this.#kept.keys();
      if (this.#kept.size >= hookCacheEntriesMax && oldest !== undefined) this.#kept.delete(oldest);
      this.#kept.set(key, { value, untilMs: this.#clock.monoMs() + ms });
    }
    return value;
  }
}
