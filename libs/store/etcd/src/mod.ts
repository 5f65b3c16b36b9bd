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
  Outcome,
  PartialResponse,
  PinnedRevision,
  RangeAnswer,
  StateEntry,
  StateLoader,
  StoreState,
} from "./contract.ts";
export type { DeferredRead } from "./deferred-reads.ts";
export { etcdErrors } from "./errors.ts";
export { inKeyRange, type KeyRange, keyRange } from "./key-range.ts";
export { prepareLeaseGrant, timeToLive } from "./lease-requests.ts";
export { txnOpsMaxDefault } from "./limits.ts";
export { clusterTimeStamp, encodeProposal, stampClusterTime } from "./proposal.ts";
export {
  checkDeleteRange,
  checkLeaseGrant,
  checkPut,
  checkRange,
  checkRangeStream,
  checkTxn,
} from "./request-checks.ts";
export type { DatabaseLoader } from "./database/database-loader.ts";
export { readDatabaseStatus } from "./database/database-status.ts";
export { dataFormat } from "@keelson/mvcc";
export { appliedIndexToConvert, noRoomToConvert, roomToConvert, storedFormat } from "./conversion.ts";
export { DumpFrames } from "./dump-frames.ts";
export { clockWaitMs, type Rebirth, recoveryRevision, restoredPosition } from "./new-history.ts";
export { isSnapshotBlock, snapshotBlockBytes, snapshotDigestBytes } from "./snapshot-file.ts";
export { createStoreState, openStoreState, type StoreStateOptions } from "./store-state.ts";
export { isReadOnlyTxn, isSerializableTxn } from "./txn.ts";
export {
  encodeEvents,
  measureEventsInSteps,
  readWatchCreate,
  selectEvents,
  selectEventsInSteps,
  type WatchSelection,
} from "./watch-events.ts";
export { DuplicateFilter } from "./sessions/duplicate-filter.ts";
export { rebuildResponse } from "./sessions/txn-outcome.ts";
export { type ImportEnd, readDatabaseSettings, StateImport } from "./database/state-import.ts";
export { heldChunks, stateReplaced } from "./held-reads.ts";
export { isCopy } from "./copy/copy-frames.ts";
