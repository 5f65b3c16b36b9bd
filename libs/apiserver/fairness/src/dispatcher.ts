// Dispatches requests across all priority levels: each is executed, queued or rejected. A level's non-lendable seats
// are always available to it. Lendable seats form a pool, in which levels below their nominal limit come first.
import { InFlightMap } from "@keelson/base";
import type { Level, LevelSeats } from "./level.ts";
import { seatsOfLevels } from "./level.ts";
import { FairQueues } from "./queues.ts";

export type RejectReason = "queue-full" | "concurrency-limit";

/** An executing or queued request, compared by identity. */
export type Ticket = { readonly level: string; readonly flow: string; readonly seats: number };

type State = {
  readonly level: Level;
  seats: LevelSeats;
  inUse: number;
  executing: number;
  readonly queues: FairQueues<Ticket> | undefined;
};

export class Dispatcher {
  readonly #total: number;
  readonly #idle: () => number;
  readonly #states = new Map<string, State>();
  /** The level state of each executing request, which outlives the removal of its level. */
  readonly #running = new InFlightMap<Ticket, State>();

  /** `idle` counts requests that hold seats but are blocked on something else; they do not hold back other requests. */
  constructor(total: number, levels: readonly Level[], idle: () => number = () => 0) {
    this.#total = total;
    this.#idle = idle;
    this.configure(levels);
  }

  /** Applies new levels. Returns the queued requests of removed or reshaped levels, which the caller must resubmit. */
  configure(levels: readonly Level[]): readonly Ticket[] {
    const seats = seatsOfLevels(levels, this.#total);
    const displaced: Ticket[] = [];
    const wanted = new Map(levels.map((level) => [level.name, level]));
    for (const [name, state] of this.#states) {
      const next = wanted.get(name);
      if (next !== undefined && JSON.stringify(next) === JSON.stringify(state.level)) continue;
      for (let item = state.queues?.take(); item !== undefined; item = state.queues?.take()) displaced.push(item);
      this.#states.delete(name);
      if (next !== undefined) this.#states.set(name, newState(next, state));
    }
    for (const level of levels) {
      const state = this.#states.get(level.name) ?? newState(level, undefined);
      state.seats = seats.get(level.name) ?? state.seats;
      this.#states.set(level.name, state);
    }
    return displaced;
  }

  /** `running`: the request has its seats. `waiting`: it is queued, and a later `finish` starts it. */
  ask(ticket: Ticket): "running" | "waiting" | RejectReason {
    const state = this.#states.get(ticket.level);
    if (state === undefined) return "concurrency-limit";
    if (state.level.isExempt || ((state.queues?.length ?? 0) === 0 && this.#fits(state, ticket.seats))) {
      this.#start(state, ticket);
      return "running";
    }
    if (state.queues === undefined) return "concurrency-limit";
    return state.queues.add(ticket) ? "waiting" : "queue-full";
  }

  /** Releases the request's seats and returns the queued requests that start now. */
  finish(ticket: Ticket): readonly Ticket[] {
    const state = this.#running.get(ticket);
    if (state !== undefined) {
      this.#running.delete(ticket);
      state.inUse -= ticket.seats;
      state.executing--;
      // A reconfigured level still accounts for the requests that were executing.
      const current = this.#states.get(ticket.level);
      if (current !== undefined && current !== state) {
        current.inUse -= ticket.seats;
        current.executing--;
      }
    }
    return this.advance();
  }

  /** Removes a queued request; false if it is already executing. */
  leave(ticket: Ticket): boolean {
    return this.#states.get(ticket.level)?.queues?.remove(ticket) ?? false;
  }

  counts(): readonly {
    readonly level: string;
    readonly executing: number;
    readonly waiting: number;
    readonly inUse: number;
    readonly nominal: number;
  }[] {
    return [...this.#states.values()].map(({ level, executing, queues, inUse, seats }) => ({
      level: level.name,
      executing,
      waiting: queues?.length ?? 0,
      inUse,
      nominal: seats.nominal,
    }));
  }

  /** Starts the queued requests that fit. Call after `finish`, or when executing requests become idle. */
  advance(): readonly Ticket[] {
    const started: Ticket[] = [];
    for (;;) {
      const waiting = [...this.#states.values()].filter(({ queues }) => (queues?.length ?? 0) > 0);
      waiting.sort((a, b) => a.inUse / Math.max(1, a.seats.nominal) - b.inUse / Math.max(1, b.seats.nominal));
      const next = waiting.find((state) => this.#fits(state, state.queues?.peek()?.seats ?? 0));
      const ticket = next?.queues?.take();
      if (next === undefined || ticket === undefined) return started;
      this.#start(next, ticket);
      started.push(ticket);
    }
  }

  #start(state: State, ticket: Ticket): void {
    state.inUse += ticket.seats;
    state.executing++;
    this.#running.set(ticket, state);
  }

  /** A request that is wider than its whole level runs alone in it. */
  #fits(state: State, seats: number): boolean {
    if (state.inUse === 0) return true;
    const after = state.inUse + seats;
    if (after <= state.seats.own) return true;
    const idle = this.#idle();
    if (after > state.seats.max + idle) return false;
    let pool = 0;
    let taken = 0;
    for (const other of this.#states.values()) {
      if (other.level.isExempt) continue;
      pool += other.seats.nominal - other.seats.own;
      taken += Math.max(0, (other === state ? after : other.inUse) - other.seats.own);
    }
    return taken <= pool + idle;
  }
}

function newState(level: Level, before: State | undefined): State {
  return {
    level,
    seats: before?.seats ?? { nominal: 0, own: 0, max: 1 },
    inUse: before?.inUse ?? 0,
    executing: before?.executing ?? 0,
    queues: level.queuing === undefined || level.isExempt ? undefined : new FairQueues(level.queuing),
  };
}
