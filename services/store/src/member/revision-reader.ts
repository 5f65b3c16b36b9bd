// Reads past revisions as etcd's events: from the database what the sweep has left, and older ones from the archive.
// One delete can have a million events, so a caller opens a revision and reads it in pages. Most are a single page.
import type { Archive, LogRow, OpenedRevision, RevisionRange } from "@keelson/archive";
import { AppError } from "@keelson/base";
import type { StoreState } from "@keelson/etcd";
import { decodedEventBytes, type StoredEvent, type StoredRevision, versionOf } from "@keelson/mvcc";
import { mvccpb } from "@keelson/wire";
import { archiveScanSize, databaseScanSize } from "./limits.ts";

/** It keeps its revisions readable until `release`. Reads throw AppError, as for a damaged file or a replaced state. */
export interface RevisionReader {
  /** Later revisions need another reader. */
  readonly last: number;
  /** The first revision within the range. */
  open(range: RevisionRange): Promise<PagedRevision | undefined>;
  /** The first revisions within the range, without values. It ends before one whose keys take more than a step. */
  scan(range: RevisionRange): Promise<readonly Omit<LogRow, "timeMs">[]>;
  release(): Promise<void>;
}

export interface PagedRevision extends Pick<OpenedRevision, "revision" | "cause" | "eventCount" | "keys"> {
  /** 0 in the archive, which keeps none. */
  readonly stateHash: number;
  /** No page is empty. Each event has its previous key-value, unless it created the key. */
  pages(options: PageOptions): AsyncGenerator<readonly mvccpb.Event[], void>;
}

export interface PageOptions {
  /** The number of events to skip. */
  readonly first?: number;
  /** A page ends with the event that reaches this size in memory. */
  readonly bytesMax: number;
  /** In a revision that exceeds this size, the placeholder stands for each previous value. */
  readonly omit?: { readonly beyondBytes: number; readonly placeholder: Uint8Array };
}

/** A reader of the revisions after this one. Without `archive`, it has none of those that are swept. */
export function readerAfter(after: number, state: StoreState, archive: Archive | undefined): RevisionReader {
  return archive !== undefined && after < state.retainedRevision
    ? archiveReader(archive, state)
    : databaseReader(state, after);
}

/** The first page, which is empty if `first` is past the last event. */
export async function firstPage(opened: PagedRevision, options: PageOptions): Promise<readonly mvccpb.Event[]> {
  for await (const page of opened.pages(options)) return page;
  return [];
}

/** The bytes of an event's keys and values. */
export function bytesOf({ kv, prevKv }: mvccpb.Event): number {
  return keyValueBytes(kv) + keyValueBytes(prevKv);
}

export function eventOf({ type, kv, prevKvBytes }: StoredEvent): mvccpb.Event {
  return {
    type: mvccpb.EventType[type === "put" ? "PUT" : "DELETE"],
    kv,
    prevKv: prevKvBytes === undefined ? undefined : mvccpb.KeyValue.decode(prevKvBytes),
  };
}

export function keysOf(stored: StoredRevision): IteratorObject<LogRow["keys"][number], void> {
  return stored.events().map(({ key, kv }) => ({ key, version: versionOf(kv) }));
}

function databaseReader(state: StoreState, after: number): RevisionReader {
  const { retainedRevision } = state;
  const pinned = state.pinRetained(Math.min(Math.max(after + 1, retainedRevision, 1), state.revision));
  let isReleased = false;
  const requireHeld = (): void => {
    if (isReleased || pinned.isReplaced)
      throw new AppError("state.replaced", "the state was replaced while it was read");
  };
  const next = (range: RevisionRange): StoredRevision | undefined => {
    requireHeld();
    const stored = range.after < retainedRevision ? undefined : state.openRevisionFrom(range.after + 1);
    return stored !== undefined && stored.revision <= range.last ? stored : undefined;
  };
  return {
    last: Infinity,
    open: async (range) => {
      const stored = next(range);
      return stored && pagedFromDatabase(stored, requireHeld);
    },
    scan: async (range) => {
      const rows: Omit<LogRow, "timeMs">[] = [];
      let bytes = 0;
      for (let stored = next(range); stored !== undefined; stored = next({ ...range, after: stored.revision })) {
        if (stored.eventCount > state.stepSize.rows) break;
        rows.push({ revision: stored.revision, cause: stored.cause, keys: keysOf(stored).toArray() });
        bytes += stored.record.length;
        if (rows.length >= databaseScanSize.limit || bytes >= databaseScanSize.bytesMax) break;
      }
      return rows;
    },
    release: async () => {
      isReleased = true;
      pinned.release();
    },
  };
}

function pagedFromDatabase(stored: StoredRevision, requireHeld: () => void): PagedRevision {
  const { revision, cause, eventCount, stateHash } = stored;
  const pages: PagedRevision["pages"] = async function* ({ first = 0, bytesMax, omit }) {
    const previousValue = omit !== undefined && stored.exceeds(omit.beyondBytes) ? omit.placeholder : undefined;
    for (let next = first; next < eventCount;) {
      requireHeld();
      const page = stored.readEvents({ first: next, bytesMax, previousValue });
      next += page.length;
      yield page.map(eventOf);
    }
  };
  return { revision, cause, eventCount, stateHash, keys: () => keysOf(stored), pages };
}

function archiveReader(archive: Archive, state: StoreState): RevisionReader {
  const { reader, release } = archive.hold();
  return {
    last: state.retainedRevision,
    open: async (range) => {
      const opened = await reader.open(range);
      return opened && { ...opened, stateHash: 0, pages: (options) => archivedPages(opened, options) };
    },
    scan: (range) => reader.scan(range, { ...archiveScanSize, keysMax: state.stepSize.rows }),
    release,
  };
}

async function* archivedPages(opened: OpenedRevision, options: PageOptions): ReturnType<PagedRevision["pages"]> {
  const { first = 0, bytesMax, omit } = options;
  // The archive does not know a revision's size, so that is estimated from each page.
  const finished = (page: readonly mvccpb.Event[]): readonly mvccpb.Event[] => {
    const previousBytes = page.reduce((sum, { prevKv }) => sum + keyValueBytes(prevKv), 0);
    if (omit === undefined || previousBytes * opened.eventCount <= omit.beyondBytes * page.length) return page;
    return page.map((event) => ({ ...event, prevKv: event.prevKv && { ...event.prevKv, value: omit.placeholder } }));
  };
  const page: mvccpb.Event[] = [];
  let bytes = 0;
  for await (const event of opened.events(first)) {
    page.push(event);
    bytes += decodedEventBytes + bytesOf(event);
    if (bytes < bytesMax) continue;
    bytes = 0;
    yield finished(page.splice(0));
  }
  if (page.length > 0) yield finished(page);
}

function keyValueBytes(kv: mvccpb.KeyValue | undefined): number {
  return kv === undefined ? 0 : kv.key.length + kv.value.length;
}
