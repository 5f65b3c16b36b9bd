// The store's client for components and commands: reads at a revision, writes conditional on the revision they replace, and
// resumable watches. A write returns its true outcome or throws `store.uncertain`; see transactions.ts.
import { AppError, emptyBytes, must, prefixEnd, utf8 } from "@keelson/base";
import type { RpcChannel, Scope, Telemetry } from "@keelson/ports";
import { etcdserverpb } from "@keelson/wire";
import { autoSync } from "./auto-sync.ts";
import { type Attempt, type ChannelRotation, Endpoints, type EndpointsOptions } from "./endpoints.ts";
import { createStoreHistory, type StoreHistory } from "./store-history.ts";
import { type MemberRepair, memberRepairs } from "./member-repairs.ts";
import { type MemberStatus, memberStatuses } from "./member-status.ts";
import {
  deliverWatch,
  runWatch,
  type StoreWatchEnd,
  type StoreWatchHandler,
  type StoreWatchOptions,
  type WatchBatches,
} from "./watch.ts";
import { createTransact, type Transact } from "./transactions.ts";
import { type ConditionalWrites, conditionalWrites } from "./writes.ts";

export type StoreEntry = {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  readonly modRevision: number;
  readonly createRevision: number;
  readonly version: number;
};

export type StoreRange = {
  readonly entries: readonly StoreEntry[];
  /** Number of keys in the whole range, regardless of the limit. */
  readonly count: number;
  /** The archive does not count a range: `count` then only says whether more keys follow. */
  readonly isUncounted?: boolean;
  /** The store's revision at the time of the response. */
  readonly revision: number;
};

export type StoreRangeOptions = {
  readonly limit?: number;
  /** 0 or absent: now. */
  readonly revision?: number;
  readonly countOnly?: boolean;
  readonly keysOnly?: boolean;
  /** A read of the history may end before `limit`, after about a megabyte. `count` then says that more keys follow. */
  readonly mayEndEarly?: boolean;
  /** Answered by any member without a quorum; may be stale. */
  readonly serializable?: boolean;
};

export interface EtcdClient extends ConditionalWrites {
  get(
    key: string,
    options?: StoreRangeOptions,
  ): Promise<{ readonly entry: StoreEntry | undefined; readonly revision: number }>;
  /** `from` <= key < `end`. */
  range(from: Uint8Array, end: Uint8Array, options?: StoreRangeOptions): Promise<StoreRange>;
  /** The store's revision, confirmed by a quorum. */
  revision(): Promise<number>;
  /** Compacts the history before `revision`. Succeeds if it is already compacted. */
  compact(revision: number): Promise<void>;
  /** Grants a lease. Its keys are deleted when it expires. */
  grantLease(ttlSeconds: number): Promise<bigint>;
  /** Resets the lease's TTL without creating a revision; false if it has expired. */
  renewLease(id: bigint): Promise<boolean>;
  watch(options: StoreWatchOptions, handler: StoreWatchHandler, scope: Scope): Promise<StoreWatchEnd>;
  /**
   * Whether requested progress notifications are reliable. etcd before 3.4.31 and 3.5.13 can send them ahead of pending
   * events.
   */
  progressIsTrue(): Promise<boolean>;
  /** Undefined for a store that records no causes. */
  readonly history?: StoreHistory;
  /** The store's members and their state. Undefined for a store without members. */
  readonly members?: () => Promise<readonly MemberStatus[]>;
  /** The recent repairs of the members' files. Undefined for a store without members. */
  readonly repairs?: () => Promise<readonly MemberRepair[]>;
  /** For externally managed streams: a channel to the next member on each call. */
  rotation(): ChannelRotation;
  close(): void;
}

