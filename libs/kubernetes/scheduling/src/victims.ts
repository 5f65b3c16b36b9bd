// Caches preemption results per node for one equivalence class: the victims, or that preemption cannot help.
import type { PodDisruptionBudget } from "@keelson/api";
import { ensureLength } from "./cluster/node-slots.ts";
import type { PodInfo } from "./cluster/pod-info.ts";

export type Candidate = { readonly node: string; readonly victims: readonly PodInfo[]; readonly violations: number };

export class Victims {
  readonly #candidates = new Map<number, Candidate>();
  /** By slot: 1 if no set of victims would let the pod fit. */
  #useless = new Uint16Array(0);
  #budgets: readonly PodDisruptionBudget[] = [];

  /** Clears the cache if the PodDisruptionBudgets have changed. */
  heed(budgets: readonly PodDisruptionBudget[]): void {
    if (this.#budgets === budgets) return;
    this.#budgets = budgets;
    this.#candidates.clear();
    this.#useless.fill(0);
  }

  forget(slot: number): void {
    if (slot < this.#useless.length) this.#useless[slot] = 0;
    if (this.#candidates.size > 0) this.#candidates.delete(slot);
  }

  isUseless(slot: number): boolean {
    return this.#useless[slot] === 1;
  }

  /** The node's cached result, or else the result of `find`. */
  at(slot: number, find: () => Candidate | undefined): Candidate | undefined {
    const known = this.#candidates.get(slot);
    const candidate = known ?? find();
    if (candidate === undefined) {
      this.#useless = ensureLength(this.#useless, slot + 1);
      this.#useless[slot] = 1;
    } else if (known === undefined) this.#candidates.set(slot, candidate);
    return candidate;
  }
}
