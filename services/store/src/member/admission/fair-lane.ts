// Fair queuing: shares a bounded amount of work among clients by deficit round robin over cost (Shreedhar and Varghese
// 1996), with one queue per client. While there is capacity and no queue, entering costs two comparisons. It is pure:
// the caller turns `start` into whatever wakes the request. Invariants: a waiting client gets its share whatever the
// others request, work of any size eventually runs, and queues are bounded, with the longest rejected first.
import { assert, Deque } from "@keelson/base";

export interface LaneLimits {
  /** Requests in flight at a time. */
  readonly inFlightMax: number;
  /** Their total cost. A single request that costs more runs alone. */
  readonly costMax: number;
  /** The cost that one client may have in flight. */
  readonly clientCostMax: number;
  readonly queuedPerClientMax: number;
  readonly queuedMax: number;
  /** Once this many requests wait, only a client with less than its fair share may add one. */
  readonly queuedShared: number;
  /** Cost that a client may spend per round. */
  readonly quantum: number;
}

/** A request that waits. */
export interface Waiter {
  readonly cost: number;
  /** True when the caller has canceled. The request is dropped when its turn comes. */
  readonly gone: () => boolean;
  /** Called when the request may run. Return the ticket with `leave`. */
  readonly start: (ticket: LaneTicket) => void;
  /** Called when the request is dropped because it was canceled. */
  readonly drop: () => void;
}

/** What a request holds while it is in flight. */
export interface LaneTicket {
  readonly client: string;
  cost: number;
  /** Counted against its client only. */
  overdue: boolean;
}

type Client = {
  readonly name: string;
  readonly queue: Deque<Waiter>;
  deficit: number;
  /** Cost in flight. */
  held: number;
  tickets: number;
  /** Whether it is in the round robin. A client at its own limit waits outside until it returns a ticket. */
  inRound: boolean;
};

export class FairLane {
  readonly limits: LaneLimits;
  readonly #clients = new Map<string, Client>();
  readonly #round = new Deque<Client>();
  #inFlight = 0;
  #cost = 0;
  #overdue = 0;
  #overdueCost = 0;
  #queued = 0;
  #refused = 0;

  constructor(limits: LaneLimits) {
    this.limits = limits;
  }

  get inFlight(): number {
    return this.#inFlight;
  }

  /** Cost in flight, excluding overdue tickets. */
  get cost(): number {
    return this.#cost;
  }

  get queued(): number {
    return this.#queued;
  }

  get refused(): number {
    return this.#refused;
  }

  /** Tickets that count against their clients only. */
  get overdue(): number {
    return this.#overdue;
  }

  get overdueCost(): number {
    return this.#overdueCost;
  }

  /** The cost that a client has in flight, including overdue tickets. */
  heldBy(client: string): number {
    return this.#clients.get(client)?.held ?? 0;
  }

