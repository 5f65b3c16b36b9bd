// Reads that take several steps. The sweep leaves their revisions alone until they end, but a snapshot may replace the
// whole state between two steps. So each step first checks for that.
import { AppError } from "@keelson/base";
import type { Steps } from "@keelson/mvcc";
import type { Outcome } from "./contract.ts";
import { etcdErrors, refused } from "./errors.ts";
import type { StateInstance } from "./state-instance.ts";

/** Answers a request. For its client, a replaced state is a compacted one. */
export function* heldSteps<T>(state: StateInstance, steps: Steps<Outcome<T>>): Steps<Outcome<T>> {
  const release = state.store.hold();
  try {
    while (!state.isReplaced) {
      const step = steps.next();
      if (step.done === true) return step.value;
      yield;
    }
    return refused(etcdErrors.compacted);
  } finally {
    release();
  }
}

/**
 * Streams what is read from a state, and throws AppError `state.replaced`. It calls `release` at the end, on failure and on `return`,
 * even if nothing was pulled, which a generator cannot do.
 */
export function heldChunks(
  source: Pick<StateInstance, "isReplaced">,
  chunks: Generator<Uint8Array, void>,
  release: () => void = () => undefined,
): Iterable<Uint8Array> {
  const next = (): IteratorResult<Uint8Array, void> => {
    let step: IteratorResult<Uint8Array, void> | undefined;
    try {
      if (source.isReplaced) throw stateReplaced();
      step = chunks.next();
      return step;
    } finally {
      if (step?.done !== false) release();
    }
  };
  const end = (): IteratorResult<Uint8Array, void> => {
    release();
    return chunks.return();
  };
  return { [Symbol.iterator]: () => ({ next, return: end }) };
}

export function stateReplaced(): AppError {
  return new AppError("state.replaced", "the state was replaced while it was read");
}
