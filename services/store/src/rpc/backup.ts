// keelson.store.v1.Backup: the log and the users and roles, for a continuous backup. The backup is a client like any
// other: the member keeps nothing for it, so it cannot delay a write or a compaction. What was compacted is read
// from the member's archive, as far as that has it.
import { AppError, emptyBytes, type Init, toHex, utf8 } from "@keelson/base";
import type { AuthView } from "@keelson/etcd";
import { decodedEventBytes } from "@keelson/mvcc";
import { unary, type RpcRegistration } from "@keelson/ports";
import { storepb } from "@keelson/wire";
import { BackupMetrics } from "../member/backup-metrics.ts";
import { bytesOf, RevisionReader } from "../member/revision-reader.ts";
import type { StoreNode } from "../member/store-node.ts";

/** What one call reads, so that it delays other requests by only a few milliseconds. */
const revisionsMax = 4_096;
const archivedRevisionsMax = 512;
const bytesMax = 4 * 1024 * 1024;
const pageBytesMax = 2 * 1024 * 1024;

/**
 * A very large revision, such as the delete of a whole prefix, is sent without the values that it replaced. A restore does
 * not need those, because it replays the log on a snapshot. Only the restored member's history would have shown them.
 */
const omit = { beyondBytes: 32 * 1024 * 1024, placeholder: utf8("keelson: not in the backup") };

/** A revision or a page of one. The archive keeps no state hashes, so that of an archived revision is 0. */
type RevisionPage = storepb.StoredRevision & { readonly stateHash: number; readonly eventsLeft: number };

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
  const revisions = await readRevisions({ state, archive }, request);
  const leaseIds = new Set(revisions.flatMap(({ events }) => events.map(({ kv }) => kv?.lease ?? 0n)));
  return {
    currentRevision: state.revision,
    isCompacted: revisions.length === 0,
    afterHash: hashAt(after),
    lastHash: revisions.length === 0 ? 0 : hashAt(after + revisions.length),
    revisions,
    eventsLeft: revisions[0]?.eventsLeft ?? 0,
    hashes: revisions.map(({ stateHash }) => stateHash),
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

/**
 * Up to the first revision that is missing, such as a heartbeat that was thinned. Only the first may exceed the
 * response's size or be incomplete, and it is then sent alone.
 */
async function readRevisions(
  { state, archive }: Pick<StoreNode, "state" | "archive">,
  request: storepb.ReadLogRequest,
): Promise<readonly RevisionPage[]> {
  const { after, acceptsPages, firstEvent } = request;
  const reader = new RevisionReader([after], state, archive?.parts.archive);
  const isArchived = after < reader.lastSwept;
  const last = isArchived ? Math.min(after + archivedRevisionsMax, reader.lastSwept) : after + revisionsMax;
  const pageBytes = acceptsPages ? pageBytesMax : Infinity;
  const omission = acceptsPages ? omit : undefined;
  const pages: RevisionPage[] = [];
  try {
    let left = Math.min(request.bytesMax, bytesMax);
    for (let revision = after + 1; revision <= last && left > 0; revision++) {
      const opened = await reader.open({ after: revision - 1, last: revision });
      const isFirst = pages.length === 0;
      const room = isFirst ? Infinity : left;
      // Measuring first saves reading the values of the revision that no longer fits.
      if (opened === undefined || (!isFirst && opened.exceeds(room, omission))) break;
      const first = acceptsPages && isFirst ? Math.max(0, firstEvent) : 0;
      const events = await opened.page({ first, bytesMax: Math.min(room, pageBytes), omit: omission });
      const isPart = events.length < opened.eventCount;
      left -= events.reduce((sum, event) => sum + decodedEventBytes + bytesOf(event), opened.cause.length);
      if (!isFirst && (isPart || left < 0)) break;
      const eventsLeft = Math.max(0, opened.eventCount - first - events.length);
      pages.push({
        revision,
        cause: first === 0 ? opened.cause : emptyBytes,
        stateHash: opened.stateHash,
        events,
        eventsLeft,
      });
      if (isPart) break;
    }
  } catch (error) {
    // The archive reports a damaged segment itself. For the backup it is a gap, which must not hold up later revisions.
    if (!isArchived || !(error instanceof AppError)) throw error;
  } finally {
    await reader.release();
  }
  return pages;
}

function dumpAuth(auth: AuthView): storepb.AuthDump {
  return {
    enabled: auth.enabled,
    revision: auth.revision,
    users: auth.users().flatMap((name) => auth.user(name) ?? []),
    roles: auth.roles().map((name) => ({ name, permissions: auth.role(name) ?? [] })),
  };
}
