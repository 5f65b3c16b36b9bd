// A delete at etcd's compacted revision. etcd keeps its event, so that a watch can start there, but not the value that it
// deleted. This store records a delete only of a key that exists.
import { emptyBytes } from "@keelson/base";
import { mvccpb } from "@keelson/wire";

/** An encoded key-value with an empty value, to be loaded just before the delete of `revision` is replayed. */
export function standInForCompacted(key: Uint8Array, revision: number): Uint8Array {
  const before = revision - 1;
  const kv = { key, value: emptyBytes, createRevision: before, modRevision: before, version: 1, lease: 0n };
  return mvccpb.KeyValue.encode(kv);
}
