// The large operations, in the order in which they run. Later ones read what earlier ones left in the history.
import { setTimeout as sleep } from "node:timers/promises";
import { must, utf8 } from "@keelson/base";
import { etcdserverpb, storepb } from "@keelson/wire";
import type { BenchCluster } from "../store/cluster.ts";
import type { KeySet } from "../store/fill.ts";
import { callOnce, callUnary, framed, openSession } from "../store/grpc-call.ts";
import { drain, withPrefix } from "./calls.ts";
import { dataPrefix, type LoadedData } from "./data.ts";
import type { Observer } from "./observer.ts";
import { watchToMarker } from "./watcher.ts";

type Context = { readonly cluster: BenchCluster; readonly loaded: LoadedData; readonly observer: Observer };

export type Operation = {
  /** For --only. */
  readonly name: string;
  readonly what: string;
  readonly isOneRevision?: boolean;
  readonly isOursOnly?: boolean;
  readonly needsPeers?: boolean;
  readonly run: (context: Context) => Promise<void>;
};

const { KV, Lease, Maintenance, SortOrder, SortTarget } = etcdserverpb;
const { History } = storepb;
const quietMs = 5_000;
const callMs = 600_000;

/** The revisions that removed a set of keys, for the history queries. */
const removals = new WeakMap<LoadedData, number[]>();

export const operations: readonly Operation[] = [
  { name: "nothing", what: "nothing", run: () => sleep(quietMs) },
  onLeader("sort-first", "the ten newest of all keys", (port) =>
    drain(port, KV.Range, {
      ...withPrefix(dataPrefix),
      sortTarget: SortTarget.MOD,
      sortOrder: SortOrder.DESCEND,
      limit: 10,
    }),
  ),
  onLeader("sort-all", "many keys, sorted by value", (port, { loaded }) =>
    drain(port, KV.Range, {
      ...withPrefix(loaded.sets.manyKeys.prefix),
      sortTarget: SortTarget.VALUE,
      sortOrder: SortOrder.ASCEND,
    }),
  ),
  onLeader("range", "a tenth of the data in one response", (port, { loaded }) =>
    drain(port, KV.Range, withPrefix(loaded.sets.manyBytes.prefix)),
  ),
  {
    ...onLeader("range-stream", "all data as a stream", (port) => drain(port, KV.RangeStream, withPrefix(dataPrefix))),
    isOursOnly: true,
  },
  onLeader("hash", "a hash of everything", (port) => drain(port, Maintenance.HashKV, {})),
  removal("delete-keys", "a delete of many keys, with a watcher", ({ sets }) => sets.manyKeys),
  removal("revoke-keys", "a revoked lease of many keys, with a watcher", ({ sets }) => sets.manyLeased),
  removal("delete-bytes", "a delete of a tenth of the data, with a watcher", ({ sets }) => sets.manyBytes),
  removal("revoke-bytes", "a revoked lease of a tenth of the data, with a watcher", ({ sets }) => sets.bytesLeased),
  onLeader("past-range", "deleted keys at an earlier revision", (port, { loaded }) =>
    drain(port, KV.Range, { ...withPrefix(loaded.sets.manyKeys.prefix), revision: loaded.revision }),
  ),
  onLeader("watch", "a watch of everything from the oldest revision", async (port) => {
    const watcher = await watchToMarker(port, { prefix: dataPrefix, startRevision: 1 });
    await watcher.finish();
  }),
  onLeader("snapshot", "a snapshot", (port) => drain(port, Maintenance.Snapshot, {})),
  { ...onLeader("history", "history queries", queryHistory), isOursOnly: true },
  { name: "replace", what: "a member's replacement", needsPeers: true, run: replaceFollower },
  onLeader("compact", "a physical compaction of everything", (port, { observer }) =>
    drain(port, KV.Compact, { revision: observer.revision, physical: true }),
  ),
  { ...onLeader("archived", "history queries after the compaction", queryHistory), isOursOnly: true },
  onLeader("defragment", "a defragmentation", (port) => drain(port, Maintenance.Defragment, {})),
];

function onLeader(name: string, what: string, run: (port: number, context: Context) => Promise<void>): Operation {
  return { name, what, run: async (context) => run((await context.cluster.leader()).clientPort, context) };
}

/** The watcher asks for previous values and accepts no fragments, as Kubernetes' API server does. */
function removal(name: string, what: string, setOf: (data: LoadedData) => KeySet): Operation {
  const run = async (port: number, { loaded }: Context): Promise<void> => {
    const { prefix, lease } = setOf(loaded);
    const watcher = await watchToMarker(port, { prefix, startRevision: 0 });
    const session = openSession(port);
    try {
      const method = lease === 0n ? KV.DeleteRange : Lease.LeaseRevoke;
      const request =
        lease === 0n
          ? KV.DeleteRange.encodeRequest(withPrefix(prefix))
          : Lease.LeaseRevoke.encodeRequest({ ID: lease });
      const { header } = method.decodeResponse(await callUnary(session, method.path, framed(request), callMs));
      removals.set(loaded, [...(removals.get(loaded) ?? []), header?.revision ?? 0]);
    } finally {
      session.destroy();
      await watcher.finish();
    }
  };
  return { ...onLeader(name, what, run), isOneRevision: true };
}

async function queryHistory(port: number, { loaded }: Context): Promise<void> {
  await drain(port, History.Range, { ...withPrefix(dataPrefix), revision: loaded.revision });
  for (const revision of removals.get(loaded) ?? []) {
    await drain(port, History.Scan, { after: revision - 1, archived: true });
    await drain(port, History.Revisions, { revisions: [revision], archived: true });
  }
}

async function replaceFollower({ cluster, observer }: Context): Promise<void> {
  const leader = await cluster.leader();
  const follower = must(
    cluster.members.find(({ name }) => name !== leader.name),
    "there are three members",
  );
  observer.absent = follower.name;
  await observer.settled();
  await cluster.replace(follower.name);
  await callOnce(follower.clientPort, KV.Put, { key: utf8("/bench/replaced") });
  observer.absent = undefined;
}
