// The progress of a continuous backup, as its process reports it with each read. The lag keeps growing when the reports
// stop, so one alert covers a lost location and a dead process. A member without reports has no series.
import type { Clock, Metrics } from "@keelson/ports";
import type { storepb } from "@keelson/wire";

export class BackupMetrics {
  #last: { readonly revision: number; readonly completeAtMs: number } | undefined;
  readonly #metrics: Metrics;
  readonly #clock: Clock;
  #isRegistered = false;

  constructor(metrics: Metrics, clock: Clock) {
    this.#metrics = metrics;
    this.#clock = clock;
  }

  report({ revision, lagMs, isOff }: storepb.BackupProgress): void {
    this.#last = isOff ? undefined : { revision, completeAtMs: this.#clock.monoMs() - lagMs };
    if (!this.#isRegistered) this.#register();
  }

  #register(): void {
    this.#isRegistered = true;
    const revision = this.#metrics.gauge("keelson_store_backup_revision", "Last revision in the continuous backup.");
    const lag = this.#metrics.gauge(
      "keelson_store_backup_lag_seconds",
      "Time since the continuous backup last held every revision.",
    );
    this.#metrics.onCollect(() => {
      if (this.#last === undefined) {
        revision.clear();
        lag.clear();
        return;
      }
      revision.set(this.#last.revision);
      lag.set((this.#clock.monoMs() - this.#last.completeAtMs) / 1000);
    });
  }
}
