// Tells long-lived streams that the server stops, so that they end with the status clients know.
import { loopErrors, toRpcError } from "../member/store-errors.ts";

export class StopSignal {
  readonly #listeners = new Set<(error: unknown) => void>();
  #stopped = false;

  get stopped(): boolean {
    return this.#stopped;
  }

  /** Calls `end` with the error to end with, immediately if already stopped. Returns a function that unsubscribes. */
  onStop(end: (error: unknown) => void): () => void {
    if (this.#stopped) end(toRpcError(loopErrors.stopped));
    else this.#listeners.add(end);
    return () => this.#listeners.delete(end);
  }

  /** Settles as `work` does, or rejects when the server stops first. */
  async race(work: Promise<void>): Promise<void> {
    const stopped = Promise.withResolvers<never>();
    await Promise.race([work, stopped.promise]).finally(this.onStop(stopped.reject));
  }

  stop(): void {
    this.#stopped = true;
    for (const end of [...this.#listeners]) end(toRpcError(loopErrors.stopped));
  }
}
