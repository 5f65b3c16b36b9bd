// How a continuous backup gets a revision that is too large for one response, such as the delete of a whole prefix:
// in pages, and beyond a second limit without the values that it replaced. A restore does not need those, because
// it replays the log on a snapshot. Only the restored member's history would have shown them.
import type { OpenedRevision } from "@keelson/archive";
import { utf8 } from "@keelson/base";
import type { StoreState } from "@keelson/etcd";
import { decodedEventBytes } from "@keelson/mvcc";
import type { mvccpb, storepb } from "@keelson/wire";
import { eventsOf } from "../member/revision-events.ts";

/** Decoding and encoding a page of small events takes some tens of milliseconds. */
export const pageBytesMax = 2 * 1024 * 1024;
const previousValuesBytesMax = 32 * 1024 * 1024;
const omittedValue = utf8("keelson: not in the backup");

type Opened = NonNullable<ReturnType<StoreState["openRevision"]>>;

export type RevisionPage = storepb.StoredRevision & { readonly stateHash: number; readonly eventsLeft: number };

/** The events from the index `first` on, as far as they fit. Only the first page has the cause. */
export function readPage(stored: Opened, revision: number, first: number): RevisionPage {
  const previousValue = stored.exceeds(previousValuesBytesMax) ? omittedValue : undefined;
  const events = stored.readEvents({ first, bytesMax: pageBytesMax, previousValue });
  return {
    revision,
    cause: first === 0 ? stored.cause : new Uint8Array(),
    stateHash: stored.stateHash,
    events: eventsOf({ events }),
    eventsLeft: Math.max(0, stored.eventCount - first - events.length),
  };
}

/** The events of an archived revision from the index `first` on, as far as they fit a page. */
export async function readArchivedEvents(opened: OpenedRevision, first: number): Promise<mvccpb.Event[]> {
  const events: mvccpb.Event[] = [];
  let bytes = 0;
  for await (const event of opened.events(first)) {
    events.push(event);
    bytes += decodedEventBytes + sizeOf(event.kv) + sizeOf(event.prevKv);
    if (bytes >= pageBytesMax) break;
  }
  return events;
}

/** `readPage` for the archive, which does not know the size of all previous values. It is estimated from the page. */
export async function readArchivedPage(opened: OpenedRevision, first: number): Promise<RevisionPage> {
  const { revision, cause, eventCount } = opened;
  const events = await readArchivedEvents(opened, first);
  const previousBytes = events.reduce((sum, { prevKv }) => sum + sizeOf(prevKv), 0);
  const omits = previousBytes * eventCount > previousValuesBytesMax * events.length;
  return {
    revision,
    cause: first === 0 ? cause : new Uint8Array(),
    stateHash: 0,
    events: events.map((event) =>
      omits && event.prevKv !== undefined ? { ...event, prevKv: { ...event.prevKv, value: omittedValue } } : event,
    ),
    eventsLeft: Math.max(0, eventCount - first - events.length),
  };
}

export function sizeOf(kv: mvccpb.KeyValue | undefined): number {
  return kv === undefined ? 0 : kv.key.length + kv.value.length;
}
