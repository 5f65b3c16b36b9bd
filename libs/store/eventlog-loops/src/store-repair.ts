// The store's own Watch as repair source of a full follower: every key from a revision on, over gRPC. A revision is
// never split across responses, so each response is cut into whole records. Store responses carry no cause and no
// term of the entry.
import { AppError } from "@keelson/base";
import { batchOf, type ChannelRotation, storeError } from "@keelson/etcd-client";
import type { RpcChannel } from "@keelson/ports";
import { etcdserverpb, isErasedValue, mvccpb, type RevisionEvent, type RevisionRecord, storepb } from "@keelson/wire";
import type { RepairSink, RepairSource } from "./contract.ts";

export interface StoreRepairOptions {
  /** Creates a rotation over the members. Watches and status requests each have one, which advances after a failure. */
  readonly rotation: () => ChannelRotation;
}

/** Serves only the whole log: use it with `createFollower`. */
export function createStoreRepairSource({ rotation }: StoreRepairOptions): RepairSource {
  const toWatch = rotation();
  const toAsk = rotation();
  return {
    open: ({ after }, sink) => watchEverything(toWatch(), after, sink),
    status: async () => {
      const request = { key: everyKey, limit: 1, keysOnly: true, countOnly: false };
      const { header } = await toAsk().unary(etcdserverpb.KV.Range, request, { timeoutMs: statusTimeoutMs });
      if (header === undefined) throw new AppError("store.bad-answer", "the store's response has no header");
      return { clusterId: header.clusterId.toString(16).padStart(16, "0"), revision: header.revision };
    },
    lineage: async () => (await toAsk().unary(storepb.History.Status, {}, { timeoutMs: statusTimeoutMs })).lineageId,
  };
}

const statusTimeoutMs = 2_000;
/** As key: the smallest one. As range end: no end. */
const everyKey = new Uint8Array([0]);
const noPrev: ReadonlyMap<string, number> = new Map();

function watchEverything(channel: RpcChannel, after: number, sink: RepairSink): { close(): void } {
  let isOpen = true;
  const stream = channel.stream(etcdserverpb.Watch.Watch);
  stream.send({ createRequest: { key: everyKey, rangeEnd: everyKey, startRevision: after + 1, progressNotify: true } });
  const close = (): void => {
    if (isOpen) stream.cancel();
    isOpen = false;
  };
  const read = async (): Promise<void> => {
    for await (const response of stream.responses) {
      if (!isOpen) return;
      const batch = batchOf(response);
      if (response.events.some(({ kv }) => kv !== undefined && isErasedValue(kv.value))) {
        // What an erasure has left is no object, so the follower needs a snapshot from after it.
        close();
        return sink.compacted();
      }
      if (batch?.events.length === 0) sink.progress(batch.revision);
      for (const record of recordsOf(response.events)) sink.record(record);
    }
    throw new AppError("store.watch-ended", "the store ended the watch");
  };
  read().catch((error: unknown) => {
    if (!isOpen) return;
    close();
    if (storeError(error).code === "store.compacted") sink.compacted();
    else sink.failed(error);
  });
  return { close };
}

function recordsOf(events: readonly mvccpb.Event[]): RevisionRecord[] {
  const records: { readonly revision: number; readonly events: RevisionEvent[] }[] = [];
  for (const { type, kv } of events) {
    if (kv === undefined) continue;
    let record = records.at(-1);
    if (record?.revision !== kv.modRevision) records.push((record = { revision: kv.modRevision, events: [] }));
    const { key, value, createRevision, modRevision, version, lease } = kv;
    const kind = type === mvccpb.EventType.DELETE ? "delete" : "put";
    record.events.push({ type: kind, key, value, createRevision, modRevision, version, lease });
  }
  return records.map((record) => ({ ...record, term: 0, prev: noPrev, cause: undefined }));
}
