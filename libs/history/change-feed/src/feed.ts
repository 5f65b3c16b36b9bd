// The change feed's protocol, for a cluster and for a standalone store: a reset, a snapshot in key order, `synced`, and
// then every change by revision and key. What follows a position depends only on the log, so any server can continue any
// cursor. Where that is impossible, the feed sends a reset. It never skips a change silently.
import { AppError, compareBytes, emptyBytes } from "@keelson/base";
import type { WriteCause } from "@keelson/etcd-client";
import type { ChangeType } from "@keelson/history";
import type { Clock } from "@keelson/ports";
import { formatCursor, type Position } from "./cursor.ts";
import type { Origin, ResetReason } from "./events.ts";
import { bookmarkIntervalMs, readIntervalMs } from "./limits.ts";

/** An object or a key. `names` has the fields that identify it in an event, and any that only its kind of log has. */
export type Entry = { readonly key: Uint8Array; readonly names: object; readonly after: object | undefined };

export type EntryChange = Entry & {
  readonly type: ChangeType;
  readonly revision: number;
  readonly cause: WriteCause;
  readonly before: object | undefined;
};

/** `last` is the key after which the next page starts. The last page has none. */
export type SnapshotPage = { readonly entries: readonly Entry[]; readonly last: Uint8Array | undefined };

/** All changes up to and including the revision `through`. */
export type ChangePage = { readonly changes: readonly EntryChange[]; readonly through: number };

/** One caller's view of a log, for one page. Its reads return undefined if the log no longer has all they need. */
export type FeedView = Pick<Position, "lineage" | "scope"> & {
  /** The store's revision when the view was opened. */
  readonly head: number;
  readonly kinds?: readonly string[];
  snapshot(revision: number, afterKey: Uint8Array): Promise<SnapshotPage | undefined>;
  changes(afterRevision: number): Promise<ChangePage | undefined>;
};

export type FeedLog = {
  readonly clock: Clock;
  isOpen(): boolean;
  view(): Promise<FeedView>;
  /** Resolves when the feed may have a change after this position, and at the latest after `timeoutMs`. */
  changed(position: Position, timeoutMs: number): Promise<unknown>;
};

type Page = { readonly lines: string[]; readonly position: Position };

/**
 * Yields the events after `from` as lines of JSON, a page at a time, until the log closes. The first page never waits for
 * a change. In each line, `before` and `after` come last, so that a relay need not parse them. The caller owns
 * each page.
 */
export async function* readFeed(log: FeedLog, from: Position | undefined): AsyncGenerator<string[], void> {
  const { clock } = log;
  let position = from;
  let sentAtMs = -Infinity;
  do {
    const startedMs = clock.monoMs();
    const view = await log.view();
    const page = await nextPage(view, position);
    position = page.position;
    const isBehind = position.isInSnapshot || position.revision < view.head;
    if (page.lines.length > 0 || startedMs - sentAtMs >= bookmarkIntervalMs) {
      sentAtMs = startedMs;
      yield page.lines.length > 0 ? page.lines : [eventLine("bookmark", position, { isCurrent: !isBehind })];
    }
    if (isBehind) continue;
    const pauseMs = startedMs + readIntervalMs - clock.monoMs();
    if (pauseMs > 0) await new Promise<void>((resolve) => void clock.after(pauseMs, resolve));
    await log.changed(position, bookmarkIntervalMs);
  } while (log.isOpen());
}

async function nextPage(view: FeedView, position: Position | undefined): Promise<Page> {
  if (view.lineage === "") {
    const message = "the store has not reported its lineage: it is starting, or runs a release without the change feed";
    throw new AppError("store.no-history", message, { retryable: true });
  }
  if (position === undefined) return resetPage(view, "start");
  if (position.lineage !== view.lineage || position.revision > view.head) return resetPage(view, "restore");
  if (position.scope !== view.scope) return resetPage(view, "scope");
  try {
    const page = position.isInSnapshot ? await snapshotPage(view, position) : await changePage(view, position);
    return page ?? resetPage(view, "gap");
  } catch (error) {
    if (error instanceof AppError && error.code === "store.compacted") return resetPage(view, "gap");
    throw error;
  }
}

function resetPage({ lineage, scope, head, kinds }: FeedView, reason: ResetReason): Page {
  const position = { lineage, scope, revision: head, isInSnapshot: true, key: emptyBytes };
  return { lines: [eventLine("reset", position, { reason, kinds })], position };
}

async function snapshotPage(view: FeedView, from: Position): Promise<Page | undefined> {
  const page = await view.snapshot(from.revision, from.key);
  if (page === undefined) return undefined;
  const lines = page.entries.map(({ key, names, after }) =>
    eventLine("snapshot", { ...from, key }, { ...names, after }),
  );
  if (page.last !== undefined) return { lines, position: { ...from, key: page.last } };
  const position = { ...from, isInSnapshot: false, key: emptyBytes };
  return { lines: [...lines, eventLine("synced", position)], position };
}

async function changePage(view: FeedView, from: Position): Promise<Page | undefined> {
  const isInsideRevision = from.key.length > 0;
  const page = await view.changes(isInsideRevision ? from.revision - 1 : from.revision);
  if (page === undefined) return undefined;
  const unsent = page.changes
    .filter(({ revision, key }) => revision > from.revision || compareBytes(key, from.key) > 0)
    .sort((a, b) => a.revision - b.revision || compareBytes(a.key, b.key));
  const lines = unsent.map(({ type, revision, key, names, cause, before, after }, i) => {
    const hasMore = unsent[i + 1]?.revision === revision;
    const position = { ...from, revision, key: hasMore ? key : emptyBytes };
    return eventLine(type, position, { ...names, ...originOf(cause), hasMore: hasMore || undefined, before, after });
  });
  return { lines, position: { ...from, revision: page.through, key: emptyBytes } };
}

export function eventLine(type: string, position: Position, fields: object = {}): string {
  return JSON.stringify({ type, revision: position.revision, cursor: formatCursor(position), ...fields });
}

/** Any client of the store can write a cause, and the relay copies this field into a header. */
const traceparentPattern = /^[\da-f]{2}-[\da-f]{32}-[\da-f]{16}-[\da-f]{2}$/;

function originOf({
  at,
  actor = "",
  impersonator,
  agent,
  command,
  authorFrom,
  request,
  trace = "",
}: WriteCause): Origin {
  return {
    time: at === undefined ? undefined : new Date(at).toISOString(),
    author: { user: actor, impersonator, agent, command, from: authorFrom },
    requestId: request,
    traceparent: traceparentPattern.test(trace) ? trace : undefined,
  };
}
