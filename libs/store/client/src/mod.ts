// `keelson/client`: the client library of the store.
export { etcdserverpb as api } from "@keelson/wire";
export type { Change, RevisionChanges, RevisionWatch, Watch, WatchOptions } from "./changes.ts";
export type { CallOptions, StoreOptions } from "./connection.ts";
export type { Leader, Leadership } from "./election.ts";
export type { Data, Encoding, Entry, ReadOptions } from "./entries.ts";
export type { GetOptions, Guard, ListOptions, PutOptions, Range, WriteOptions } from "./key-values.ts";
export type { Lease, LeaseOptions } from "./lease.ts";
export type { Lock, LockOptions } from "./lock.ts";
export { connect, type StoreClient } from "./store-client.ts";
export type {
  Comparison,
  Operation,
  OperationResult,
  Transaction,
  TransactionOptions,
  TransactionResult,
} from "./transaction.ts";
