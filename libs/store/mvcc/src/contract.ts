// The types that the MVCC store returns. They are plain, immutable data, read by the watch hub, the event log publisher
// and the request handlers. Encoded fields are the wire bytes of etcd messages and can go into responses unchanged.
import type { Revision, Term } from "@keelson/base";
import type { mvccpb } from "@keelson/wire";

/** The keys from `from` on and before `to`. Without `to` the range has no end. */
export interface KeyBounds {
  readonly from: Uint8Array;
  readonly to: Uint8Array | undefined;
}

/** One change of one key. Its position in `RevisionRecord.events` is its sub-revision. */
export interface StoredEvent {
  readonly type: "put" | "delete";
  readonly key: Uint8Array;
  /** The new state. For a delete it has only `key` and `modRevision`, as in etcd. */
  readonly kv: mvccpb.KeyValue;
  /** `kv` as an encoded mvccpb.KeyValue. */
  readonly kvBytes: Uint8Array;
  /** The encoded mvccpb.KeyValue before this change; undefined when the key did not exist. Independent of compaction. */
  readonly prevKvBytes: Uint8Array | undefined;
}

/** One revision: all changes of one transaction, with its metadata. Identical on every member. */
export interface RevisionRecord {
  readonly revision: Revision;
  /** Raft term of the entry that made it. */
  readonly term: Term;
  /** UTF-8 JSON given by the writer; empty when there was none. */
  readonly cause: Uint8Array;
  /** Per resource touched: the last revision before this one that touched it, 0 if none. */
  readonly previous: ReadonlyMap<string, number>;
  /** Hash over everything applied up to this revision. */
  readonly stateHash: number;
  /** At least one. */
  readonly events: readonly StoredEvent[];
}

export interface StorageSizes {
  /** Bytes on disk, and bytes of it that hold data. */
  readonly totalBytes: number;
  readonly usedBytes: number;
  /** Those of `usedBytes` that are kept only as the previous values of the compacted revision. */
  readonly replacedBytes?: number;
  /** Keys and values that are current, plus a fixed overhead per key: the same on every member. */
  readonly liveBytes: number;
  readonly keys: number;
}
