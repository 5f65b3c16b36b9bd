// keelson.store.v1.Backup: the log and the users and roles, for a continuous backup. The backup is a client like any
// other: the member keeps nothing for it, so it cannot delay a write or a compaction. What was compacted is read
// from the member's archive, as far as that has it.
import { AppError, type Init, toHex } from "@keelson/base";
import type { AuthView } from "@keelson/etcd";
import { unary, type RpcRegistration } from "@keelson/ports";
import { storepb } from "@keelson/wire";
import { BackupMetrics } from "../member/backup-metrics.ts";
import { eventsOf } from "../member/revision-events.ts";
import type { StoreNode } from "../member/store-node.ts";
import { pageBytesMax, readArchivedPage, readPage, type RevisionPage } from "./large-revision.ts";

/** What one call reads, so that it delays other requests by only a few milliseconds. */
const revisionsMax = 4_096;
const archivedRevisionsMax = 512;
const bytesMax = 4 * 1024 * 1024;

/** The archive keeps no state hashes. */
type HashedRevision = storepb.StoredRevision & Partial<Pick<RevisionPage, "stateHash" | "eventsLeft">>;

export function backupService(node: StoreNode): RpcRegistration[] {
  const { state, barrier, group, options } = node;
  const metrics = new BackupMetrics(options.telemetry.metrics, options.clock);
  const runId = toHex(options.entropy.bytes(8));
  return [
    unary(storepb.Backup.ReadLog, async (request) => {
      if (request.progress !== undefined) metrics.report(request.progress);
      if (request.linearizable) await barrier.wait();
      const { leader, role } = group.status();
      return {
        ...(await readLog(node, request)),
        clusterId: options.raft.clusterId,
        hasLeader: leader !== undefined,
        isLeader: role === "leader",
        auth: { enabled: state.auth.enabled, revision: state.auth.revision },
        lineage: state.lineage.id === "" ? undefined : state.lineage,
        runId,
      };
    }),
    unary(storepb.Backup.ReadAuth, async () => {
      await barrier.wait();
      return dumpAuth(state.auth);
    }),
  ];
}

async function readLog(
  { state, archive }: StoreNode,
  request: storepb.ReadLogRequest,
): Promise<Init<storepb.ReadLogResponse>> {
  const { after } = request;
  const hashAt = (revision: number): number => retainedHash(state, revision);
  if (after >= state.revision || request.bytesMax <= 0)
    return { currentRevision: state.revision, afterHash: hashAt(after) };
  const bytes = Math.min(request.bytesMax, bytesMax);
  const isInDatabase = after >= Math.max(state.retainedRevision, 1);
  const page = isInDatabase && request.acceptsPages ? pageAfter(state, request) : undefined;
  let revisions: readonly HashedRevision[];
  if (page !== undefined) revisions = [page];
  else if (isInDatabase) revisions = fromDatabase(state, after, bytes);
  else revisions = await fromArchive(archive, request, bytes);
  const leaseIds = new Set(revisions.flatMap(({ events }) => events.map(({ kv }) => kv?.lease ?? 0n)));
  return {
    currentRevision: state.revision,
    isCompacted: revisions.length === 0,
    afterHash: hashAt(after),
    lastHash: revisions.length === 0 ? 0 : hashAt(after + revisions.length),
    revisions,
    eventsLeft: revisions[0]?.eventsLeft ?? 0,
    hashes: revisions.map(({ stateHash }) => stateHash ?? 0),
    leases: [...leaseIds].flatMap((id) => {
      const lease = state.leases.get(id);
      return lease === undefined ? [] : [{ id, ttlSeconds: lease.grantedTtlSeconds }];
    }),
  };
}

/** The state hash at a revision that is still in the database, compacted or not; otherwise 0. */
function retainedHash(state: StoreNode["state"], revision: number): number {
  return state.openRevision(revision)?.stateHash ?? 0;
}

/** Undefined if the next revision is small enough to be sent whole, with those that follow it. */
function pageAfter(state: StoreNode["state"], { after, firstEvent }: storepb.ReadLogRequest): RevisionPage | undefined {
  const next = state.openRevision(after + 1);
  return next?.exceeds(pageBytesMax) === true ? readPage(next, after + 1, Math.max(0, firstEvent)) : undefined;
}

function fromDatabase(state: StoreNode["state"], after: number, bytes: number): HashedRevision[] {
  return state
    .scanRevisions(after + 1, revisionsMax, bytes)
    .filter(({ revision }, i) => revision === after + 1 + i)
    .map((record) => ({
      revision: record.revision,
      cause: record.cause,
      stateHash: record.stateHash,
      events: eventsOf(record),
    }));
}

/** Up to the first revision that the archive lacks, such as a heartbeat that was thinned. A page of a large one is alone. */
async function fromArchive(
  archive: StoreNode["archive"],
  { after, acceptsPages, firstEvent }: storepb.ReadLogRequest,
  bytes: number,
): Promise<HashedRevision[]> {
  const revisions: HashedRevision[] = [];
  try {
    await archive?.parts.archive.read(async (reader) => {
      for (let left = bytes; left > 0 && revisions.length < archivedRevisionsMax;) {
        const last = after + revisions.length + 1;
        const first = revisions.length === 0 ? Math.max(0, firstEvent) : 0;
        const opened = acceptsPages ? await reader.open({ after: last - 1, last }) : undefined;
        const page = opened && (await readArchivedPage(opened, first));
        const isPart = page !== undefined && (first > 0 || page.eventsLeft > 0);
        const archived = acceptsPages ? page : await reader.revision(last);
        if (archived === undefined || (isPart && revisions.length > 0)) return;
        revisions.push(archived);
        if (isPart) return;
        for (const { kv, prevKv } of archived.events) left -= 1 + (kv?.value.length ?? 0) + (prevKv?.value.length ?? 0);
      }
    });
  } catch (error) {
    // The archive reports a damaged segment itself. For the backup it is a gap, which must not hold up later revisions.
    if (!(error instanceof AppError)) throw error;
  }
  return revisions;
}

function dumpAuth(auth: AuthView): storepb.AuthDump {
  return {
    enabled: auth.enabled,
    revision: auth.revision,
    users: auth.users().flatMap((name) => auth.user(name) ?? []),
    roles: auth.roles().map((name) => ({ name, permissions: auth.role(name) ?? [] })),
  };
}
