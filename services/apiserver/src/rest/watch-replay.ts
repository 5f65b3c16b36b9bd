// Replays changes older than the cache's history from the store's watch, until the cache can take over. A client has to
// relist only if the store has compacted or erased them.
import { expired, watchExpired } from "@keelson/api";
import { prefixEnd, startsWithBytes } from "@keelson/base";
import type { EtcdClient } from "@keelson/etcd-client";
import { isErasedValue, type mvccpb } from "@keelson/wire";
import { CachedObject } from "../cache/cached-object.ts";
import type { ChangeType, Collection } from "../cache/collection.ts";
import type { Outcome } from "../outcome.ts";
import type { ApiserverWorld } from "../world.ts";

export type WatchReplayParts = {
  readonly draining: () => boolean;
  readonly store: EtcdClient;
  readonly world: Pick<ApiserverWorld, "scope">;
};

export type ReplayRequest = {
  readonly prefix: Uint8Array;
  readonly after: number;
  readonly matches: (object: CachedObject) => boolean;
  /** Called once the store has accepted the revision. */
  readonly begin: () => void;
  readonly emit: (type: ChangeType, object: CachedObject) => boolean;
  readonly drained: () => Promise<void>;
  readonly closed: () => boolean;
};

/** Returns the revision up to which everything was emitted. The cache's history continues from there. */
export async function replayFromStore(
  parts: WatchReplayParts,
  collection: Collection,
  request: ReplayRequest,
): Promise<Outcome<number>> {
  const scope = parts.world.scope.child("watch-replay");
  const marks = await parts.store.progressIsTrue();
  // Without reliable progress notifications, watch all keys to learn how far the stream has got.
  const range = marks
    ? { key: request.prefix, rangeEnd: prefixEnd(request.prefix) }
    : { key: new Uint8Array([0]), rangeEnd: new Uint8Array([0]) };
  let done = request.after;
  let isErased = false;
  // The target is re-read each time, because the history keeps moving.
  const reached = (): boolean => isErased || done >= collection.middle || request.closed() || parts.draining();
  try {
    const end = await parts.store.watch(
      { ...range, startRevision: request.after + 1, prevKv: true, progress: marks },
      {
        events: async (events) => {
          // The stream stops asynchronously. Ignore late events, which the cache will deliver.
          if (reached()) return;
          request.begin();
          for (const event of events) {
            const revision = event.kv?.modRevision ?? 0;
            if (reached() && revision > done) break;
            const isWatched = event.kv !== undefined && startsWithBytes(event.kv.key, request.prefix);
            isErased = isWatched && [event.kv, event.prevKv].some((kv) => kv !== undefined && isErasedValue(kv.value));
            if (isErased) break;
            if (isWatched && !emitEvent(event, request)) await request.drained();
            done = revision;
          }
          if (reached()) void scope.stop();
        },
        progress: (revision) => {
          if (!marks || reached()) return;
          request.begin();
          done = Math.max(done, revision);
          if (reached()) void scope.stop();
        },
      },
      scope,
    );
    if (end.kind === "compacted") return { ok: false, status: watchExpired(request.after, end.revision) };
    if (isErased)
      return { ok: false, status: expired(`too old resource version: ${request.after}: later versions were erased`) };
    return { ok: true, value: done };
  } finally {
    await scope.stop();
  }
}

/** False if the caller should wait for the client. */
function emitEvent(event: mvccpb.Event, request: ReplayRequest): boolean {
  const { kv, prevKv } = event;
  if (kv === undefined) return true;
  const previous =
    prevKv === undefined
      ? undefined
      : new CachedObject(prevKv.key, prevKv.value, prevKv.modRevision, prevKv.createRevision);
  const current =
    event.type === deleteType ? undefined : new CachedObject(kv.key, kv.value, kv.modRevision, kv.createRevision);
  const before = previous !== undefined && request.matches(previous);
  if (current !== undefined && request.matches(current)) return request.emit(before ? "MODIFIED" : "ADDED", current);
  return before ? request.emit("DELETED", previous.at(kv.modRevision)) : true;
}

const deleteType = 1;
