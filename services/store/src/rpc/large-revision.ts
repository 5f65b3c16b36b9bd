// How a continuous backup gets a revision that is too large for one response, such as the delete of a whole prefix:
// in pages, and beyond a second limit without the values that it replaced. A restore does not need those, because
// it replays the log on a snapshot. Only the restored member's history would have shown them.
import { utf8 } from "@keelson/base";
import type { StoreState } from "@keelson/etcd";
import type { storepb } from "@keelson/wire";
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
    cause: first === 0 ? stored.readTrailer().cause : new Uint8Array(),
    stateHash: stored.stateHash,
    events: eventsOf({ events }),
    eventsLeft: Math.max(0, stored.eventCount - first - events.length),
  };
}

/** The archive reads a revision whole, so its page has all events from `first` on. */
export function pageOfArchived(archived: storepb.StoredRevision, first: number): storepb.StoredRevision {
  const size = archived.events.reduce((sum, { prevKv }) => sum + (prevKv?.value.length ?? 0), 0);
  const events = archived.events.slice(first);
  if (size <= previousValuesBytesMax) return { ...archived, events };
  const reduced = events.map(({ prevKv, ...event }) => ({
    ...event,
    prevKv: prevKv && { ...prevKv, value: omittedValue },
  }));
  return { ...archived, events: reduced };
}
