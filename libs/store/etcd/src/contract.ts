// The store service's interface to its state machine: one object that applies committed entries and serves reads.
// `applyStep` and the loaders' `finish` are the only writers, and a step is one storage transaction. There is no
// clock, randomness or network here, so the same entries give the same state and responses on every member. mod.ts
// lists the related pure functions (validation, proposals, watch events).
import type { Init, LogIndex, Revision, Term } from "@keelson/base";
import type { FlushTime, RpcStatusCode } from "@keelson/ports";
import type {
  Erasure,
  RangeResult,
  RangeSlice,
  RevisionRecord,
  Steps,
  StepSize,
  StorageSizes,
  StoredRevision,
} from "@keelson/mvcc";
import type { authpb, etcdserverpb, storepb } from "@keelson/wire";
import type { ContentMark } from "./content-hash.ts";
import type { StateCopies } from "./copy/state-copies.ts";
import type { DatabaseLoader } from "./database/database-loader.ts";
import type { MissingReads } from "./deferred-reads.ts";
import type { LogMaintenance } from "./log-maintenance.ts";
import type { Permissions } from "./permissions.ts";
import type { Scrub } from "./scrub.ts";
import type { SessionView } from "./sessions/session-table.ts";
import type { Rebirth } from "./new-history.ts";
import type { StoredValues } from "./stored-values.ts";

/** An etcd error: the gRPC status and the full message text. */
export interface EtcdError {
  readonly code: RpcStatusCode;
  readonly text: string;
}

/** Either a value or the error to send. */
export type Outcome<T> = { readonly ok: true; readonly value: T } | { readonly ok: false; readonly error: EtcdError };

/** A committed Raft entry; `payload` is empty for entries that are not commands. */
export interface StateEntry {
  readonly index: LogIndex;
  readonly term: Term;
  /** An encoded `storepb.Proposal`, stamped by the leader. */
  readonly payload: Uint8Array;
  /**
   * False when no request on this member waits for the entry. Ranges inside its transaction are then skipped, so its
   * response is incomplete and must not be sent. The state is the same either way. Default: true.
   */
  readonly own?: boolean;
}

/** A response that may lack some of its reads. The caller completes it in the same turn, before any sweep. */
export interface PartialResponse<Message> {
  readonly message: Init<Message>;
  readonly missing: MissingReads | undefined;
}

/**
 * The answer to an applied command. Messages lack their header: the caller adds cluster, member and term and takes
 * `revision` of the ApplyResult. Headers nested in a transaction's responses are filled (revision only).
 */
export type ApplyResponse =
  | ({ readonly op: "put" } & PartialResponse<etcdserverpb.PutResponse>)
  | ({ readonly op: "deleteRange" } & PartialResponse<etcdserverpb.DeleteRangeResponse>)
  | ({ readonly op: "txn" } & PartialResponse<etcdserverpb.TxnResponse>)
  | { readonly op: "compaction"; readonly message: Init<etcdserverpb.CompactionResponse> }
  | { readonly op: "leaseGrant"; readonly message: Init<etcdserverpb.LeaseGrantResponse> }
  | { readonly op: "leaseRevoke"; readonly message: Init<etcdserverpb.LeaseRevokeResponse> }
  /** One TTL per id of the request, in its order; 0 where the lease does not exist (any more). */
  | { readonly op: "leaseRenew"; readonly ttls: readonly number[] }
  /** False when the lease is gone or its deadline has moved. */
  | { readonly op: "leaseExpire"; readonly expired: boolean }
  | { readonly op: "alarm"; readonly message: Init<etcdserverpb.AlarmResponse> }
  /** `event` is for the token provider. */
  | { readonly op: "auth"; readonly event: AuthEvent | undefined }
  /** The leader kept a session's transaction out of the log; `reason` is a storepb.WithheldReason. */
  | { readonly op: "withheld"; readonly reason: number }
  /** Time marks and entries that are not commands. */
  | { readonly op: "none" };

/** What one entry did. Entries skipped as already applied have no result. */
export interface ApplyResult {
  readonly index: LogIndex;
  readonly outcome: Outcome<ApplyResponse>;
  /** Store revision after the entry: the header's revision. */
  readonly revision: Revision;
  readonly madeRevision: boolean;
  /** The revision that this entry created, if any. Decoded whole on every access, so a member uses `openRevision`. */
  readonly record: RevisionRecord | undefined;
}

/** A range answer in wire form. */
export type RangeAnswer = RangeResult;

export interface RangeReadOptions {
  /** Leaves `count` at 0 (chunks of a stream that does not need it). */
  readonly skipCount?: boolean;
  /** Stops with `more` once the encoded answer would pass this size (never before the first key). */
  readonly maxBytes?: number;
  /** `kvs` may hold references to large values, which `writeWhole` then reads straight into a response. */
  readonly references?: boolean;
}

