// The work of one request. Every read of the store, authorization decision and row of the index is counted, so that no
// query can go on beyond the limits or after its caller has left.
import { AppError } from "@keelson/base";
import { requestBytesMax, requestRowsMax, requestWorkMax } from "./limits.ts";
import type { IndexView, Row } from "./revision-index.ts";

export class Budget {
  readonly #isCancelled: () => boolean;
  #work = 0;
  #bytes = 0;
  #rows = 0;

  constructor(isCancelled: () => boolean) {
    this.#isCancelled = isCancelled;
  }

  /** Objects read and authorization decisions asked for, so far. */
  get work(): number {
    return this.#work;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** Call before the work. Throws AppError `history.cancelled` or `history.too-large`. */
  spend(work: number): void {
    if (this.#isCancelled()) throw new AppError("history.cancelled", "the request was cancelled or timed out");
    if (this.#work + work > requestWorkMax) throw exceeded(`${requestWorkMax} objects`);
    if (this.#bytes > requestBytesMax) throw exceeded(`${requestBytesMax / 1024 / 1024} MiB`);
    this.#work += work;
  }

  /** Counts what is known only after a read. The next `spend` fails if that exceeded a limit. */
  received(objects: number, bytes: number): void {
    this.#work += objects;
    this.#bytes += bytes;
  }

  /** The same index, whose rows count against this budget. */
  meter(index: IndexView): IndexView {
    const count = (row: Row): Row => {
      if (++this.#rows > requestRowsMax) throw exceeded(`${requestRowsMax} entries of the index`);
      return row;
    };
    return {
      get revision() {
        return index.revision;
      },
      get compacted() {
        return index.compacted;
      },
      get isWhole() {
        return index.isWhole;
      },
      get thinned() {
        return index.thinned;
      },
      get oldestTimeMs() {
        return index.oldestTimeMs;
      },
      at: (revision) => index.at(revision),
      revisionAt: (timeMs) => index.revisionAt(timeMs),
      previousOf: (row) => index.previousOf(count(row)),
      parentOf: (row) => index.parentOf(count(row)),
      forward: (after, until, within) => index.forward(after, until, within).map(count),
      backward: (until, after) => index.backward(until, after).map(count),
      changesOf: (key) => index.changesOf(key).map(count),
      lastChangesOf: (prefix) => index.lastChangesOf(prefix).map(count),
      childrenOf: (row) => index.childrenOf(row).map(count),
    };
  }
}

function exceeded(limit: string): AppError {
  const advice = "name an object or a namespace, or a shorter range";
  return new AppError("history.too-large", `one request may read at most ${limit}: ${advice}`);
}
