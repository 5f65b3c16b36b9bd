// The queues of one priority level, with shuffle sharding and fair queuing. Each flow is dealt a hand of queues by its
// hash and joins the shortest. Two flows rarely share a whole hand, so one flooding flow does not block another. The
// queue that has received the least service is served next.
import { fnv32Text, must } from "@keelson/base";
import type { Queuing } from "./level.ts";

export type Waiting = { readonly flow: string; readonly seats: number };

type Queue<T> = { readonly items: T[]; served: number };

export class FairQueues<T extends Waiting> {
  readonly #queues: readonly Queue<T>[];
  readonly #queuing: Queuing;
  /** Virtual time. A queue that was idle resumes from here, so that it accumulates no credit. */
  #clock = 0;
  #length = 0;

  constructor(queuing: Queuing) {
    this.#queuing = queuing;
    this.#queues = Array.from({ length: queuing.queues }, () => ({ items: [], served: 0 }));
  }

  get length(): number {
    return this.#length;
  }

  /** False when the flow's shortest queue is full. */
  add(item: T): boolean {
    const hand = dealHand(fnv32Text(item.flow), this.#queuing.queues, this.#queuing.handSize);
    const queues = hand.map((index) => must(this.#queues[index], "the hand is dealt from the queues"));
    const queue = queues.reduce((best, other) => (seatsIn(other) < seatsIn(best) ? other : best));
    if (queue.items.length >= this.#queuing.queueLengthLimit) return false;
    if (queue.items.length === 0) queue.served = Math.max(queue.served, this.#clock);
    queue.items.push(item);
    this.#length++;
    return true;
  }

  /** The next item to serve, without removing it. */
  peek(): T | undefined {
    return this.#next()?.items[0];
  }

  take(): T | undefined {
    const queue = this.#next();
    const item = queue?.items.shift();
    if (queue === undefined || item === undefined) return undefined;
    this.#clock = Math.max(this.#clock, queue.served);
    queue.served += item.seats;
    this.#length--;
    return item;
  }

  /** False if the item is no longer queued. */
  remove(item: T): boolean {
    for (const { items } of this.#queues) {
      const at = items.indexOf(item);
      if (at < 0) continue;
      items.splice(at, 1);
      this.#length--;
      return true;
    }
    return false;
  }

  #next(): Queue<T> | undefined {
    let next: Queue<T> | undefined;
    for (const queue of this.#queues)
      if (queue.items.length > 0 && (next === undefined || queue.served < next.served)) next = queue;
    return next;
  }
}

function seatsIn(queue: Queue<Waiting>): number {
  return queue.items.reduce((sum, { seats }) => sum + seats, 0);
}

/** `size` different numbers below `queues`, decided by `hash`. */
export function dealHand(hash: number, queues: number, size: number): readonly number[] {
  const hand: number[] = [];
  let state = hash;
  while (hand.length < Math.min(size, queues)) {
    state = mixed(state + 0x9e3779b9);
    let card = state % (queues - hand.length);
    // The card indexes only the queues not yet dealt, which is why `hand` is kept sorted.
    for (const dealt of hand) if (card >= dealt) card++;
    hand.push(card);
    hand.sort((a, b) => a - b);
  }
  return hand;
}

function mixed(value: number): number {
  let x = value >>> 0;
  x = Math.imul(x ^ (x >>> 16), 0x85ebca6b);
  x = Math.imul(x ^ (x >>> 13), 0xc2b2ae35);
  return (x ^ (x >>> 16)) >>> 0;
}
