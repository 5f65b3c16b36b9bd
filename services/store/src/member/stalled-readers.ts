// Times out clients that stop reading, so that they cannot pin old revisions forever. A backup to a hung disk would
// otherwise make the data directory grow until it is full.
import { type Clock, RpcError, rpcStatus } from "@keelson/ports";
import { within } from "@keelson/process";
import { readerStallMs } from "./limits.ts";

/** Resolves when the client can take more data. Rejects with RpcError DEADLINE_EXCEEDED when it stalls for too long. */
export function taken(sink: { drained(): Promise<void> }, clock: Clock): Promise<void> {
  return inTime(sink.drained(), clock);
}

/** The same limit for anything else that waits until the client has read. */
export function inTime<T>(waiting: Promise<T>, clock: Clock): Promise<T> {
  return within(waiting, clock, readerStallMs, readerStalled);
}

/** Passes the pieces through. If the next one is not requested in time, calls `release` and fails the next request. */
export async function* withReaderTimeout(
  pieces: AsyncIterable<Uint8Array>,
  clock: Clock,
  release: () => void,
): AsyncGenerator<Uint8Array> {
  for await (const piece of pieces) {
    let isLate = false;
    const timer = clock.after(readerStallMs, () => {
      isLate = true;
      release();
    });
    try {
      yield piece;
    } finally {
      timer.cancel();
    }
    if (isLate) throw readerStalled();
  }
}

function readerStalled(): RpcError {
  return new RpcError(rpcStatus.deadlineExceeded, `the client read nothing for ${readerStallMs / 60_000} minutes`);
}
