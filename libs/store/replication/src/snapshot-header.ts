// The header of a streamed Raft snapshot. The receiver stores it in its WAL, so that the membership is durable together
// with the state.
import { AppError } from "@keelson/base";
import type { Clock } from "@keelson/ports";
import type { ConfState } from "@keelson/raft";
import type { Member } from "./member.ts";
import { snapshotStallMs, supersededSnapshotStallMs } from "./limits.ts";

export interface SnapshotHeader {
  /** The last entry that the snapshot includes. */
  readonly index: number;
  readonly term: number;
  readonly confState: ConfState;
  readonly members: readonly Member[];
  /** Term of the leader that sends it. */
  readonly leaderTerm: number;
}

type StallOptions = {
  readonly clock: Clock;
  /** Whether a later term or a later transfer has begun. The member takes nothing from either until this one ends. */
  readonly isSuperseded: () => boolean;
};

/** Passes a snapshot's chunks through. Throws AppError `raft.unreachable` when the sender stalls. */
export async function* withStallTimeout(
  chunks: AsyncIterable<Uint8Array>,
  options: StallOptions,
): AsyncGenerator<Uint8Array> {
  const iterator = chunks[Symbol.asyncIterator]();
  for (;;) {
    const next = await unlessStalled(iterator.next(), options);
    if (next.done === true) return;
    yield next.value;
  }
}

function unlessStalled<T>(next: Promise<T>, { clock, isSuperseded }: StallOptions): Promise<T> {
  const stalled = Promise.withResolvers<never>();
  const deadlineMs = clock.monoMs() + snapshotStallMs;
  const check = (): void => {
    if (isSuperseded() || clock.monoMs() >= deadlineMs) stalled.reject(silent());
    else timer = clock.after(supersededSnapshotStallMs, check);
  };
  let timer = clock.after(supersededSnapshotStallMs, check);
  return Promise.race([next, stalled.promise]).finally(() => timer.cancel());
}

function silent(): AppError {
  return new AppError("raft.unreachable", "the snapshot transfer stalled", { retryable: true });
}
