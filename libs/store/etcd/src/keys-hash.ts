// The hash with which a restore checks its result: the sum, over all keys, of the CRC-32C of the key with its revisions,
// version and lease. As a sum it follows a change without a scan, so a snapshot's hash and the store's events give the hash
// that the store had at any later revision.
//
// It leaves the values out, because an erasure overwrites past ones. Within one past of a store, a key's revision
// determines its value; that a backup is of one past is proved by the state hashes.
import { crc32c } from "@keelson/base";
import { valueSpan } from "@keelson/mvcc";
import { mvccpb } from "@keelson/wire";

/** The hash after a key was added. */
export function withKey(hash: number, kv: mvccpb.KeyValue): number {
  return (hash + termOf(kv)) >>> 0;
}

/** The hash after a key was removed. */
export function withoutKey(hash: number, kv: mvccpb.KeyValue): number {
  return (hash - termOf(kv)) >>> 0;
}

/** Like `withKey`, for a key-value as the tables hold it: the same encoding, with the value in its middle. */
export function withStoredKey(hash: number, stored: Uint8Array): number {
  const { tagAt, end } = valueSpan(stored);
  return (hash + crc32c(stored, crc32c(stored, 0, 0, tagAt), end)) >>> 0;
}

function termOf({ key, createRevision, modRevision, version, lease }: mvccpb.KeyValue): number {
  return crc32c(mvccpb.KeyValue.encode({ key, createRevision, modRevision, version, lease }));
}
