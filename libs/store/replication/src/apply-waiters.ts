// Callers that wait until this member has applied an index.
import type { AppError } from "@keelson/base";
import { outcomeUnknown } from "./proposal-tracker.ts";

interface Waiter {
  readonly index: number;
  readonly deadlineMs: number;
  readonly resolve: () => void;
  readonly reject: (error: AppError) => void;
}

export class ApplyWaiters {
  #waiters: Waiter[] = [];

  add(index: number, deadlineMs: number): Promise<void> {
    return new Promise((resolve, reject) => this.#waiters.push({ index, deadlineMs, resolve, reject }));
  }

  applied(index: number): void {
    if (this.#waiters.length === 0) return;
    for (const waiter of this.#take((one) => one.index <= index)) waiter.resolve();
  }

  /** Fails the waiters that are past their deadline. */
  expire(nowMs: number): void {
    for (const waiter of this.#take((one) => nowMs >= one.deadlineMs)) waiter.reject(outcomeUnknown());
  }

  failAll(error: AppError): void {
    for (const waiter of this.#waiters.splice(0)) waiter.reject(error);
  }

  #take(matches: (waiter: Waiter) => boolean): readonly Waiter[] {
    const taken = this.#waiters.filter(matches);
    if (taken.length > 0) this.#waiters = this.#waiters.filter((waiter) => !matches(waiter));
    return taken;
  }
}
