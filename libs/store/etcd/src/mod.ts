// The etcd v3 API's semantics as a state machine.
export { ClusterTime } from "./cluster-time.ts";
export {
  type AuthContext,
  mayAdminister,
  mayAskAnything,
  mayDelete,
  mayPut,
  mayRead,
  mayReadLease,
  mayTransact,
  mayUseLease,
} from "./authorize.ts";
export { rootName } from "./auth-store.ts";
export type {
  Actor,
  ApplyResponse,
  ApplyResult,
  AuthEvent,
  AuthView,
  EtcdError,
  HashKv,
  LeaseInfo,
  LeaseView,
  LoadOptions,
  Outcome,
  PinnedRevision,
  RangeAnswer,
  RangeReadOptions,
  StateDatabase,
  StateDump,
  StateEntry,
  StateLoader,
  StoreState,
} from "./contract.ts";
export { etcdErrors } from "./errors.ts";
export { inKeyRange, type KeyRange, keyRange } from "./key-range.ts";
export { prepareLeaseGrant, timeToLive } from "./lease-requests.ts";
export { leaseTtlSecondsMax, txnOpsMaxDefault } from "./limits.ts";
export { clusterTimeStamp, encodeProposal, stampClusterTime } from "./proposal.ts";
export {
  checkDeleteRange,
  type Checked,
  checkLeaseGrant,
  checkPut,
  checkRange,
  checkRangeStream,
  checkTxn,
} from "./request-checks.ts";
export type { DatabaseLoader } from "./database/database-loader.ts";
export { type DatabaseStatus, readDatabaseStatus } from "./database/database-status.ts";
export { dataFormat } from "@keelson/mvcc/internal";
export { noRoomToConvert, roomToConvert, storedFormat } from "./conversion.ts";
export { badDump, DumpFrames } from "./dump-frames.ts";
export { restoredPosition } from "./new-history.ts";
export { isSnapshotBlock, snapshotBlockBytes, snapshotDigestBytes } from "./snapshot-file.ts";
export { createStoreState, openStoreState, type StoreStateOptions } from "./store-state.ts";
export { isReadOnlyTxn, isSerializableTxn } from "./txn.ts";
export {
  encodeEvents,
  readWatchCreate,
  selectEvents,
  selectEventsInSteps,
  type WatchCreation,
  type WatchSelection,
} from "./watch-events.ts";
export * from "./deprecated.ts";
