// The writes to the store of an idle cluster: its revisions with their keys and writers, and the Raft log entries,
// which include those that create no revision.
import { text } from "@keelson/base";
import type { WriteCause } from "@keelson/etcd-client";
import type { ClusterReport } from "@keelson/supervisor";
import { connect, type StoreClient } from "@keelson/client";
import { etcdserverpb, storepb } from "@keelson/wire";

/** More are not answered at once. */
const revisionsAtOnce = 64;

export type Position = { readonly revision: number; readonly logIndex: number };

/** A kind of write, and how often it was made. */
export type Writes = { readonly what: string; readonly who: string; readonly count: number };

export function storeOf({ store }: ClusterReport): StoreClient {
  const { ca, cert, key, endpoints } = store;
  if (ca === undefined || cert === undefined || key === undefined) return connect({ endpoints });
  return connect({ endpoints, tls: { ca, certificate: cert, key } });
}

export async function positionOf(store: StoreClient): Promise<Position> {
  const { header, raftIndex } = await store.call(etcdserverpb.Maintenance.Status, {});
  return { revision: header?.revision ?? 0, logIndex: raftIndex };
}

/** The most frequent first. */
export async function writesBetween(store: StoreClient, after: number, until: number): Promise<readonly Writes[]> {
  const counts = new Map<string, Writes>();
  for (let first = after + 1; first <= until; first += revisionsAtOnce) {
    const length = Math.min(revisionsAtOnce, until + 1 - first);
    const revisions = Array.from({ length }, (_, i) => first + i);
    for (const one of (await store.call(storepb.History.Revisions, { revisions })).revisions) {
      const what = [...new Set(one.events.map(({ kv }) => prefixOf(text(kv?.key ?? new Uint8Array(0)))))].join(" + ");
      const { actor = "", agent = "" } = (one.cause.length === 0 ? {} : JSON.parse(text(one.cause))) as WriteCause;
      const who = actor === "" ? agent : actor.replace(/^system:(node:)?/, "");
      const known = counts.get(`${what} ${who}`);
      counts.set(`${what} ${who}`, { what, who, count: (known?.count ?? 0) + 1 });
    }
  }
  return [...counts.values()].toSorted((a, b) => b.count - a.count);
}

/** Without the name of the object. */
function prefixOf(key: string): string {
  return key.slice(0, key.lastIndexOf("/") + 1);
}
