// A call that is safe to repeat, and so may have several copies in flight. The first response wins. No copy is
// abandoned for a newer one: if the whole store is slow, the oldest is the first to be answered.
import { AppError } from "@keelson/base";
import { hedgedCopiesMax } from "./limits.ts";

export type CallKind = "read" | "write";

export class HedgedCall<T> {
  readonly #result = Promise.withResolvers<T>();
  readonly #send: () => Promise<T>;
  readonly #isRead: boolean;
  #pending = 0;
  #isSettled = false;

  /** A read ends with the first refusal. A write waits for its other copies, one of which may have taken effect. */
  constructor(send: () => Promise<T>, kind: CallKind) {
    this.#send = send;
    this.#isRead = kind === "read";
  }

  get result(): Promise<T> {
    return this.#result.promise;
  }

  get isSettled(): boolean {
    return this.#isSettled;
  }

  sendCopy(): void {
    if (this.#isSettled || this.#pending >= hedgedCopiesMax) return;
    this.#pending++;
    this.#send().then(
      (response) => {
        this.#isSettled = true;
        this.#result.resolve(response);
      },
      (error: unknown) => {
        const isRefusedRead = this.#isRead && error instanceof AppError && !error.retryable;
        if (--this.#pending > 0 && !isRefusedRead) return;
        this.#isSettled = true;
        this.#result.reject(error);
      },
    );
  }
}
