// The client's side of a session with the store: its ID, and the sequences of its transactions that have no outcome yet.
import type { Clock } from "@keelson/ports";
import { storepb } from "@keelson/wire";
import type { Endpoints } from "./endpoints.ts";
import { storeError } from "./store-errors.ts";
import { sessionRetryMs, sessionUsedMs } from "./limits.ts";

export class ClientSession {
  readonly id: number;
  readonly #open = new Set<number>();
  #next = 1;
  #lowestOpen = 1;

  constructor(id: number) {
    this.id = id;
  }

  get lowestOpen(): number {
    return this.#lowestOpen;
  }

  /** Returns the sequence of a new transaction. `end` must follow. */
  begin(): number {
    this.#open.add(this.#next);
    return this.#next++;
  }

  end(sequence: number): void {
    this.#open.delete(sequence);
    while (this.#lowestOpen < this.#next && !this.#open.has(this.#lowestOpen)) this.#lowestOpen++;
  }
}

/** Opens sessions when transactions need them. Nothing runs in between. */
export class ClientSessions {
  readonly #endpoints: Endpoints;
  readonly #clock: Clock;
  #current: ClientSession | undefined;
  #validUntilMs = -Infinity;
  #opening: Promise<ClientSession | undefined> | undefined;

  constructor(endpoints: Endpoints, clock: Clock) {
    this.#endpoints = endpoints;
    this.#clock = clock;
  }

  /** The session for a new transaction; undefined if the store gives none. Throws if the store does not respond. */
  current(): Promise<ClientSession | undefined> | ClientSession | undefined {
    if (this.#clock.monoMs() < this.#validUntilMs) return this.#current;
    return (this.#opening ??= this.#open().finally(() => (this.#opening = undefined)));
  }

  /** The store no longer knows the session. */
  forgotten(session: ClientSession): void {
    if (session === this.#current) this.#validUntilMs = -Infinity;
  }

  /** The member or its leader has no sessions. It may be upgraded later. */
  unsupported(): void {
    this.#current = undefined;
    this.#validUntilMs = this.#clock.monoMs() + sessionRetryMs;
  }

  async #open(): Promise<ClientSession | undefined> {
    try {
      const { session } = await this.#endpoints.unary(storepb.Sessions.Open, {}, "write");
      this.#current = new ClientSession(session);
      this.#validUntilMs = this.#clock.monoMs() + sessionUsedMs;
    } catch (error) {
      if (storeError(error).retryable) throw error;
      // Whatever the refusal, such as a full disk, the transaction itself may still be allowed.
      this.unsupported();
    }
    return this.#current;
  }
}
