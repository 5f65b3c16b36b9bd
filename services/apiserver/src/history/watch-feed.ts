// Serves the change feed. Each page is read with the caller's current rights, and only when the client has taken the
// previous one, so a slow client costs one page of memory and delays nobody else.
import { AppError, utf8 } from "@keelson/base";
import { ClusterScope, clusterView, type FeedLog, readFeed, resumePosition } from "@keelson/change-feed";
import type { FeedSelection } from "@keelson/change-feed/events";
import { first, flag } from "@keelson/rest";
import { historyWatchMs } from "../limits.ts";
import type { RequestContext } from "../request/request-context.ts";
import { commonHeaders } from "../request/respond.ts";
import { HistoryRequest } from "./history-request.ts";
import { LiveRevisions } from "./live-revisions.ts";
import { requireCredentials, type WatchChangesParts } from "./watch-changes.ts";

export const feedParameters: ReadonlySet<string> = new Set([
  ...["kinds", "namespaces", "labelSelector", "cursor", "showSecrets"],
  ...["watch", "timeout"],
]);

export async function watchFeed(parts: WatchChangesParts, context: RequestContext): Promise<void> {
  const selection = selectionOf(context);
  const scope = new ClusterScope(parts.kinds(), selection);
  const live = new LiveRevisions(parts.history, parts.world.clock);
  const unsubscribe = parts.cache.onRevision((revision) => live.add(revision));
  try {
    const pages = readFeed(feedLogOf(parts, context, { scope, live }), resumePosition(first(context.query, "cursor")));
    // An error in the first page becomes the response's status.
    const firstPage = await pages.next();
    context.warnings.push(...warningsOf(parts, scope, selection));
    context.response.head(200, { "content-type": "application/json", ...commonHeaders(context) }, { flush: true });
    await sendPages(context, { firstPage, pages });
  } finally {
    unsubscribe();
  }
}

function selectionOf({ query }: RequestContext): FeedSelection {
  const listed = (name: string): string[] => (query.get(name) ?? []).flatMap((value) => value.split(","));
  return {
    kinds: listed("kinds"),
    namespaces: listed("namespaces"),
    labelSelector: query.get("labelSelector")?.join(","),
    showSecrets: flag(query, "showSecrets"),
  };
}

/** A name that is misspelt would give a feed that is empty and looks complete. */
function warningsOf(
  { objects, recording }: WatchChangesParts,
  scope: ClusterScope,
  selection: FeedSelection,
): string[] {
  // A recording has only what was chosen for it.
  if (recording !== undefined) return [];
  const absent = selection.namespaces?.filter((name) => objects.cached(`/registry/namespaces/${name}`) === undefined);
  return [
    ...scope.missingKinds.map((kind) => `the kind ${kind} is not installed: the feed has its objects once it is`),
    ...(absent ?? []).map((name) => `the namespace ${name} does not exist: the feed has its objects once it does`),
  ];
}

type Pages = {
  readonly firstPage: IteratorResult<string[], void>;
  readonly pages: AsyncIterator<string[], void>;
};

async function sendPages({ response }: RequestContext, { firstPage, pages }: Pages): Promise<void> {
  try {
    for (let page = firstPage; page.done !== true && !response.closed; page = await pages.next()) {
      const hasRoom = writePage(response, page.value);
      if (!hasRoom) await response.drained();
    }
  } catch (error) {
    // The headers have been sent. The client gets the error when it resumes.
    if (!(error instanceof AppError)) throw error;
  }
  response.end();
}

/**
 * Takes the lines out of the page and writes them, so that no text is retained while the client reads. It is a function of
 * its own because a suspended async function can keep its temporary values alive.
 */
function writePage(response: RequestContext["response"], lines: string[]): boolean {
  return response.write(utf8([...lines.splice(0), ""].join("\n")));
}

function feedLogOf(
  parts: WatchChangesParts,
  context: RequestContext,
  start: { readonly scope: ClusterScope; readonly live: LiveRevisions },
): FeedLog {
  const { clock } = parts.world;
  const endMs = clock.monoMs() + historyWatchMs;
  let { scope } = start;
  return {
    clock,
    isOpen: () => !context.response.closed && !parts.draining() && clock.monoMs() < endMs,
    view: async () => {
      const { reader, lineage } = await HistoryRequest.open(parts, context, start.live);
      await requireCredentials(parts, context);
      scope = scope.withKinds(reader.kinds);
      return clusterView(reader, scope, lineage);
    },
    changed: ({ revision }, timeoutMs) => parts.cache.reached(revision + 1, timeoutMs),
  };
}
