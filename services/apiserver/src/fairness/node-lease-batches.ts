// Group commit for the Lease renewals of nodes. In a large cluster they arrive evenly spread, so each would have a
// Raft round, a disk sync and a wake-up of every follower to itself. Renewals that proceed together share those, and
// each still gets its own revision and author.
import type { Clock, Timer } from "@keelson/ports";
import type { RequestInfo } from "@keelson/rest";
import { nodeLeaseBatch } from "../limits.ts";

export function isNodeLeaseRenewal({ verb, group, resource, namespace }: RequestInfo): boolean {
  return (
    verb === "update" && resource === "leases" && namespace === "kube-node-lease" && group === "coordination.k8s.io"
  );
}

type Batch = { readonly released: PromiseWithResolvers<void>; readonly timer: Timer; size: number };

export class NodeLeaseBatches {
  readonly #clock: Clock;
  #batch: Batch | undefined;
  /** The current window, and how many more renewals may proceed alone in it. */
  #windowEndMs = Number.NEGATIVE_INFINITY;
  #alone = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Resolves when the renewal may proceed: at once, unless renewals are frequent. */
  async join(): Promise<void> {
    if (this.#batch === undefined) {
      if (this.#clock.monoMs() >= this.#windowEndMs) this.#beginWindow(nodeLeaseBatch.sizeMin);
      if (this.#alone-- > 0) return;
    }
    const batch = (this.#batch ??= this.#open());
    if (++batch.size >= nodeLeaseBatch.sizeMax) this.#release(batch);
    await batch.released.promise;
  }

  #open(): Batch {
    const timer = this.#clock.after(nodeLeaseBatch.windowMs, () => this.#release(batch));
    const batch: Batch = { released: Promise.withResolvers(), timer, size: 0 };
    return batch;
  }

  #release({ released, size, timer }: Batch): void {
    timer.cancel();
    this.#batch = undefined;
    this.#beginWindow(size < nodeLeaseBatch.sizeMin ? nodeLeaseBatch.sizeMin : 0);
    released.resolve();
  }

  #beginWindow(alone: number): void {
    this.#windowEndMs = this.#clock.monoMs() + nodeLeaseBatch.windowMs;
    this.#alone = alone;
  }
}