/** A client connected to a real store, as opposed to an in-memory implementation. */
export interface ConnectedEtcdClient extends EtcdClient {
  /** Applies a transaction at most once. Throws `store.uncertain` if its outcome is unknown. */
  readonly transact: Transact;
  /** Like `watch`, for a loop. It ends when the scope stops, or else because the next revision was compacted. */
  watchBatches(options: StoreWatchOptions & Pick<StoreWatchHandler, "reopening">, scope: Scope): WatchBatches;
  /** Sends any other request, with failover. */
  readonly unary: Endpoints["unary"];
  /** The same, for a caller that makes each attempt itself. */
  call<T>(attempt: (channel: RpcChannel, state: Attempt) => Promise<T>): Promise<T>;
  /** Also uses the client URLs of the store's voting members, listed every `intervalMs` until the scope stops. */
  autoSync(intervalMs: number, scope: Scope): Promise<void>;
}

export type EtcdClientOptions = EndpointsOptions & { readonly telemetry: Pick<Telemetry, "logger"> };

const { KV, Lease, Maintenance } = etcdserverpb;
const healthKey = utf8("/registry/health");

export function createEtcdClient(options: EtcdClientOptions): ConnectedEtcdClient {
  const endpoints = new Endpoints(options);
  let progress: Promise<boolean> | undefined;
  const range: EtcdClient["range"] = async (key, rangeEnd, how = {}) => {
    const { limit = 0, revision = 0, countOnly = false, keysOnly = false, serializable = false } = how;
    const request = { key, rangeEnd, limit, revision, countOnly, keysOnly, serializable };
    const { kvs, count, header } = await endpoints.unary(KV.Range, request, "read");
    return { entries: kvs, count, revision: must(header, "a response has a header").revision };
  };
  const watchBatches: ConnectedEtcdClient["watchBatches"] = (how, scope) =>
    runWatch(endpoints, how, { scope, logger: options.telemetry.logger });
  const get: EtcdClient["get"] = async (key, how = {}) => {
    const answer = await range(utf8(key), emptyBytes, { ...how, limit: 1 });
    return { entry: answer.entries[0], revision: answer.revision };
  };
  const transact = createTransact(endpoints, options.clock);
  const writes = conditionalWrites(transact, get);
  return {
    ...writes,
    transact,
    get,
    history: createStoreHistory(
      endpoints,
      async (key, value, cause) => (await writes.create(key, value, { cause })).ok,
    ),
    unary: (method, request, kind) => endpoints.unary(method, request, kind),
    call: (attempt) => endpoints.call(attempt),
    autoSync: (intervalMs, scope) => autoSync(endpoints, { intervalMs, logger: options.telemetry.logger }, scope),
    range,
    revision: async () => (await range(healthKey, emptyBytes, { keysOnly: true, limit: 1 })).revision,
    compact: async (revision) => {
      try {
        await endpoints.unary(KV.Compact, { revision });
      } catch (error) {
        if (!(error instanceof AppError) || error.code !== "store.compacted") throw error;
      }
    },
    // A lease that is granted twice has no keys, and expires.
    grantLease: async (TTL) => (await endpoints.unary(Lease.LeaseGrant, { TTL }, "write")).ID,
    renewLease: async (ID) => (await endpoints.unary(Lease.LeaseKeepAlive, { ID })).TTL > 0,
    watchBatches,
    watch: (how, handler, scope) =>
      deliverWatch(watchBatches({ ...how, reopening: handler.reopening }, scope), handler),
    progressIsTrue: () => {
      const asked = (progress ??= endpoints.unary(Maintenance.Status, {}).then(hasReliableProgress));
      asked.catch(() => (progress = undefined)); // the caller sees the failure; the next call retries
      return asked;
    },
    members: () => memberStatuses(endpoints.channels()),
    repairs: () => memberRepairs(endpoints.channels()),
    rotation: () => endpoints.rotation(),
    close: () => endpoints.close(),
  };
}

/** First key and end of everything that starts with `prefix`. */
export function prefixRange(prefix: string): { readonly from: Uint8Array; readonly end: Uint8Array } {
  const from = utf8(prefix);
  return { from, end: prefixEnd(from) };
}

function hasReliableProgress({ version }: etcdserverpb.StatusResponse): boolean {
  const [major = 0, minor = 0, patch = 0] = version.split(".").map((part) => Number.parseInt(part, 10));
  if (major !== 3) return major > 3;
  return minor > 5 || (minor === 5 && patch >= 13) || (minor === 4 && patch >= 31);
}
