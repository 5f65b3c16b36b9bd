// Why no node fits a pod: counts by reason for messages and the queue, and results by node for preemption.
import type { ClusterCache } from "./cluster/cluster-cache.ts";
import type { Rejection, SlotFilter } from "./framework.ts";

export class Rejections {
  readonly #cluster: ClusterCache;
  readonly #reject: SlotFilter;
  /** Nodes by reason. */
  readonly counts: ReadonlyMap<Rejection, number>;

  /** `reject` is valid only until the cluster changes. `counts`, if known, is the number of nodes per rejection. */
  constructor(cluster: ClusterCache, reject: SlotFilter, counts?: ReadonlyMap<Rejection, number>) {
    this.#cluster = cluster;
    this.#reject = reject;
    this.counts = counts ?? countAll(cluster, reject);
  }

  /** Number of rejected nodes. */
  get size(): number {
    return this.counts.values().reduce((sum, count) => sum + count, 0);
  }

  /** Plug-ins that rejected some node, in order of their names. */
  get plugins(): readonly string[] {
    return [...new Set(this.counts.keys().map(({ plugin }) => plugin))].sort();
  }

  /** Why the named node was rejected. */
  get(node: string): Rejection | undefined {
    const state = this.#cluster.node(node);
    return state === undefined ? undefined : this.#reject(state.slot);
  }

  at(slot: number): Rejection | undefined {
    return this.#reject(slot);
  }
}

function countAll({ slots }: ClusterCache, reject: SlotFilter): ReadonlyMap<Rejection, number> {
  const counts = new Map<Rejection, number>();
  for (const slot of slots.order.subarray(0, slots.size)) {
    const rejection = reject(slot);
    if (rejection !== undefined) counts.set(rejection, (counts.get(rejection) ?? 0) + 1);
  }
  return counts;
}
