// The network between simulated machines, which share one LAN. While it is whole, every datagram arrives at once.
import type { Prng } from "@keelson/base";
import type { Clock } from "@keelson/ports";

/** `lossy`: datagrams are lost, late or repeated. `routed`: broadcasts reach nobody. */
export const networkFaults = ["partition", "one-way", "lossy", "routed"] as const;
export type NetworkFault = (typeof networkFaults)[number];

const lateMsMax = 20_000;

export class Network {
  readonly addresses: readonly string[];
  readonly #clock: Clock;
  readonly #prng: Prng;
  readonly #faults = new Set<NetworkFault>();
  /** By sender: the addresses that it cannot reach. */
  readonly #cuts = new Map<string, ReadonlySet<string>>();
  #healedAtMs = -Infinity;

  constructor(addresses: readonly string[], clock: Clock, prng: Prng) {
    this.addresses = addresses;
    this.#clock = clock;
    this.#prng = prng;
  }

  /** Faults add up until `heal`. A partition separates `side` from the rest; `one-way` only drops what `side` sends. */
  disturb(fault: NetworkFault, side: readonly string[]): void {
    this.#faults.add(fault);
    const rest = this.addresses.filter((address) => !side.includes(address));
    if (fault === "partition" || fault === "one-way") this.#cut(side, rest);
    if (fault === "partition") this.#cut(rest, side);
  }

  heal(): void {
    if (this.#faults.size > 0) this.#healedAtMs = this.#clock.monoMs();
    this.#faults.clear();
    this.#cuts.clear();
  }

  wasWholeFor(ms: number): boolean {
    return this.#faults.size === 0 && this.#clock.monoMs() - this.#healedAtMs >= ms;
  }

  get hasBroadcasts(): boolean {
    return !this.#faults.has("routed");
  }

  /** Whether a TCP connection can be made. It retransmits what is lost. */
  connects(one: string, other: string): boolean {
    return this.#passes(one, other) && this.#passes(other, one);
  }

  /** Whether every datagram arrives, and at once. */
  isReliable(from: string, to: string): boolean {
    return this.#passes(from, to) && !this.#faults.has("lossy");
  }

  transmit(from: string, to: string, deliver: () => void): void {
    if (!this.#passes(from, to)) return;
    if (!this.#faults.has("lossy")) return deliver();
    if (this.#prng.chance(0.05)) this.#clock.after(this.#prng.below(lateMsMax), deliver);
    if (this.#prng.chance(0.3)) deliver();
  }

  #passes(from: string, to: string): boolean {
    return this.#cuts.get(from)?.has(to) !== true;
  }

  #cut(senders: readonly string[], receivers: readonly string[]): void {
    for (const from of senders) this.#cuts.set(from, new Set([...(this.#cuts.get(from) ?? []), ...receivers]));
  }
}
