// Counts matching pods per topology domain, for topology spread and inter-pod affinity. The candidate pods are counted
// once; after that only nodes that changed are recounted.
import type { NodeGroup } from "./node-group.ts";
import { type ChangeReader, ensureLength, type NodeSlots } from "./node-slots.ts";
import type { PodSet } from "./pod-set.ts";
import type { PodInfo } from "./pod-info.ts";
import type { Topology } from "./topology.ts";

export type PodCountQuery = {
  /** Identifies every input of the query except the pods. Queries with equal keys share one count. */
  readonly key: string;
  readonly topologyKey: string;
  /** Restricts the query to these sets of pods; undefined for all pods. */
  readonly among: readonly PodSet[] | undefined;
  /** How much a pod counts, 0 for not at all. */
  readonly weigh: (pod: PodInfo) => number;
  /** Pods on other nodes do not count. */
  readonly group?: NodeGroup | undefined;
};

export interface DomainCounts {
  /** -1: the node has no such label. */
  domainOf(slot: number): number;
  /** The count in the node's domain; 0 if it has none. */
  at(slot: number): number;
  /** Number of domains with a non-zero count. */
  readonly occupied: number;
  /** The smallest count, given the total number of domains. */
  fewest(domains: number): number;
  /** Reads `at` for many nodes (NaN for those without the label) and returns the number of domains they span. */
  read(nodes: Int32Array, into: Float64Array): number;
}

export class PodCounts implements DomainCounts {
  readonly #question: PodCountQuery;
  readonly #slots: NodeSlots;
  readonly #topology: Topology;
  readonly #read: ChangeReader;
  /** By slot: the node's own count, and the domain that it is added to. */
  #sums = new Uint16Array(64);
  #countedIn = new Int32Array(64);
  /** By domain. */
  #totals = new Int32Array(64);
  /** Count → number of domains with that count. */
  readonly #levels = new Map<number, number>();
  #lowest = 1;
  #occupied = 0;

  /** `present`: the nodes that have pods that may count. */
  constructor(question: PodCountQuery, slots: NodeSlots, topology: Topology, present: Iterable<number> | undefined) {
    this.#question = question;
    this.#slots = slots;
    this.#topology = topology;
    this.#read = slots.reader(present !== undefined);
    this.#fit();
    for (const slot of present ?? []) this.#renew(slot);
  }

  get occupied(): number {
    return this.#occupied;
  }

  catchUp(): void {
    this.#fit();
    this.#read(this.#renew);
  }

  domainOf(slot: number): number {
    return this.#topology.of(slot);
  }

  at(slot: number): number {
    const domain = this.#topology.of(slot);
    return domain < 0 ? 0 : (this.#totals[domain] as number);
  }

  fewest(domains: number): number {
    if (this.#occupied < domains || this.#occupied === 0) return 0;
    while ((this.#levels.get(this.#lowest) ?? 0) === 0) this.#lowest++;
    return this.#lowest;
  }

  read(nodes: Int32Array, into: Float64Array): number {
    return this.#topology.read(nodes, this.#totals, into);
  }

  /** The counts as they would be if one node had these pods instead. */
  with(slot: number, pods: Iterable<PodInfo>): DomainCounts {
    const domain = this.#question.group?.has(slot) === false ? -1 : this.#topology.of(slot);
    const more = domain < 0 ? 0 : this.#sumOf(pods) - (this.#sums[slot] as number);
    if (more === 0) return this;
    const supposed = <T>(read: () => T): T => {
      this.#shift(domain, more);
      const result = read();
      this.#shift(domain, -more);
      return result;
    };
    return {
      domainOf: (other) => this.domainOf(other),
      at: (other) => this.at(other) + (this.domainOf(other) === domain ? more : 0),
      occupied: supposed(() => this.#occupied),
      fewest: (domains) => supposed(() => this.fewest(domains)),
      read: (nodes, into) => supposed(() => this.read(nodes, into)),
    };
  }

  #fit(): void {
    this.#topology.catchUp();
    this.#question.group?.catchUp();
    this.#sums = ensureLength(this.#sums, this.#slots.end);
    this.#countedIn = ensureLength(this.#countedIn, this.#slots.end);
    this.#totals = ensureLength(this.#totals, this.#topology.end);
  }

  readonly #renew = (slot: number): void => {
    const state = this.#slots.at(slot);
    const counts = state !== undefined && this.#question.group?.has(slot) !== false;
    const domain = counts ? this.#topology.of(slot) : -1;
    const sum = domain < 0 ? 0 : this.#sumOf(state?.pods.values() ?? []);
    const before = this.#sums[slot] as number;
    if (sum === 0 && before === 0) return;
    if (before > 0) this.#shift(this.#countedIn[slot] as number, -before);
    if (sum > 0) this.#shift(domain, sum);
    this.#sums[slot] = sum;
    this.#countedIn[slot] = domain;
  };

  #sumOf(pods: Iterable<PodInfo>): number {
    let sum = 0;
    for (const pod of pods) sum += this.#question.weigh(pod);
    return sum;
  }

  #shift(domain: number, by: number): void {
    const before = this.#totals[domain] as number;
    const now = before + by;
    this.#totals[domain] = now;
    if (before > 0) this.#level(before, -1);
    if (now > 0) this.#level(now, 1);
  }

  #level(total: number, by: number): void {
    const domains = (this.#levels.get(total) ?? 0) + by;
    if (domains === 0) this.#levels.delete(total);
    else this.#levels.set(total, domains);
    this.#occupied += by;
    if (total < this.#lowest) this.#lowest = total;
  }
}
