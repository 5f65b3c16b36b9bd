// Deletes compacted rows in bounded steps between batches, so that neither writes nor reads wait for it. `finished`
// lets a physical compaction respond only when the data is gone.
import type { StoreState } from "@keelson/etcd";
import type { Clock, Histogram, Metrics, OrderedStorage, Scope } from "@keelson/ports";
import { deletedRowsWait, heldSweepRetryMs, sweepPauseMs, sweepRowsPerRevision, sweepRowsPerStep } from "./limits.ts";

const sweepMs = [1, 2, 4, 8, 16, 32, 64, 128, 256, 512, 1024, 4096, 16_384, 65_536];

export type SweepLoopOptions = {
  readonly state: Pick<StoreState, "sweep" | "sweepPending" | "revision" | "retainedRevision" | "compactedRevision">;
  readonly storage: Pick<OrderedStorage, "pressure">;
  readonly scope: Scope;
  readonly clock: Clock;
  readonly metrics: Metrics;
};

export class SweepLoop {
  readonly #options: SweepLoopOptions;
  readonly #stepMs: Histogram;
  readonly #totalMs: Histogram;
  /** While the storage's commits lag: the revision at which that began, and the rows removed since. */
  #lag: { readonly revision: number; rows: number } | undefined;
  #running: Promise<void> | undefined;
  #isRetryScheduled = false;

  constructor(options: SweepLoopOptions) {
    this.#options = options;
    const { metrics } = options;
    const named = (name: string, help: string): Histogram =>
      metrics.histogram(`etcd_debugging_mvcc_db_compaction_${name}_duration_milliseconds`, help, sweepMs);
    this.#stepMs = named("pause", "Time of one step of removing compacted rows.");
    this.#totalMs = named("total", "Time from the first to the last step of a compaction, with the pauses between.");
    this.#stepMs.declare();
    this.#totalMs.declare();
  }

  /** Starts a sweep when there is something to remove. Called after each applied batch. */
  poke(): void {
    const { state, scope, clock } = this.#options;
    if (this.#running !== undefined) return;
    if (!state.sweepPending) return this.#retryIfHeld();
    const done = Promise.withResolvers<void>();
    this.#running = done.promise;
    scope.run("sweep", async () => {
      // The callers of the batch that was just applied may still want to pin the revisions that it compacted.
      await scope.sleep(0);
      const { totalMs, pollMs } = deletedRowsWait;
      for (let ms = 0; ms < totalMs && !scope.stopped && !this.#hasCompactedRows; ms += pollMs)
        await scope.sleep(pollMs);
      const since = clock.monoMs();
      while (!scope.stopped && this.#step()) await scope.sleep(sweepPauseMs);
      this.#totalMs.record(clock.monoMs() - since);
      this.#running = undefined;
      done.resolve();
      this.#retryIfHeld();
    });
  }

  get #hasCompactedRows(): boolean {
    const { state } = this.#options;
    return state.retainedRevision < state.compactedRevision;
  }

  /** A reader may hold compacted revisions back. In an idle store, no batch would start the sweep after it has ended. */
  #retryIfHeld(): void {
    const { scope } = this.#options;
    if (!this.#hasCompactedRows || this.#isRetryScheduled || scope.stopped) return;
    this.#isRetryScheduled = true;
    scope.run("sweep-retry", async () => {
      await scope.sleep(heldSweepRetryMs);
      this.#isRetryScheduled = false;
      if (!scope.stopped) this.poke();
    });
  }

  /**
   * While commits lag, the sweep must not make them larger still. But under a load that never lets them catch up it must
   * not fall behind the writers either, or the database would grow without end. So it then goes at their pace.
   */
  #mayStep(): boolean {
    const { pressure = "low" } = this.#options.storage;
    const { revision } = this.#options.state;
    this.#lag = pressure === "low" ? undefined : (this.#lag ?? { revision, rows: 0 });
    if (this.#lag === undefined) return true;
    if (pressure === "critical" || this.#lag.rows >= sweepRowsPerRevision * (revision - this.#lag.revision))
      return false;
    this.#lag.rows += sweepRowsPerStep;
    return true;
  }

  /** Returns whether rows are left. */
  #step(): boolean {
    const { state, clock } = this.#options;
    if (!this.#mayStep()) return true;
    const since = clock.monoMs();
    const more = state.sweep(sweepRowsPerStep);
    this.#stepMs.record(clock.monoMs() - since);
    return more;
  }

  /** Resolves when nothing is left to remove (or the scope has stopped). */
  async finished(): Promise<void> {
    this.poke();
    await this.#running;
  }
}
