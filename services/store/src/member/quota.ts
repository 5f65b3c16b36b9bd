// The database size quota, history included. The size is cached briefly, because every write checks it.
import type { StoreState } from "@keelson/etcd";
import type { Clock } from "@keelson/ports";
import { quotaCacheMs } from "./limits.ts";

export type QuotaOptions = {
  readonly clock: Pick<Clock, "monoMs">;
  readonly state: Pick<StoreState, "liveBytes" | "sizes">;
  /** Undefined: no limit. */
  readonly bytesMax: number | undefined;
};

export class Quota {
  readonly #options: QuotaOptions;
  #askedMs = Number.NEGATIVE_INFINITY;
  #exceeded = false;

  constructor(options: QuotaOptions) {
    this.#options = options;
  }

  /** True when writes that add data must fail. After a compaction it is false as soon as the rows are swept. */
  get exceeded(): boolean {
    const { bytesMax, clock, state } = this.#options;
    if (bytesMax === undefined) return false;
    const now = clock.monoMs();
    // Never reject on a cached value: a compaction may have finished since.
    if (this.#exceeded || now - this.#askedMs >= quotaCacheMs) {
      this.#askedMs = now;
      // After a large delete and a compaction there, only a new revision lets the deleted values be compacted.
      const { usedBytes, replacedBytes = 0 } = state.sizes();
      this.#exceeded = usedBytes - replacedBytes > bytesMax;
    }
    return this.#exceeded || state.liveBytes > bytesMax;
  }
}
