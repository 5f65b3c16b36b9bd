// Restarts the members of a store as systemd does with the packaged unit: a second after a failure, with unchanged flags, and
// not after an exit with code 0.
import { setTimeout as sleep } from "node:timers/promises";
import type { StoreCluster } from "./store-cluster.ts";

/** RestartSec of the unit. */
const restartMs = 1_000;
const pollMs = 50;

export class Restarter {
  readonly #store: StoreCluster;
  /** The members that are stopped on purpose, or have exited with code 0. */
  readonly #inactive = new Set<string>();
  readonly #exits = new Map<string, number>();
  readonly #loops: readonly Promise<void>[];
  #isClosed = false;

  constructor(store: StoreCluster) {
    this.#store = store;
    this.#loops = store.names.map((name) => this.#supervise(name));
  }

  /** How often the member has ended by itself. */
  exits(name: string): number {
    return this.#exits.get(name) ?? 0;
  }

  /** False if it does not run and will not be restarted. */
  isActive(name: string): boolean {
    return !this.#inactive.has(name);
  }

  /** The member stays down until `start`. */
  async stop(name: string, signal: "SIGTERM" | "SIGKILL"): Promise<void> {
    this.#inactive.add(name);
    await this.#store.kill(name, signal);
  }

  start(name: string): void {
    this.#store.start(name);
    this.#inactive.delete(name);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.all(this.#loops);
  }

  async #supervise(name: string): Promise<void> {
    for (; !this.#isClosed; await sleep(pollMs)) {
      if (this.#inactive.has(name) || this.#store.running(name)) continue;
      this.#exits.set(name, this.exits(name) + 1);
      if ((await this.#store.ended(name, 0))?.code === 0) this.#inactive.add(name);
      else await sleep(restartMs);
      if (!this.#inactive.has(name) && !this.#isClosed) this.#store.start(name);
    }
  }
}
