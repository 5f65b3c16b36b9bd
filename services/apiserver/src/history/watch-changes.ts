// Streams changes as they happen: `keelson log -f`. Each round is an ordinary query, so a revoked permission takes effect
// at once.
import { AppError, utf8 } from "@keelson/base";
import { log } from "@keelson/history";
import type { WatchCache } from "../cache/watch-cache.ts";
import { historyWatchMs, historyWatchPauseMs, historyWatchPollMs } from "../limits.ts";
import type { RequestContext } from "../request/request-context.ts";
import { HistoryRequest, type HistoryRequestParts } from "./history-request.ts";
import { logQueryOf } from "./queries.ts";

export type WatchChangesParts = HistoryRequestParts & {
  readonly cache: WatchCache;
  readonly draining: () => boolean;
};

/** Without `since`, it starts now. A bookmark names the revision at which to resume. */
export async function watchChanges(parts: WatchChangesParts, context: RequestContext): Promise<void> {
  const { response } = context;
  const { clock } = parts.world;
  let request = await HistoryRequest.open(parts, context);
  const query = { ...(await logQueryOf(request)), isOldestFirst: true };
  let after = request.text("since") === "" ? query.until : query.after;
  response.head(200, { "content-type": "application/json", "audit-id": context.auditId }, { flush: true });
  const send = async (type: string, object: object): Promise<void> => {
    if (!response.write(utf8(`${JSON.stringify({ type, object })}\n`))) await response.drained();
  };
  const endMs = clock.monoMs() + historyWatchMs;
  const isOpen = (): boolean => !response.closed && !parts.draining() && clock.monoMs() < endMs;
  try {
    // A watch that falls behind compaction ends, and gets 410 when it resumes.
    while (isOpen() && after >= request.reader.index.compacted) {
      const until = request.reader.index.revision;
      const { items, last } = await log(request.reader, { ...query, ...(await request.scope()), after, until });
      for (const change of items) await send("ADDED", change);
      after = last ?? until;
      await send("BOOKMARK", { revision: after });
      if (last === undefined) {
        await new Promise<void>((resolve) => void clock.after(historyWatchPauseMs, resolve));
        while (isOpen() && !(await parts.cache.reached(after + 1, historyWatchPollMs)));
      }
      if (isOpen()) request = await HistoryRequest.open(parts, context);
    }
  } catch (error) {
    // The headers have been sent. The client gets the error when it resumes.
    if (!(error instanceof AppError)) throw error;
  }
  response.end();
}
