// The nodes that are eligible for a pod count query, and the number of topology domains that they span.
import { type ChangeReader, ensureLength, type NodeSlots } from "./node-slots.ts";
import type { NodeView } from "./node-state.ts";
import type { Topology } from "./topology.ts";

export class NodeGroup {
  readonly #slots: NodeSlots;
  readonly #topology: Topology;
  readonly #counts: (node: NodeView) => boolean;
  readonly #read: ChangeReader;
  /** By slot: the node's domain plus one, or 0 if it is not eligible. */
  #countedIn = new Int32Array(64);
  /** By domain. */
  #nodes = new Int32Array(64);
  #domains = 0;

  constructor(slots: NodeSlots, topology: Topology, counts: (node: NodeView) => boolean) {
    this.#slots = slots;
    this.#topology = topology;
    this.#counts = counts;
    this.#read = slots.reader();
  }

  /** Number of domains with an eligible node. */
  get domains(): number {
    return this.#domains;
  }

  has(slot: number): boolean {
    return this.#countedIn[slot] !== 0;
  }

  catchUp(): void {
    this.#topology.catchUp();
    this.#countedIn = ensureLength(this.#countedIn, this.#slots.end);
    this.#nodes = ensureLength(this.#nodes, this.#topology.end);
    this.#read(this.#renew);
  }

  readonly #renew = (slot: number): void => {
    const node = this.#slots.at(slot);
    const now = node !== undefined && this.#counts(node) ? this.#topology.of(slot) + 1 : 0;
    const before = this.#countedIn[slot] as number;
    if (now === before) return;
    this.#countedIn[slot] = now;
    if (before > 0) this.#shift(before - 1, -1);
    if (now > 0) this.#shift(now - 1, 1);
  };

  #shift(domain: number, by: number): void {
    const before = this.#nodes[domain] as number;
    this.#nodes[domain] = before + by;
    if (before === 0) this.#domains++;
    else if (before + by === 0) this.#domains--;
  }
}