  /** The fast path for an unloaded lane, without per-client accounting. Pair it with `leaveUnnamed`. */
  tryEnter(cost: number): boolean {
    if (this.#queued > 0 || !this.#hasCapacity(cost)) return false;
    this.#inFlight++;
    this.#cost += cost;
    return true;
  }

  leaveUnnamed(cost: number): void {
    this.#inFlight--;
    this.#cost -= cost;
    if (this.#queued > 0) this.#pump();
  }

  /** Starts the waiter now or later. Returns false when the queues are full. */
  enter(name: string, waiter: Waiter): boolean {
    const client = this.#client(name);
    if (!this.#mayWait(client)) {
      this.#refused++;
      this.#forgetIdle(client);
      return false;
    }
    client.queue.pushBack(waiter);
    this.#queued++;
    this.#join(client);
    this.#pump();
    return true;
  }

  /** Accounts for work that has already started, even beyond the limits. */
  force(name: string, cost: number): LaneTicket {
    return this.#take(this.#client(name), cost);
  }

  /** Replaces a ticket's estimated cost. */
  recost(ticket: LaneTicket, cost: number): void {
    const client = this.#client(ticket.client);
    client.held += cost - ticket.cost;
    if (ticket.overdue) this.#overdueCost += cost - ticket.cost;
    else this.#cost += cost - ticket.cost;
    ticket.cost = cost;
    this.#rejoin(client);
  }

  /** Makes the ticket count only against its own client. Others proceed as if it had left. */
  markOverdue(ticket: LaneTicket): void {
    if (ticket.overdue) return;
    ticket.overdue = true;
    this.#overdue++;
    this.#overdueCost += ticket.cost;
    this.#inFlight--;
    this.#cost -= ticket.cost;
    this.#pump();
  }

  leave(ticket: LaneTicket): void {
    const client = this.#client(ticket.client);
    client.held -= ticket.cost;
    client.tickets--;
    if (ticket.overdue) {
      this.#overdue--;
      this.#overdueCost -= ticket.cost;
    } else {
      this.#inFlight--;
      this.#cost -= ticket.cost;
    }
    this.#rejoin(client);
    this.#forgetIdle(client);
  }

  #mayWait({ queue }: Client): boolean {
    const { queuedPerClientMax, queuedMax, queuedShared } = this.limits;
    if (queue.size >= queuedPerClientMax || this.#queued >= queuedMax) return false;
    return this.#queued < queuedShared || queue.size * this.#round.size < queuedShared;
  }

  #hasCapacity(cost: number): boolean {
    const { inFlightMax, costMax } = this.limits;
    return this.#inFlight < inFlightMax && (this.#cost + cost <= costMax || this.#inFlight === 0);
  }

  #client(name: string): Client {
    let client = this.#clients.get(name);
    if (client === undefined) {
      client = { name, queue: new Deque(), deficit: 0, held: 0, tickets: 0, inRound: false };
      this.#clients.set(name, client);
    }
    return client;
  }

  #forgetIdle(client: Client): void {
    if (client.queue.size === 0 && client.tickets === 0 && !client.inRound) this.#clients.delete(client.name);
  }

  #join(client: Client): void {
    if (client.inRound || client.queue.size === 0) return;
    client.inRound = true;
    this.#round.pushBack(client);
  }

  #rejoin(client: Client): void {
    this.#join(client);
    if (this.#queued > 0) this.#pump();
  }

  /** Starts queued requests while there is capacity. The next in turn waits for it, so large requests do not starve. */
  #pump(): void {
    for (let client = this.#round.peekFront(); client !== undefined; client = this.#round.peekFront()) {
      const waiter = client.queue.peekFront();
      if (waiter === undefined || this.#atOwnLimit(client, waiter)) {
        this.#leaveRound(client);
        continue;
      }
      if (waiter.gone()) {
        client.queue.popFront();
        this.#queued--;
        waiter.drop();
        continue;
      }
      if (!this.#hasCapacity(waiter.cost)) return;
      const price = Math.min(waiter.cost, this.limits.costMax);
      if (client.deficit < price) {
        client.deficit += this.limits.quantum;
        this.#round.popFront();
        this.#round.pushBack(client);
        continue;
      }
      client.deficit -= price;
      client.queue.popFront();
      this.#queued--;
      waiter.start(this.#take(client, waiter.cost));
    }
  }

  #take(client: Client, cost: number): LaneTicket {
    client.held += cost;
    client.tickets++;
    this.#inFlight++;
    this.#cost += cost;
    return { client: client.name, cost, overdue: false };
  }

  #atOwnLimit(client: Client, { cost }: Waiter): boolean {
    return client.tickets > 0 && client.held + cost > this.limits.clientCostMax;
  }

  #leaveRound(client: Client): void {
    const left = this.#round.popFront();
    assert(left === client, "only the front leaves the round");
    client.inRound = false;
    client.deficit = 0;
    this.#forgetIdle(client);
  }
}
