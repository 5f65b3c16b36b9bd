// Reads past revisions as etcd's events: from the database what the sweep has left, and older ones from the archive.
// One delete can have a million events, so a caller opens a revision and reads it in pages. Most are a single page.
import type { Archive, LogRow, OpenedRevision, RevisionRange } from "@keelson/archive";
import { must } from "@keelson/base";
import { type PinnedRevision, stateReplaced, type StoreState } from "@keelson/etcd";
import { decodedEventBytes, eventOf, keysOf, type StoredRevision } from "@keelson/mvcc";
import type { mvccpb } from "@keelson/wire";
import { archiveScanSize, databaseScanSize } from "./limits.ts";

/** The database answers at once. A promise for each small revision would cost as much as reading it. */
type NowOrLater<T> = T | Promise<T>;

export interface PagedRevision extends Pick<OpenedRevision, "revision" | "cause" | "eventCount" | "keys"> {
  /** 0 in the archive, which keeps none. */
  readonly stateHash: number;
  /** True if its events are known to take more memory. It reads no values. The archive does not know, and says false. */
  exceeds(bytesMax: number, omit?: PageOptions["omit"]): boolean;
  /** At least one event, unless `first` is past the last. Each has its previous key-value, unless it created the key. */
  page(options: PageOptions): NowOrLater<readonly mvccpb.Event[]>;
}

export interface PageOptions {
  /** The number of events to skip. */
  readonly first: number;
  /** A page ends with the event that reaches this size in memory. */
  readonly bytesMax: number;
  /** In a revision of several events that exceeds this size, the placeholder stands for each previous value. */
  readonly omit?: { readonly beyondBytes: number; readonly placeholder: Uint8Array } | undefined;
}

/** Keeps revisions readable until `release`. Reads throw AppError, as for a damaged file or a replaced state. */
export class RevisionReader {
  /** The revisions up to this one are swept. Only the archive may have them. */
  readonly lastSwept: number;
  readonly #state: StoreState;
  /** Undefined if only the archive is read, which must not stop the sweep. */
  readonly #pinned: PinnedRevision | undefined;
  readonly #archive: ReturnType<Archive["hold"]> | undefined;
  #isReleased = false;

  /** Each of `starts` is a revision after which it reads: in the archive if the next one is swept, else in the database. */
  constructor(starts: readonly number[], state: StoreState, archive: Archive | undefined) {
    this.lastSwept = state.retainedRevision;
    this.#state = state;
    const unswept = starts.filter((after) => after >= this.lastSwept);
    const firstUnswept = Math.min(Math.max(Math.min(...unswept) + 1, 1), state.revision);
    this.#pinned = unswept.length > 0 ? state.pinRetained(firstUnswept) : undefined;
    this.#archive = unswept.length < starts.length ? archive?.hold() : undefined;
  }

  /** The first revision within the range. A range that begins among the swept revisions ends with them. */
  open(range: RevisionRange): NowOrLater<PagedRevision | undefined> {
    if (range.after < this.lastSwept)
      return this.#archive?.reader.open(this.#sweptOf(range)).then((opened) => opened && pagedFromArchive(opened));
    const stored = this.#openStored(range);
    return stored && pagedFromDatabase(stored, this.#requireHeld);
  }

  /** The first revisions within such a range, without values. It ends before one whose keys take more than a step. */
  async scan({ after, last }: RevisionRange): Promise<readonly Omit<LogRow, "timeMs">[]> {
    const keysMax = this.#state.stepSize.rows;
    if (after < this.lastSwept)
      return this.#archive?.reader.scan(this.#sweptOf({ after, last }), { ...archiveScanSize, keysMax }) ?? [];
    const rows: Omit<LogRow, "timeMs">[] = [];
    for (let bytes = 0; rows.length < databaseScanSize.limit && bytes < databaseScanSize.bytesMax;) {
      const stored = this.#openStored({ after: rows.at(-1)?.revision ?? after, last });
      if (stored === undefined || stored.eventCount > keysMax) break;
      rows.push({ revision: stored.revision, cause: stored.cause, keys: keysOf(stored).toArray() });
      bytes += stored.record.length;
    }
    return rows;
  }

  async release(): Promise<void> {
    this.#isReleased = true;
    this.#pinned?.release();
    await this.#archive?.release();
  }

  #sweptOf({ after, last }: RevisionRange): RevisionRange {
    return { after, last: Math.min(last, this.lastSwept) };
  }

  #openStored({ after, last }: RevisionRange): StoredRevision | undefined {
    this.#requireHeld();
    const stored = this.#state.openRevisionFrom(after + 1);
    return stored !== undefined && stored.revision <= last ? stored : undefined;
  }

  readonly #requireHeld = (): void => {
    const pinned = must(this.#pinned, "a reader of the database has a start in it");
    if (this.#isReleased || pinned.isReplaced) throw stateReplaced();
  };
}

/** The bytes of an event's keys and values. */
export function bytesOf({ kv, prevKv }: mvccpb.Event): number {
  return keyValueBytes(kv) + keyValueBytes(prevKv);
}

function pagedFromDatabase(stored: StoredRevision, requireHeld: () => void): PagedRevision {
  const { revision, cause, eventCount, stateHash } = stored;
  const placeholderOf = (omit: PageOptions["omit"]): Uint8Array | undefined =>
    omit !== undefined && eventCount > 1 && stored.exceeds(omit.beyondBytes) ? omit.placeholder : undefined;
  const exceeds: PagedRevision["exceeds"] = (bytesMax, omit) =>
    stored.exceeds(bytesMax) && placeholderOf(omit) === undefined;
  const page: PagedRevision["page"] = ({ first, bytesMax, omit }) => {
    requireHeld();
    return stored.readEvents({ first, bytesMax, previousValue: placeholderOf(omit) }).map(eventOf);
  };
  return { revision, cause, eventCount, stateHash, keys: () => keysOf(stored), exceeds, page };
}

function pagedFromArchive(opened: OpenedRevision): PagedRevision {
  const { revision, cause, eventCount } = opened;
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
    if (omit === undefined || eventCount === 1) return events;
    // The archive does not know a revision's size, so that is estimated from the page.
    const previousBytes = events.reduce((sum, { prevKv }) => sum + keyValueBytes(prevKv), 0);
    if ((previousBytes / events.length) * eventCount <= omit.beyondBytes) return events;
    return events.map((event) => ({ ...event, prevKv: event.prevKv && { ...event.prevKv, value: omit.placeholder } }));
  };
  return { revision, cause, eventCount, stateHash: 0, keys: () => opened.keys(), exceeds: () => false, page };
}

function keyValueBytes(kv: mvccpb.KeyValue | undefined): number {
  return kv === undefined ? 0 : kv.key.length + kv.value.length;
}
