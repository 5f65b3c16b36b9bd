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
  /** At least one event, unless `first` is past the last. Each has its previous key-value, unless it created the key. */
  page(options: PageOptions): Promise<readonly mvccpb.Event[]>;
}

export interface PageOptions {
  /** The number of events to skip. */
  readonly first: number;
  /** A page ends with the event that reaches this size in memory. */
  readonly bytesMax: number;
  /** In a revision of several events that exceeds this size, the placeholder stands for each previous value. */
  readonly omit?: { readonly beyondBytes: number; readonly placeholder: Uint8Array };
}

/** A reader of the revisions after this one. Without `archive`, it has none of those that are swept. */
export function readerAfter(after: number, state: StoreState, archive: Archive | undefined): RevisionReader {
  return archive !== undefined && after < state.retainedRevision
    ? archiveReader(archive, state)
    : databaseReader(state, after);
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
  const page: PagedRevision["page"] = async ({ first, bytesMax, omit }) => {
    requireHeld();
    const omits = omit !== undefined && eventCount > 1 && stored.exceeds(omit.beyondBytes);
    const previousValue = omits ? omit.placeholder : undefined;
    return stored.readEvents({ first, bytesMax, previousValue }).map(eventOf);
  };
  return { revision, cause, eventCount, stateHash, keys: () => keysOf(stored), page };
}

function archiveReader(archive: Archive, state: StoreState): RevisionReader {
  const { reader, release } = archive.hold();
  return {
    last: state.retainedRevision,
    open: async (range) => {
      const opened = await reader.open(range);
      return opened && pagedFromArchive(opened);
    },
    scan: (range) => reader.scan(range, { ...archiveScanSize, keysMax: state.stepSize.rows }),
    release,
  };
}

function pagedFromArchive(opened: OpenedRevision): PagedRevision {
  // Skipping events takes time in proportion to their number, so the next page continues where the last one ended.
  let cursor: { position: number; readonly events: AsyncIterator<mvccpb.Event> } | undefined;
  const page: PagedRevision["page"] = async ({ first, bytesMax, omit }) => {
    if (cursor?.position !== first) cursor = { position: first, events: opened.events(first)[Symbol.asyncIterator]() };
    const events: mvccpb.Event[] = [];
    for (let bytes = 0; bytes < bytesMax; cursor.position++) {
      const next = await cursor.events.next();
      if (next.done === true) break;
      events.push(next.value);
      bytes += decodedEventBytes + bytesOf(next.value);
    }
    // The archive does not know a revision's size, so that is estimated from the page.
    const previousBytes = events.reduce((sum, { prevKv }) => sum + keyValueBytes(prevKv), 0);
    const revisionBytes = (previousBytes / events.length) * opened.eventCount;
    const omits = omit !== undefined && opened.eventCount > 1 && revisionBytes > omit.beyondBytes;
    if (!omits) return events;
    return events.map((event) => ({ ...event, prevKv: event.prevKv && { ...event.prevKv, value: omit.placeholder } }));
  };
  return { ...opened, stateHash: 0, page };
}

function keyValueBytes(kv: mvccpb.KeyValue | undefined): number {
  return kv === undefined ? 0 : kv.key.length + kv.value.length;
}
