// Limits concurrent password hashing, which is deliberately expensive. A bounded number wait and the rest are rejected.
import { loopErrors, toRpcError } from "../member/store-errors.ts";
import { passwordChecksMax, passwordChecksWaitingMax } from "../member/limits.ts";

export class PasswordGate {
  #running = 0;
  readonly #waiting: (() => void)[] = [];

  /** Runs `work` in its turn; throws RpcError "too many requests" when too many wait. */
  async pass<T>(work: () => Promise<T>): Promise<T> {
    if (this.#running >= passwordChecksMax) {
      if (this.#waiting.length >= passwordChecksWaitingMax) throw toRpcError(loopErrors.tooManyRequests);
      await new Promise<void>((resolve) => this.#waiting.push(resolve));
    } else this.#running++;
    try {
      return await work();
    } finally {
      const next = this.#waiting.shift();
      if (next === undefined) this.#running--;
      else next(); // the next one takes over the slot
    }
  }
}
