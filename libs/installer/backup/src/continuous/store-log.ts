// The store as a continuous backup sees it, and its implementation over gRPC.
import { AppError, messageOf, must, text } from "@keelson/base";
import { prefixRange } from "@keelson/etcd-client";
import { type RpcChannel, RpcError, rpcStatus } from "@keelson/ports";
import { etcdserverpb, heldRevision, holdsPrefix, storepb } from "@keelson/wire";
import type { Chunks } from "../chunks.ts";
import { progressEveryReads, quickCallMs, slowCallMs, snapshotMsMax } from "./limits.ts";

export type OpenSnapshot = {
  readonly clusterId: bigint;
  readonly revision: number;
  /** An etcd snapshot with its digest. */
  readonly chunks: Chunks;
  readonly close: () => void;
};

/** All methods throw AppError `backup.no-store`. */
export interface StoreLog {
  read(request: Partial<storepb.ReadLogRequest>): Promise<storepb.ReadLogResponse>;
  auth(): Promise<storepb.AuthDump>;
  /** Revisions by name. */
  tags(): Promise<Readonly<Record<string, number>>>;
  snapshot(): Promise<OpenSnapshot>;
}

/**
 * `members` has a channel for each endpoint. It stays with the leader, which is never behind, and otherwise asks them in
 * turn.
 */
export function storeLogOver(members: readonly RpcChannel[]): StoreLog {
  const slow = { timeoutMs: slowCallMs };
  const current = (): RpcChannel => must(members[turn % members.length], "a store has an endpoint");
  let turn = 0;
  let reads = 0;
  let failures = 0;
  return {
    read: async (request) => {
      const channel = current();
      const { progress, linearizable = false } = request;
      if (progress !== undefined && ++reads % progressEveryReads === 0)
        void reportProgress(
          members.filter((other) => other !== channel),
          progress,
        );
      const timeoutMs = linearizable || failures >= members.length ? slowCallMs : quickCallMs;
      try {
        const paged = { ...request, acceptsPages: true };
        const first = await channel.unary(storepb.Backup.ReadLog, paged, { timeoutMs });
        const answer = first.eventsLeft === 0 ? first : await withLaterPages(channel, paged, first);
        failures = 0;
        if (!answer.isLeader) turn++;
        return answer;
      } catch (error) {
        failures++;
        turn++;
        return failed(error);
      }
    },
    auth: () => current().unary(storepb.Backup.ReadAuth, {}, slow).catch(failed),
    tags: async () => {
      const { from, end } = prefixRange(holdsPrefix);
      const { kvs } = await current().unary(etcdserverpb.KV.Range, { key: from, rangeEnd: end }, slow).catch(failed);
      return Object.fromEntries(
        kvs.flatMap(({ key, value }) => {
          const revision = heldRevision(text(value));
          return revision === undefined ? [] : [[text(key).slice(holdsPrefix.length), revision]];
        }),
      );
    },
    snapshot: () => openSnapshot(current()),
  };
}

/** Completes a large revision, of which `first` has the first page. The member serves other requests in between. */
async function withLaterPages(
  channel: RpcChannel,
  { after, bytesMax }: Partial<storepb.ReadLogRequest>,
  first: storepb.ReadLogResponse,
): Promise<storepb.ReadLogResponse> {
  const revision = must(first.revisions[0], "a page belongs to a revision");
  const events = [...revision.events];
  const eventCount = events.length + first.eventsLeft;
  const leases = new Map(first.leases.map((lease) => [lease.id, lease]));
  while (events.length < eventCount) {
    const request = { after, bytesMax, acceptsPages: true, firstEvent: events.length };
    const next = await channel.unary(storepb.Backup.ReadLog, request, { timeoutMs: slowCallMs });
    const page = next.revisions[0]?.events ?? [];
    // A member that has restarted may have another past, and one that has compacted may have lost the revision.
    if (next.runId !== first.runId || page.length === 0) throw new Error(`revision ${revision.revision} is gone`);
    for (const event of page) events.push(event);
    for (const lease of next.leases) leases.set(lease.id, lease);
  }
  return { ...first, eventsLeft: 0, revisions: [{ ...revision, events }], leases: [...leases.values()] };
}

/** For the members' metrics. One that does not answer keeps its old values. */
export async function reportProgress(members: readonly RpcChannel[], progress: storepb.BackupProgress): Promise<void> {
  await Promise.allSettled(
    members.map((member) => member.unary(storepb.Backup.ReadLog, { progress }, { timeoutMs: quickCallMs })),
  );
}

async function openSnapshot(channel: RpcChannel): Promise<OpenSnapshot> {
  const stream = channel.stream(etcdserverpb.Maintenance.Snapshot, { timeoutMs: snapshotMsMax });
  stream.send({});
  stream.end();
  const responses = stream.responses[Symbol.asyncIterator]();
  const first = await responses.next().catch(failed);
  const header = first.done === true ? undefined : first.value.header;
  if (header === undefined) return failed(new Error("its snapshot does not state a revision"));
  async function* chunks(): AsyncGenerator<Uint8Array> {
    for (let next = first; next.done !== true; next = await responses.next().catch(failed)) yield next.value.blob;
  }
  return { clusterId: header.clusterId, revision: header.revision, chunks: chunks(), close: () => stream.cancel() };
}

function failed(cause: unknown): never {
  const isEtcd = cause instanceof RpcError && cause.status === rpcStatus.unimplemented;
  const reason = isEtcd ? "it is etcd, which has no continuous backup" : messageOf(cause);
  throw new AppError("backup.no-store", `cannot read the store: ${reason}`, { cause });
}