/** A revision that stays readable even if it is compacted meanwhile, for incremental readers. */
export interface PinnedRevision {
  readonly revision: number;
  /** Serves a validated request at this revision. Fails as compacted once a snapshot has replaced the state. */
  range(request: etcdserverpb.RangeRequest, options?: RangeReadOptions): Outcome<RangeAnswer>;
  /** `range` in one slice for each step. An error ends them. */
  slices(request: etcdserverpb.RangeRequest, options?: RangeReadOptions): Iterable<Outcome<RangeSlice>>;
  /** True once a snapshot has replaced the state. Nothing of it can be read any more. */
  readonly isReplaced: boolean;
  /** Releases the revision. Until then its rows are not swept. */
  release(): void;
}

export interface LeaseInfo {
  readonly id: bigint;
  readonly grantedTtlSeconds: number;
  /** In cluster time. */
  readonly deadlineMs: number;
}

/** A part of a lease's keys. By default, all of them. */
export interface LeaseKeysPage {
  readonly after?: Uint8Array | undefined;
  readonly limit?: number;
}

/** Leases as replicated state. */
export interface LeaseView {
  readonly count: number;
  get(id: bigint): LeaseInfo | undefined;
  /** By deadline, earliest first. */
  list(): readonly LeaseInfo[];
  /** Attached keys in key order. While `isApplying`, they show a part of that entry's changes. */
  keys(id: bigint, page?: LeaseKeysPage): readonly Uint8Array[];
  /** Leases whose deadline is at or before `clusterTimeMs`, earliest first: what the leader proposes to expire. */
  due(clusterTimeMs: number, limit: number): readonly LeaseInfo[];
  /** Earliest deadline of all leases. */
  readonly nextDeadlineMs: number | undefined;
}

/** The user on whose behalf a request runs. Without authentication `user` is empty and `revision` is 0. */
export interface Actor {
  readonly user: string;
  /** The auth revision at which the user was authenticated. */
  readonly revision: number;
}

/** What an applied auth change means for tokens. */
export type AuthEvent =
  | { readonly kind: "token"; readonly token: string; readonly user: string }
  | { readonly kind: "forget-user"; readonly user: string }
  | { readonly kind: "forget-all" };

/** Users and roles as replicated state; names in byte order. */
export interface AuthView {
  readonly enabled: boolean;
  readonly revision: number;
  user(name: string): storepb.AuthUser | undefined;
  users(): readonly string[];
  role(name: string): readonly authpb.Permission[] | undefined;
  roles(): readonly string[];
  /** Everything the user's roles allow, merged. */
  permissions(user: string): Permissions;
}

/** A consistent snapshot of the state at one index. Chunks may be pulled while later entries are applied. */
export interface StateDump {
  readonly index: LogIndex;
  readonly term: Term;
  readonly revision: Revision;
  /** Must be consumed to the end or ended with `return()`: until then revisions it needs are not swept. */
  readonly chunks: Iterable<Uint8Array>;
}

/** The state as an etcd database: a bbolt file, without a digest. */
export interface StateDatabase {
  readonly revision: Revision;
  /** The file size, known from the first non-empty chunk on. */
  readonly bytes: number | undefined;
  /** Consume or end them like a dump's. An empty chunk only lets the caller yield to the event loop. */
  readonly chunks: Iterable<Uint8Array>;
}

export interface LoadOptions {
  /** Restores the dump as the start of a new cluster: see `beginHistory`. */
  readonly rebirth?: Rebirth;
}

/** Fills a new state beside the current one; only `finish` makes it the current one, atomically. */
export interface StateLoader {
  /** The disk space that the whole state needs, once the chunks have told it. */
  readonly neededBytes?: number | undefined;
  /** Throws AppError `state.bad-dump` for an invalid chunk, or `disk.full`. The current state is unaffected. */
  push(chunk: Uint8Array): void;
  /** The work between the last chunk and `finish`, in steps. It throws as `finish` does. */
  prepare?(): Iterable<void>;
  /** Throws AppError `state.bad-dump` when the dump is incomplete or corrupt. The current state is unaffected. */
  finish(): void;
  /** Drops what was loaded so far. */
  abort(): void;
}

export interface HashKv {
  readonly hash: number;
  readonly compactRevision: Revision | -1;
  readonly hashRevision: Revision;
}

/** The state machine behind one member. All calls are synchronous; reads see the last finished entry. */
export interface StoreState {
  readonly appliedIndex: LogIndex;
  readonly appliedTerm: Term;
  readonly revision: Revision;
  /** -1 in a store that was never compacted. */
  readonly compactedRevision: number;
  /** The oldest revision whose state and later changes have not been swept. It may be compacted. */
  readonly retainedRevision: number;
  /** Greatest cluster time of any entry applied. */
  readonly clusterTimeMs: number;
  /** Rolling hash over everything applied; comparable between members at equal `revision` by `RevisionRecord.stateHash`. */
  readonly stateHash: number;
  /** The contents at the last entry that asked for a comparison, since this state was opened or replaced. */
  readonly contentMark: ContentMark | undefined;
  /** Last revision per resource; see `resourceOfKey`. */
  readonly heads: ReadonlyMap<string, number>;
  readonly leases: LeaseView;
  readonly alarms: readonly etcdserverpb.AlarmMember[];
  readonly auth: AuthView;
  readonly sessions: SessionView;
  /** The version that the cluster prepares to be downgraded to. */
  readonly downgradeTarget: string | undefined;
  /** Which store this is, and which it was restored from. Its ID is empty until a proposal sets one. */
  readonly lineage: storepb.Lineage;

