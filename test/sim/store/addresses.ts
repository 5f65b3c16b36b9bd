// Assigns a machine a new address after each power loss, like a DHCP server that lost its leases. The pool is small, so
// machines often get each other's old addresses. The peer addresses file is kept up to date.
import { must, type Prng } from "@keelson/base";
import type { SimNetwork } from "@keelson/sim";

export const addressesFile = "/peer-addresses";

export class Addresses {
  readonly #network: SimNetwork;
  readonly #prng: Prng;
  readonly #free: string[];
  readonly #taken = new Map<string, string>();

  constructor(network: SimNetwork, prng: Prng, count: number) {
    this.#network = network;
    this.#prng = prng;
    this.#free = Array.from({ length: count }, (_, i) => `10.0.0.${i + 1}`);
    for (const address of this.#free) network.setDown(address, true);
  }

  /** The machine's address now; its name while it has never moved. */
  of(name: string): string {
    return this.#taken.get(name) ?? name;
  }

  /** The machine has lost power: nobody answers at its address until somebody gets it. */
  release(name: string): void {
    const address = this.#taken.get(name);
    if (address === undefined) return;
    this.#network.setDown(address, true);
    this.#taken.delete(name);
    this.#free.push(address);
  }

  take(name: string): void {
    const [address] = this.#free.splice(this.#prng.below(this.#free.length), 1);
    this.#taken.set(name, must(address, "there are more addresses than machines"));
    this.#network.setDown(this.of(name), false);
  }

  get file(): string {
    return [...this.#taken].map(([name, address]) => `${address} ${name}\n`).join("");
  }
}
