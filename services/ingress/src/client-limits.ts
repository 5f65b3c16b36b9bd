// Enforces ingress-nginx's limits on the requests of one client address to one Ingress. As there, each process counts for
// itself, and a rate is a leaky bucket: a burst passes at once, and further requests only as fast as the bucket drains.
import type { Clock } from "@keelson/ports";
import { limitedClientsMax } from "./limits.ts";
import type { Annotations } from "./routes/annotations.ts";
import { admits } from "./routes/source-ranges.ts";

/** `level`: the requests that had not drained at `atMs`. */
type Bucket = { readonly level: number; readonly atMs: number };

export class ClientLimits {
  readonly #clock: Clock;
  /** Least recently used first. */
  readonly #buckets = new Map<string, Bucket>();
  /** Requests in flight; bounded by `requestsMax`. */
  readonly #open = new Map<string, number>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Counts a request, and returns what to call at its end. Undefined if it is over a limit; it is then not counted. */
  enter(annotations: Annotations, address: string): (() => void) | undefined {
    const { ingress, perSecond, perMinute, burstMultiplier, concurrentMax, unlimited } = annotations;
    const hasLimit = perSecond + perMinute + concurrentMax > 0;
    if (!hasLimit || admits({ allowed: unlimited, denied: [] }, address)) return () => undefined;
    const client = `${ingress} ${address}`;
    const open = this.#open.get(client) ?? 0;
    if (concurrentMax > 0 && open >= concurrentMax) return undefined;
    const nowMs = this.#clock.monoMs();
    const rates = [
      { key: `${client} second`, count: perSecond, periodMs: 1_000 },
      { key: `${client} minute`, count: perMinute, periodMs: 60_000 },
    ];
    const levels = new Map<string, number>();
    for (const { key, count, periodMs } of rates.filter((rate) => rate.count > 0)) {
      const { level, atMs } = this.#buckets.get(key) ?? { level: 0, atMs: nowMs };
      const left = Math.max(0, level - ((nowMs - atMs) * count) / periodMs);
      if (left > count * burstMultiplier) return undefined;
      levels.set(key, left + 1);
    }
    for (const [key, level] of levels) this.#remember(key, { level, atMs: nowMs });
    this.#open.set(client, open + 1);
    return () => this.#leave(client);
  }

  #remember(key: string, bucket: Bucket): void {
    this.#buckets.delete(key);
    this.#buckets.set(key, bucket);
    const [oldest] = this.#buckets.keys();
    if (this.#buckets.size > limitedClientsMax && oldest !== undefined) this.#buckets.delete(oldest);
  }

  #leave(client: string): void {
    const open = (this.#open.get(client) ?? 1) - 1;
    if (open === 0) this.#open.delete(client);
    else this.#open.set(client, open);
  }
}
