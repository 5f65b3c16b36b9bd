// The history's index for one request.
import { AppError } from "@keelson/base";
import type { History, RevisionIndex } from "@keelson/history";
import { historyIndexWaitMs } from "../limits.ts";
import type { ApiserverWorld } from "../world.ts";

export type IndexParts = { readonly history: History; readonly world: Pick<ApiserverWorld, "clock"> };

/** Throws AppError `history.indexing` if a long scan is under way, which could outlast the request. */
export async function currentIndex({ history, world }: IndexParts): Promise<RevisionIndex> {
  const { promise: tooLong, reject } = Promise.withResolvers<never>();
  const before = history.index.revision;
  const timer = world.clock.after(historyIndexWaitMs, () => {
    const { revision } = history.index;
    const message = `the API server is indexing the history, and has reached revision ${revision}`;
    if (revision !== before) reject(new AppError("history.indexing", message));
  });
  try {
    return await Promise.race([history.catchUp(), tooLong]);
  } finally {
    timer.cancel();
  }
}
