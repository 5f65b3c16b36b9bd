// Collects what the operations of one request read: into its response while the budget lasts, and otherwise as deferred reads.
import {
  deferredRead,
  type MissingReads,
  type Operation,
  type ReadBudget,
  type RepeatableRead,
  repeatableRead,
} from "./deferred-reads.ts";

export class ResponseReads {
  readonly #budget: ReadBudget | undefined;
  readonly #operations: () => readonly Operation[];
  readonly #deferred: RepeatableRead[] = [];
  #operation = -1;
  /** The bytes that the current operation holds. */
  #bytes = 0;
  #isUnrepeatable = false;
  #isLost = false;

  /** Without a budget, everything is held. `operations` lists those that the request executes, and is rarely needed. */
  constructor(budget: ReadBudget | undefined, operations: () => readonly Operation[]) {
    this.#budget = budget;
    this.#operations = operations;
  }

  /** Call it before each put, delete and range, whether or not that reads. */
  nextOperation(): void {
    this.#operation++;
    this.#bytes = 0;
    this.#isUnrepeatable = false;
  }

  /** True if the current operation may hold so many bytes more. Otherwise it must drop all that it has read, and read no more. */
  hold(bytes: number): boolean {
    const budget = this.#budget;
    if (budget === undefined) return true;
    if (this.#isLost) return false;
    if (!budget.fits(bytes)) {
      const read = this.#isUnrepeatable ? undefined : repeatableRead(this.#operations(), this.#operation);
      if (read !== undefined) this.#deferred.push(read);
      this.#isUnrepeatable = read === undefined;
      this.#isLost = read === undefined && !budget.fitsReserve(bytes);
      if (read !== undefined || this.#isLost) {
        budget.spend(-this.#bytes);
        return false;
      }
    }
    this.#bytes += bytes;
    budget.spend(bytes);
    return true;
  }

  /** Undefined if the response is complete. `before` and `after` are the store's revisions around the request. */
  missing(before: number, after: number): MissingReads | undefined {
    if (this.#isLost) return "lost";
    if (this.#deferred.length === 0) return undefined;
    return this.#deferred.map((read) => deferredRead(read, { before, after }));
  }
}
