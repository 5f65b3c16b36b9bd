// The header of a streamed Raft snapshot. The receiver stores it in its WAL, so that the membership is durable together
// with the state.
import { AppError } from "@keelson/base";
import type { Clock } from "@keelson/ports";
import type { ConfState } from "@keelson/raft";
import { within } from "@keelson/process";
import type { Member } from "./member.ts";
import { snapshotStallMs } from "./limits.ts";

export interface SnapshotHeader {
  /** The last entry that the snapshot includes. */
  readonly index: number;
  readonly term: number;
  readonly confState: ConfState;
  readonly members: readonly Member[];
  /** Term of the leader that sends it. */
  readonly leaderTerm: number;
}

/** Passes a snapshot's chunks through. Throws AppError `raft.unreachable` when the sender stalls. */
export async function* withStallTimeout(chunks: AsyncIterable<Uint8Array>, clock: Clock): AsyncGenerator<Uint8Array> {
  const iterator = chunks[Symbol.asyncIterator]();
  for (;;) {
    const next = await within(iterator.next(), clock, snapshotStallMs, silent);
    if (next.done === true) return;
    yield next.value;
  }
}

function silent(): AppError {
  return new AppError("raft.unreachable", "the snapshot transfer stalled", { retryable: true });
}