  /** How much work one step does, here and in the readers that a member builds on this state. */
  readonly stepSize: StepSize;

  /**
   * Applies committed entries in one storage transaction, and returns the results of those that it finished. It stops
   * early in an entry that has more work than a step: call it again with the remaining entries. Entries at or below
   * `appliedIndex` are skipped; the rest must follow without a gap. Never throws for what an entry contains.
   *
   * `roomBytes` is the memory that is left for responses: see deferred-reads.ts. Without it, they hold all their reads.
   */
  applyStep(entries: readonly StateEntry[], roomBytes?: number): ApplyResult[];
  /** True once a write has thrown. Memory is ahead of the tables, so the state must be opened again. */
  readonly isBroken: boolean;
  /** True while the entry after `appliedIndex` has begun and not finished. */
  readonly isApplying: boolean;
  /** Applies all of the entries without a pause, for tools that serve nobody meanwhile. */
  applyBatch(entries: readonly StateEntry[]): ApplyResult[];
  /**
   * Returns the results that lease renewals among these committed entries will have, as far as they are certain. The
   * entries begin right after `appliedIndex`, or continue those of the last call. They must still be applied.
   */
  foresee(entries: readonly StateEntry[]): ApplyResult[];

  /** Answers a checked Range request from local state without a pause, so the caller must know it to be small. */
  range(request: etcdserverpb.RangeRequest, options?: RangeReadOptions): Outcome<RangeAnswer>;
  /** The first step of a checked Range request. If it is not the last, the caller starts over at a pinned revision. */
  firstSlice(request: etcdserverpb.RangeRequest, options?: RangeReadOptions): Outcome<RangeSlice>;
  /** Keeps a revision readable (0: the current one) until it is released. */
  pin(revision: number): Outcome<PinnedRevision>;
  /** Like `pin`, for a revision from `retainedRevision` on, and at least 1. */
  pinRetained(revision: number): PinnedRevision;
  /** Stops the sweep at this revision, until the next call or restart. Infinity lifts the limit. */
  retainFrom(revision: number): void;
  /** Answers a transaction without writes (see `isReadOnlyTxn`) from local state. */
  readTxn(request: etcdserverpb.TxnRequest): Outcome<Init<etcdserverpb.TxnResponse>>;
  /** `readTxn` in steps, at the revision of the first one. Run them to the end, or end them with `return`. */
  readTxnSteps(
    request: etcdserverpb.TxnRequest,
    roomBytes?: number,
  ): Steps<Outcome<PartialResponse<etcdserverpb.TxnResponse>>>;

  /** Undefined above the current revision, at revision 1 (empty) and where it has been compacted away. */
  readRevision(revision: number): RevisionRecord | undefined;
  /** A revision from `retainedRevision` on, to be read in parts. Undefined if there is none. */
  openRevision(revision: number): StoredRevision | undefined;
  /** Like `openRevision`, for the first revision that exists from `from` on. */
  openRevisionFrom(from: number): StoredRevision | undefined;
  /**
   * Revisions >= `from` in order, at most `limit` and (where there is more than one) `bytesMax`. `from` must not be below
   * `retainedRevision`. The first is decoded whatever its size, so a member asks `openRevisionFrom` whether it is large.
   */
  scanRevisions(from: number, limit: number, bytesMax?: number): RevisionRecord[];

  /** Removes up to `maxRows` compacted rows; false when none is left. Call it between batches while it returns true. */
  sweep(maxRows: number): boolean;

  /** Overwrites a key's past values in steps. Batches may be applied between steps; loading a snapshot ends them. */
  erase(erasure: Erasure): Iterable<void>;

  readonly logMaintenance: LogMaintenance;
  readonly scrub: Scrub;
  readonly values: StoredValues;
  /** True while compacted rows, or those of a large delete, wait for `sweep`. */
  readonly sweepPending: boolean;

  readonly copies: StateCopies;
  dump(): StateDump;
  beginLoad(options?: LoadOptions): StateLoader;
  /** `storageVersion` is the etcd storage version that the file declares. */
  database(storageVersion: string): StateDatabase;
  beginDatabaseLoad(options: Required<LoadOptions>): DatabaseLoader;
  /** Hash of the data up to a revision (0: current), in steps so that a large store does not block: run `next` until done. */
  hashKv(revision: number): Outcome<Iterator<void, Outcome<HashKv>>>;
  sizes(): StorageSizes;
  /** `sizes().liveBytes` without querying the storage. Cheap enough for every request. */
  readonly liveBytes: number;
  /** Resolves when everything applied so far is durable. With `soon` it waits for the next periodic commit. */
  flush(when?: FlushTime): Promise<void>;
}
