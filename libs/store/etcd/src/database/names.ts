// The names in etcd's database: its buckets, the keys of `meta` and `auth`, and the row keys of the `key` bucket.
import { assert } from "@keelson/base";
import { damaged } from "@keelson/bolt";
import { decodeU64, writeNumber } from "@keelson/mvcc";

export const bucketNames = {
  alarm: "alarm",
  auth: "auth",
  authRoles: "authRoles",
  authUsers: "authUsers",
  cluster: "cluster",
  key: "key",
  lease: "lease",
  members: "members",
  membersRemoved: "members_removed",
  meta: "meta",
} as const;

export const metaKeys = {
  index: "consistent_index",
  term: "term",
  finishedCompaction: "finishedCompactRev",
  scheduledCompaction: "scheduledCompactRev",
  storageVersion: "storageVersion",
  /** Keelson's own row, a `storepb.SnapshotOrigin`. */
  origin: "keelson",
} as const;

export const authKeys = { enabled: "authEnabled", revision: "authRevision" } as const;

/** A row key in `key` is the revision, `_` and the sub-revision, followed by `t` for a tombstone. */
export const revisionKeyBytes = 17;
export const deletionKeyBytes = 18;
const separator = 0x5f;
const deletionMark = 0x74;

export interface RowName {
  readonly revision: number;
  readonly sub: number;
  readonly deleted: boolean;
}

export function encodeRowName({ revision, sub, deleted }: RowName): Uint8Array {
  const out = new Uint8Array(deleted ? deletionKeyBytes : revisionKeyBytes);
  assert(Number.isSafeInteger(revision) && revision >= 0, "a revision is a non-negative integer", { revision });
  writeNumber(out, revision, 8);
  out[8] = separator;
  writeNumber(out, sub, revisionKeyBytes);
  if (deleted) out[revisionKeyBytes] = deletionMark;
  return out;
}

export function decodeRowName(key: Uint8Array): RowName {
  const deleted = key.length === deletionKeyBytes && key[revisionKeyBytes] === deletionMark;
  if ((key.length !== revisionKeyBytes && !deleted) || key[8] !== separator) throw damaged("a row has no revision");
  return { revision: numberAt(key, 0), sub: numberAt(key, 9), deleted };
}

/** Decodes a number of etcd's metadata buckets. */
export function decodeNumber(bytes: Uint8Array): number {
  if (bytes.length !== 8) throw damaged("a number is not eight bytes long");
  return numberAt(bytes, 0);
}

function numberAt(bytes: Uint8Array, at: number): number {
  const value = decodeU64(bytes, at);
  if (!Number.isSafeInteger(value)) throw damaged(`${value} is not a valid revision`);
  return value;
}
