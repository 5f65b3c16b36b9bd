// The leader's view of cluster time, the clock of lease deadlines. It starts at 0 with the cluster and runs only while
// there is a leader. A new leader continues from the highest time in the log, so neither the time without a leader nor
// the time after the old leader's last entry counts against a lease.
import { assert } from "@keelson/base";

export class ClusterTime {
  #clusterMs: number;
  #monoMs: number;

  /** From the applied state, at the moment leadership begins (all entries of earlier terms applied). */
  constructor(clusterTimeMs: number, monoMs: number) {
    this.#clusterMs = clusterTimeMs;
    this.#monoMs = monoMs;
  }

  /** Cluster time in whole milliseconds. It never decreases. */
  at(monoMs: number): number {
    assert(monoMs >= this.#monoMs, "monotonic time does not go back", { monoMs, since: this.#monoMs });
    return this.#clusterMs + Math.floor(monoMs - this.#monoMs);
  }
}
