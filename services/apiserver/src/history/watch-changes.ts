// Streams changes as they happen: `keelson log -f`. Each round is an ordinary query, so a revoked permission takes effect
// at once.
import { AppError, utf8 } from "@keelson/base";
import { log, withheldWarning } from "@keelson/history";
import { authenticate, type AuthenticatorOptions } from "../auth/authenticate.ts";
import type { WatchCache } from "../cache/watch-cache.ts";
import { historyWatchMs, historyWatchPauseMs, historyWatchPollMs } from "../limits.ts";
import type { RequestContext } from "../request/request-context.ts";
import { HistoryRequest, type HistoryRequestParts } from "./history-request.ts";
import { logQueryOf } from "./queries.ts";

export type WatchChangesParts = HistoryRequestParts & {
  readonly authenticator: AuthenticatorOptions;
  readonly cache: WatchCache;
  readonly draining: () => boolean;
};

/**
 * Without `since`, it starts now. A bookmark names the revision and the lineage at which to resume. A reset says that the
 * store has been restored, so that changes which the client has seen may be undone.
 */
export async function watchChanges(parts: WatchChangesParts, context: RequestContext): Promise<void> {
  const { response } = context;
  const { clock } = parts.world;
  let request = await HistoryRequest.open(parts, context);
  let lineage = request.text("lineage");
  const since = request.text("since");
  let resetAt = await restoredAt(request, { lineage, revision: /^\d+$/.test(since) ? Number(since) : undefined });
  const range = resetAt === undefined ? undefined : { after: resetAt, until: resetAt };
  const query = { ...(await logQueryOf(request, range)), isOldestFirst: true };
  let after = since === "" ? query.until : query.after;
  response.head(200, { "content-type": "application/json", "audit-id": context.auditId }, { flush: true });
  const send = async (type: string, object: object): Promise<void> => {
    if (!response.write(utf8(`${JSON.stringify({ type, object })}\n`))) await response.drained();
  };
  const endMs = clock.monoMs() + historyWatchMs;
  const isOpen = (): boolean => !response.closed && !parts.draining() && clock.monoMs() < endMs;
  try {
    // A watch that falls behind compaction ends, and gets 410 when it resumes.
    while (isOpen() && after >= request.reader.index.compacted) {
      lineage = request.lineage || lineage;
      if (resetAt !== undefined) await send("RESET", { revision: resetAt, lineage });
      const until = request.reader.index.revision;
      const { items, last } = await log(request.reader, { ...query, ...(await request.scope()), after, until });
      for (const change of items) await send("ADDED", change);
      const warning = request.reader.lastWithheld > after ? withheldWarning : undefined;
      after = last ?? until;
      await send("BOOKMARK", { revision: after, lineage, warning });
      if (last === undefined) {
        await new Promise<void>((resolve) => void clock.after(historyWatchPauseMs, resolve));
        // A restored store may never reach the next revision.
        await parts.cache.reached(after + 1, historyWatchPollMs);
      }
      if (!isOpen()) break;
      request = await HistoryRequest.open(parts, context);
      await requireCredentials(parts, context);
      resetAt = isOtherLineage(request, lineage) ? await restoredAt(request, { lineage, revision: after }) : undefined;
      after = resetAt ?? after;
    }
  } catch (error) {
    // The headers have been sent. The client gets the error when it resumes.
    if (!(error instanceof AppError)) throw error;
  }
  response.end();
}

/** Throws AppError `history.forbidden` if the request's token has expired, or its ServiceAccount or pod is gone. */
export async function requireCredentials(
  { authenticator }: WatchChangesParts,
  { request }: RequestContext,
): Promise<void> {
  if (request.headers["authorization"] === undefined) return;
  const identity = await authenticate(request, authenticator);
  if (!identity.ok) throw new AppError("history.forbidden", identity.reason);
}

function isOtherLineage(request: HistoryRequest, lineage: string): boolean {
  return lineage !== "" && request.lineage !== "" && lineage !== request.lineage;
}

/**
 * Returns the revision at which to go on if the client's position is from before a restore. A client that names no lineage
 * is recognized if the restore skipped its revision.
 */
async function restoredAt(
  request: HistoryRequest,
  { lineage, revision = Infinity }: { readonly lineage: string; readonly revision: number | undefined },
): Promise<number | undefined> {
  const { index } = request.reader;
  const jump = (await request.store.history?.status?.())?.jumps.find(({ last }) => revision < last);
  const isSkipped = jump !== undefined && revision > jump.after;
  if (!isSkipped && !isOtherLineage(request, lineage)) return undefined;
  return Math.max(jump?.last ?? index.revision, index.compacted);
}
