// Assigns each node a small integer (its slot) for its lifetime, so that per-node data can be kept in arrays. Changes
// are appended to a log; each consumer reads on from its last position and recomputes only the slots that changed.
import { firstPassing } from "@keelson/base";
import { changesKeptMax } from "../limits.ts";
import type { NodeState } from "./node-state.ts";

/** Calls `renew` for every slot that changed since the last call; the first time for all. */
export type ChangeReader = (renew: (slot: number) => void) => void;

export class NodeSlots {
  readonly #states: (NodeState | undefined)[] = [];
  readonly #free: number[] = [];
  #order = new Int32Array(64);
  #size = 0;
  #changes: number[] = [];
  /** Number of changes dropped from the front of the log. */
  #dropped = 0;
  /** By slot: sequence number of the last time the node was chosen, 0 for never. */
  lastChosen = new Float64Array(64);

  /** Number of nodes. */
  get size(): number {
    return this.#size;
  }

  /** Exclusive upper bound of the slots. */
  get end(): number {
    return this.#states.length;
  }

  /** Slots sorted by node name; only the first `size` entries are valid. */
  get order(): Int32Array {
    return this.#order;
  }

  at(slot: number): NodeState | undefined {
    return this.#states[slot];
  }

  add(state: NodeState): void {
    const slot = this.#free.pop() ?? this.#states.length;
    state.slot = slot;
    this.#states[slot] = state;
    this.lastChosen = ensureLength(this.lastChosen, this.#states.length);
    this.lastChosen[slot] = 0;
    const at = this.#placeOf(state.name);
    this.#order = ensureLength(this.#order, this.#size + 1);
    this.#order.copyWithin(at + 1, at, this.#size++);
    this.#order[at] = slot;
    this.note(slot);
  }

  remove({ slot, name }: NodeState): void {
    const at = this.#placeOf(name);
    this.#order.copyWithin(at, at + 1, this.#size--);
    this.#states[slot] = undefined;
    this.#free.push(slot);
    this.note(slot);
  }

  /** Something about the node or its pods changed. */
  note(slot: number): void {
    this.#changes.push(slot);
    if (this.#changes.length <= changesKeptMax) return;
    const older = changesKeptMax >> 1;
    this.#changes = this.#changes.slice(older);
    this.#dropped += older;
  }

  /** With `fromNow` the reader skips the initial pass over all slots. */
  reader(fromNow = false): ChangeReader {
    let next = fromNow ? this.#dropped + this.#changes.length : -1;
    return (renew) => {
      if (next < this.#dropped) for (let slot = 0; slot < this.#states.length; slot++) renew(slot);
      else for (let i = next - this.#dropped; i < this.#changes.length; i++) renew(this.#changes[i] as number);
      next = this.#dropped + this.#changes.length;
    };
  }

  /** Position of this node name in the order, or its insertion point. */
  #placeOf(name: string): number {
    const size = this.#size;
    // Lists arrive sorted, so most nodes are appended.
    if (size > 0 && this.#nameAt(size - 1) < name) return size;
    return firstPassing(0, size, (place) => this.#nameAt(place) >= name);
  }

  #nameAt(place: number): string {
    return this.#states[this.#order[place] as number]?.name ?? "";
  }
}

/** Returns the array, or a longer zero-padded copy of it. */
export function ensureLength<T extends Int32Array | Uint16Array | Float64Array>(array: T, length: number): T {
  if (array.length >= length) return array;
  const longer = new (array.constructor as new (length: number) => T)(Math.max(length, 2 * array.length));
  longer.set(array);
  return longer;
}
