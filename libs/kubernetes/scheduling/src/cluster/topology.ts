// Maps the values of one node label to small integers, one per topology domain. The numbers of domains that have no
// nodes left are reused.
import { type ChangeReader, ensureLength, type NodeSlots } from "./node-slots.ts";

export class Topology {
  readonly #key: string;
  readonly #slots: NodeSlots;
  readonly #read: ChangeReader;
  /** By slot: the domain plus one, or 0 if the node lacks the label. */
  #domains = new Int32Array(64);
  readonly #numbers = new Map<string, number>();
  readonly #names: string[] = [];
  readonly #nodes: number[] = [];
  readonly #free: number[] = [];
  /** Nodes that have the label. */
  #labelled = 0;
  /** By domain: the pass in which it was last seen. */
  #seen = new Float64Array(64);
  #counts = 0;

  constructor(key: string, slots: NodeSlots) {
    this.#key = key;
    this.#slots = slots;
    this.#read = slots.reader();
  }

  /** Exclusive upper bound of the domain numbers. */
  get end(): number {
    return this.#names.length;
  }

  catchUp(): void {
    this.#domains = ensureLength(this.#domains, this.#slots.end);
    this.#read(this.#renew);
  }

  /** -1: the node has no such label. */
  of(slot: number): number {
    return (this.#domains[slot] as number) - 1;
  }

  /** Copies each node's domain total (NaN without a domain) and returns the number of domains that the nodes span. */
  read(nodes: Int32Array, totals: Int32Array, into: Float64Array): number {
    const domains = this.#domains;
    let labelled = 0;
    for (let i = 0; i < nodes.length; i++) {
      const domain = (domains[nodes[i] as number] as number) - 1;
      into[i] = domain < 0 ? Number.NaN : (totals[domain] as number);
      if (domain >= 0) labelled++;
    }
    // Fast path for the hostname label, where each node is its own domain.
    return this.#labelled === this.#numbers.size ? labelled : this.#spanOf(nodes);
  }

  #spanOf(nodes: Int32Array): number {
    this.#seen = ensureLength(this.#seen, this.end);
    const count = ++this.#counts;
    let span = 0;
    for (let i = 0; i < nodes.length; i++) {
      const domain = this.of(nodes[i] as number);
      if (domain < 0 || this.#seen[domain] === count) continue;
      this.#seen[domain] = count;
      span++;
    }
    return span;
  }

  readonly #renew = (slot: number): void => {
    const name = this.#slots.at(slot)?.labels[this.#key];
    const before = this.of(slot);
    if (before >= 0) {
      if (this.#names[before] === name) return;
      this.#leave(before);
    }
    this.#domains[slot] = name === undefined ? 0 : this.#enter(name) + 1;
  };

  #enter(name: string): number {
    let domain = this.#numbers.get(name);
    if (domain === undefined) {
      domain = this.#free.pop() ?? this.#names.length;
      this.#numbers.set(name, domain);
      this.#names[domain] = name;
      this.#nodes[domain] = 0;
    }
    this.#nodes[domain] = (this.#nodes[domain] as number) + 1;
    this.#labelled++;
    return domain;
  }

  #leave(domain: number): void {
    const left = (this.#nodes[domain] as number) - 1;
    this.#nodes[domain] = left;
    this.#labelled--;
    if (left > 0) return;
    this.#numbers.delete(this.#names[domain] as string);
    this.#free.push(domain);
  }
}
