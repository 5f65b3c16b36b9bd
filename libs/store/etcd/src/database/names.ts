// The names in etcd's database: its buckets, the keys of `meta` and `auth`, and the row keys of the `key` bucket.
import { assert, text, utf8 } from "@keelson/base";
import { damaged } from "@keelson/bolt";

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
  writeU64(out, 0, revision);
  out[8] = separator;
  writeU64(out, 9, sub);
  if (deleted) out[revisionKeyBytes] = deletionMark;
  return out;
}

export function decodeRowName(key: Uint8Array): RowName {
  const deleted = key.length === deletionKeyBytes && key[revisionKeyBytes] === deletionMark;
  if ((key.length !== revisionKeyBytes && !deleted) || key[8] !== separator) throw damaged("a row has no revision");
  const view = new DataView(key.buffer, key.byteOffset, key.length);
  return { revision: readU64(view, 0), sub: readU64(view, 9), deleted };
}

/** Encodes a number as etcd's metadata buckets do. */
export function encodeNumber(value: number): Uint8Array {
  const out = new Uint8Array(8);
  writeU64(out, 0, value);
  return out;
}

export function decodeNumber(bytes: Uint8Array): number {
  if (bytes.length !== 8) throw damaged("a number is not eight bytes long");
  return readU64(new DataView(bytes.buffer, bytes.byteOffset, bytes.length), 0);
}

/** Names are compared as text: they are ASCII. */
export function nameOf(bytes: Uint8Array): string {
  return text(bytes);
}

export function nameBytes(name: string): Uint8Array {
  return utf8(name);
}

function readU64(view: DataView, at: number): number {
  const value = view.getBigUint64(at);
  if (value > BigInt(Number.MAX_SAFE_INTEGER)) throw damaged(`${value} is not a valid revision`);
  return Number(value);
}

/** It uses no DataView, for which V8 would move a short array off its heap. `out` must be zeros. */
function writeU64(out: Uint8Array, at: number, value: number): void {
  assert(Number.isSafeInteger(value) && value >= 0, "revisions and sub-revisions are non-negative integers", { value });
  for (let i = at + 7, rest = value; rest > 0; i--, rest = Math.floor(rest / 256)) out[i] = rest % 256;
}
