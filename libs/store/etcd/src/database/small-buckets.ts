// Encodes and decodes etcd's small buckets: leases, users and roles, alarms, and the compacted revision.
import { compareBytes, emptyBytes, text, utf8 } from "@keelson/base";
import { type BoltFile, type BoltReading, type BoltRow, readBucket } from "@keelson/bolt";
import { encodeU64 } from "@keelson/mvcc";
import { authpb, etcdserverpb, leasepb, storepb } from "@keelson/wire";
import type { AuthView, LeaseInfo } from "../contract.ts";
import { encodeId } from "../lease-store.ts";
import type { StateInstance } from "../state-instance.ts";
import { authKeys, bucketNames, decodeNumber, encodeRowName, metaKeys } from "./names.ts";

export type SmallBuckets = ReadonlyMap<string, readonly BoltRow[]>;

/** Copies the rows of these buckets, by default of all but `key`. */
export function* readSmallBuckets(file: BoltFile, names?: readonly string[]): BoltReading<SmallBuckets> {
  const small = new Map<string, readonly BoltRow[]>();
  for (const bucket of file.buckets) {
    const name = text(bucket.name);
    if (name === bucketNames.key || names?.includes(name) === false) continue;
    const rows: BoltRow[] = [];
    yield* readBucket(file, bucket, (page) => {
      for (const { key, value } of page) rows.push({ key: key.slice(), value: value.slice() });
    });
    small.set(name, rows);
  }
  return small;
}

/**
 * The rows in key order. Members and the cluster version are omitted: a restored cluster has different members, and
 * etcd refuses to start with a version below the stored one.
 */
export function smallBucketsOf(state: StateInstance, storageVersion: string): SmallBuckets {
  const { appliedIndex, appliedTerm, compactedRevision, clusterTimeMs } = state.store.meta();
  const compacted = encodeRowName({ revision: Math.max(compactedRevision, 0), sub: 0, deleted: false });
  const compaction = [metaKeys.finishedCompaction, metaKeys.scheduledCompaction].map((key) => row(key, compacted));
  const { auth } = state;
  const alarms = state.alarms.all.map((alarm) => row(etcdserverpb.AlarmMember.encode(alarm), emptyBytes));
  const authMeta = [
    row(authKeys.enabled, Uint8Array.of(Number(auth.enabled))),
    row(authKeys.revision, encodeU64(auth.revision)),
  ];
  const meta = [
    row(metaKeys.index, encodeU64(appliedIndex)),
    row(metaKeys.term, encodeU64(appliedTerm)),
    row(metaKeys.storageVersion, utf8(storageVersion)),
    ...(compactedRevision > 0 ? compaction : []),
  ];
  return new Map<string, readonly BoltRow[]>([
    [bucketNames.alarm, sorted(alarms)],
    [bucketNames.auth, authMeta],
    [bucketNames.authRoles, auth.roles().map((name) => row(name, encodeRole(auth, name)))],
    [bucketNames.authUsers, auth.users().map((name) => row(name, encodeUser(auth.user(name))))],
    [bucketNames.cluster, []],
    [bucketNames.lease, sorted(state.leases.list().map((lease) => leaseRow(lease, clusterTimeMs)))],
    [bucketNames.members, []],
    [bucketNames.membersRemoved, []],
    [bucketNames.meta, sorted(meta)],
  ]);
}

/** Adds the row that says which store a snapshot is of. */
export function withOrigin(small: SmallBuckets, origin: storepb.SnapshotOrigin): SmallBuckets {
  const meta = [...(small.get(bucketNames.meta) ?? []), row(metaKeys.origin, storepb.SnapshotOrigin.encode(origin))];
  return new Map(small).set(bucketNames.meta, sorted(meta));
}

/** Undefined in a snapshot of etcd, and in an older one of Keelson. */
export function originOf(small: SmallBuckets): storepb.SnapshotOrigin | undefined {
  const value = valueOf(small.get(bucketNames.meta), metaKeys.origin);
  return value === undefined ? undefined : storepb.SnapshotOrigin.decode(value);
}

/** The revisions of a database's last finished and last scheduled compaction; 0 when there was none. */
export function compactionOf(small: SmallBuckets): { readonly finished: number; readonly scheduled: number } {
  const at = (key: string): number => {
    const value = valueOf(small.get(bucketNames.meta), key);
    return value === undefined ? 0 : decodeNumber(value.subarray(0, 8));
  };
  return { finished: at(metaKeys.finishedCompaction), scheduled: at(metaKeys.scheduledCompaction) };
}

/** Empty where etcd is older than 3.6. */
export function storageVersionOf(small: SmallBuckets): string {
  return text(valueOf(small.get(bucketNames.meta), metaKeys.storageVersion) ?? emptyBytes);
}

/** Decodes a lease. Its deadline counts from the start of the new cluster's clock. */
export function decodeLease(value: Uint8Array): LeaseInfo {
  const { ID, TTL, RemainingTTL } = leasepb.Lease.decode(value);
  return { id: ID, grantedTtlSeconds: TTL, deadlineMs: 1000 * (RemainingTTL > 0 ? RemainingTTL : TTL) };
}

export function decodeAuth(buckets: SmallBuckets): storepb.AuthDump {
  const of = (name: string): readonly BoltRow[] => buckets.get(name) ?? [];
  const auth = of(bucketNames.auth);
  const revision = valueOf(auth, authKeys.revision);
  return {
    enabled: valueOf(auth, authKeys.enabled)?.[0] === 1,
    // etcd begins at 1, and writes it with the first change.
    revision: Math.max(revision === undefined ? 0 : decodeNumber(revision), 1),
    users: of(bucketNames.authUsers).map(({ value }) => {
      const { name, password, roles, options } = authpb.User.decode(value);
      return { name: text(name), password, roles, noPassword: options?.noPassword ?? false };
    }),
    roles: of(bucketNames.authRoles).map(({ value }) => {
      const { name, keyPermission } = authpb.Role.decode(value);
      return { name: text(name), permissions: keyPermission };
    }),
  };
}

function encodeUser(user: storepb.AuthUser | undefined): Uint8Array {
  if (user === undefined) return emptyBytes;
  const { name, password, roles, noPassword } = user;
  return authpb.User.encode({ name: utf8(name), password, roles, options: { noPassword } });
}

function encodeRole(auth: AuthView, name: string): Uint8Array {
  return authpb.Role.encode({ name: utf8(name), keyPermission: auth.role(name) ?? [] });
}

function leaseRow({ id, grantedTtlSeconds, deadlineMs }: LeaseInfo, nowMs: number): BoltRow {
  const left = Math.max(Math.ceil((deadlineMs - nowMs) / 1000), 1);
  const lease = { ID: id, TTL: grantedTtlSeconds, RemainingTTL: left < grantedTtlSeconds ? left : 0 };
  return { key: encodeId(id), value: leasepb.Lease.encode(lease) };
}

function row(key: string | Uint8Array, value: Uint8Array): BoltRow {
  return { key: typeof key === "string" ? utf8(key) : key, value };
}

function sorted(rows: readonly BoltRow[]): readonly BoltRow[] {
  return [...rows].sort((a, b) => compareBytes(a.key, b.key));
}

function valueOf(rows: readonly BoltRow[] | undefined, name: string): Uint8Array | undefined {
  return rows?.find(({ key }) => text(key) === name)?.value;
}
