// The events of a revision as etcd's messages.
import type { RevisionRecord, StoredEvent } from "@keelson/mvcc";
import { mvccpb } from "@keelson/wire";

/** Each has its previous key-value, unless it created the key. */
export function eventsOf({ events }: Pick<RevisionRecord, "events">): mvccpb.Event[] {
  return events.map(eventOf);
}

/** One of `eventsOf`. */
export function eventOf({ type, kv, prevKvBytes }: StoredEvent): mvccpb.Event {
  return {
    type: mvccpb.EventType[type === "put" ? "PUT" : "DELETE"],
    kv,
    prevKv: prevKvBytes === undefined ? undefined : mvccpb.KeyValue.decode(prevKvBytes),
  };
}
