// keelson.store.v1.Backup: the log and the users and roles, for a continuous backup. The backup is a client like any
// other: the member keeps nothing for it, so it cannot delay a write or a compaction.
import type { Init } from "@keelson/base";
import type { AuthView } from "@keelson/etcd";
import { unary, type RpcRegistration } from "@keelson/ports";
import { mvccpb, storepb } from "@keelson/wire";
import { BackupMetrics } from "../member/backup-metrics.ts";
import type { StoreNode } from "../member/store-node.ts";

/** What one call reads, so that it delays other requests by only a few milliseconds. */
const revisionsMax = 4_096;
const bytesMax = 4 * 1024 * 1024;

type LogState = Pick<
  StoreNode["state"],
  "revision" | "compactedRevision" | "readRevision" | "scanRevisions" | "leases"
>;

export function backupService({ state, barrier, group, options }: StoreNode): RpcRegistration[] {
  const metrics = new BackupMetrics(options.telemetry.metrics, options.clock);
  return [
    unary(storepb.Backup.ReadLog, async (request) => {
      if (request.progress !== undefined) metrics.report(request.progress);
      if (request.linearizable) await barrier.wait();
      const { leader, role } = group.status();
      return {
        ...readLog(state, request),
        clusterId: options.raft.clusterId,
        hasLeader: leader !== undefined,
        isLeader: role === "leader",
        auth: { enabled: state.auth.enabled, revision: state.auth.revision },
      };
    }),
    unary(storepb.Backup.ReadAuth, async () => {
      await barrier.wait();
      return dumpAuth(state.auth);
    }),
  ];
}

function readLog(state: LogState, request: storepb.ReadLogRequest): Init<storepb.ReadLogResponse> {
  const { after } = request;
  const status = { currentRevision: state.revision, afterHash: state.readRevision(after)?.stateHash ?? 0 };
  if (after >= state.revision || request.bytesMax <= 0) return status;
  const scanned =
    after < Math.max(state.compactedRevision - 1, 1)
      ? []
      : state.scanRevisions(after + 1, revisionsMax, Math.min(request.bytesMax, bytesMax));
  const records = scanned.filter(({ revision }, i) => revision === after + 1 + i);
  const leaseIds = new Set(records.flatMap(({ events }) => events.map(({ kv }) => kv.lease)));
  return {
    ...status,
    isCompacted: records.length === 0,
    lastHash: records.at(-1)?.stateHash ?? 0,
    revisions: records.map(({ revision, cause, events }) => ({
      revision,
      cause,
      events: events.map(({ type, kvBytes, prevKvBytes }) => ({
        type: mvccpb.EventType[type === "put" ? "PUT" : "DELETE"],
        kv: kvBytes,
        prevKv: prevKvBytes,
      })),
    })),
    leases: [...leaseIds].flatMap((id) => {
      const lease = state.leases.get(id);
      return lease === undefined ? [] : [{ id, ttlSeconds: lease.grantedTtlSeconds }];
    }),
  };
}

function dumpAuth(auth: AuthView): storepb.AuthDump {
  return {
    enabled: auth.enabled,
    revision: auth.revision,
    users: auth.users().flatMap((name) => auth.user(name) ?? []),
    roles: auth.roles().map((name) => ({ name, permissions: auth.role(name) ?? [] })),
  };
}
