// Serves the change feed. Each page is read with the caller's current rights, and only when the client has taken the
// previous one, so a slow client costs one page of memory and delays nobody else.
import { AppError, utf8 } from "@keelson/base";
import { ClusterScope, clusterView, type FeedLog, readFeed, resumePosition } from "@keelson/history/internal";
import { first, flag } from "@keelson/rest";
import { historyWatchMs } from "../limits.ts";
import type { RequestContext } from "../request/request-context.ts";
import { HistoryRequest } from "./history-request.ts";
import { LiveRevisions } from "./live-revisions.ts";
import type { WatchChangesParts } from "./watch-changes.ts";

export const feedParameters: ReadonlySet<string> = new Set([
  ...["kinds", "namespaces", "cursor", "showSecrets"],
  ...["watch", "timeout"],
]);

export async function watchFeed(parts: WatchChangesParts, context: RequestContext): Promise<void> {
  const live = new LiveRevisions(parts.history, parts.world.clock);
  const unsubscribe = parts.cache.onRevision((revision) => live.add(revision));
  try {
    await sendPages(feedLogOf(parts, context, live), context);
  } finally {
    unsubscribe();
  }
}

async function sendPages(log: FeedLog, context: RequestContext): Promise<void> {
  const { response, query } = context;
  const pages = readFeed(log, resumePosition(first(query, "cursor")));
  // An error in the first page becomes the response's status.
  let page = await pages.next();
  response.head(200, { "content-type": "application/json", "audit-id": context.auditId }, { flush: true });
  try {
    for (; page.done !== true && !response.closed; page = await pages.next())
      if (!response.write(utf8(`${page.value.join("\n")}\n`))) await response.drained();
  } catch (error) {
    // The headers have been sent. The client gets the error when it resumes.
    if (!(error instanceof AppError)) throw error;
  }
  response.end();
}

function feedLogOf(parts: WatchChangesParts, context: RequestContext, live: LiveRevisions): FeedLog {
  const { response, query } = context;
  const { clock } = parts.world;
  const listed = (name: string): string[] => (query.get(name) ?? []).flatMap((value) => value.split(","));
  const selection = {
    kinds: listed("kinds"),
    namespaces: listed("namespaces"),
    showSecrets: flag(query, "showSecrets"),
  };
  const scope = new ClusterScope(parts.kinds(), selection);
  const endMs = clock.monoMs() + historyWatchMs;
  return {
    clock,
    isOpen: () => !response.closed && !parts.draining() && clock.monoMs() < endMs,
    view: async () => {
      const { reader, lineage } = await HistoryRequest.open(parts, context, live);
      return clusterView(reader, scope, lineage);
    },
    changed: ({ revision }, timeoutMs) => parts.cache.reached(revision + 1, timeoutMs),
  };
}
