// Nagle's algorithm for a busy client's writes: while some are in flight, new ones wait for them and then leave together.
// They share a packet, a Raft round, a disk sync on each member, and a wake-up of every reader of the event log. A write
// with none in flight never waits, so one writer is as fast as without it.
import type { Clock, Timer } from "@keelson/ports";
import { writeBatch } from "./limits.ts";

/** Writes that were sent together. */
type Batch = { pending: number };

export class WriteBatches {
  readonly #clock: Clock;
  /** Only the latest batch is waited for, so a write that hangs delays the others once. */
  #sent: Batch = { pending: 0 };
  #next: (Batch & { readonly released: PromiseWithResolvers<void>; readonly timer: Timer }) | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  async run<T>(write: () => Promise<T>): Promise<T> {
    if (this.#sent.pending > 0)
      this.#next ??= {
        pending: 0,
        released: Promise.withResolvers(),
        timer: this.#clock.after(writeBatch.waitMsMax, () => this.#release()),
      };
    const next = this.#next;
    const batch = next ?? this.#sent;
    if (++batch.pending >= writeBatch.sizeMax) this.#release();
    try {
      await next?.released.promise;
      return await write();
    } finally {
      if (--batch.pending === 0 && batch === this.#sent) this.#release();
    }
  }

  #release(): void {
    const next = this.#next;
    if (next === undefined) return;
    this.#next = undefined;
    this.#sent = next;
    next.timer.cancel();
    next.released.resolve();
  }
}
