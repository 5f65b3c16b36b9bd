// Group commit for a busy client. Writes that leave together share a packet, a Raft round, a disk sync on each member, and
// a wake-up of every reader of the event log. Until a short interval after the last batch, a new write waits:
//   - while that batch is in flight, as in Nagle's algorithm;
//   - then, if several writers were active, until as many are waiting again.
// So one writer never waits, and writers that each wait for their last response are not held to one write per interval.
import type { Clock, Timer } from "@keelson/ports";
import { writeBatch } from "./limits.ts";

type Batch = { size: number; ended: number; timer?: Timer; readonly released: PromiseWithResolvers<void> };

export class WriteBatches {
  readonly #clock: Clock;
  #sent = emptyBatch();
  #next = emptyBatch();
  #dueMs = 0;
  #writers = 0;
  /** The next batch leaves before it is due once it has this size. */
  #wantedSize = 1;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  async run<T>(write: () => Promise<T>): Promise<T> {
    const batch = this.#next;
    const waitMs = this.#dueMs - this.#clock.monoMs();
    if (++batch.size >= this.#wantedSize || waitMs <= 0) this.#release();
    else batch.timer ??= this.#clock.after(waitMs, () => this.#release());
    await batch.released.promise;
    try {
      return await write();
    } finally {
      if (batch === this.#sent) this.#answered();
    }
  }

  #answered(): void {
    // After the first response, one writer can be in both batches.
    if (this.#sent.ended++ === 0) this.#writers = this.#sent.size + this.#next.size;
    if (this.#sent.ended < this.#sent.size) return;
    const writers = this.#writers;
    this.#wantedSize = writers < writeBatch.writersMin ? 1 : Math.min(writers, writeBatch.sizeMax);
    if (this.#next.size >= this.#wantedSize) this.#release();
  }

  #release(): void {
    this.#sent = this.#next;
    this.#next = emptyBatch();
    this.#dueMs = this.#clock.monoMs() + writeBatch.intervalMs;
    this.#wantedSize = writeBatch.sizeMax;
    this.#sent.timer?.cancel();
    this.#sent.released.resolve();
  }
}

function emptyBatch(): Batch {
  return { size: 0, ended: 0, released: Promise.withResolvers() };
}
