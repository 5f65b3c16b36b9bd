// The API server's store client: reads at a revision, writes conditional on the revision they replace, and resumable
// watches. A write whose response was lost is retried; its compare and value show whether the lost attempt took effect.
// A create is the exception: if the key is absent, the lost attempt may have succeeded and been deleted since, and a
// retry would resurrect it.
import { AppError, assert, equalBytes, must, prefixEnd, utf8 } from "@keelson/base";
import type { RpcChannel, Scope, Telemetry } from "@keelson/ports";
import { etcdserverpb, type mvccpb } from "@keelson/wire";
import { causeMetadata, encodeCause, type WriteCause } from "../cause.ts";
import { autoSync } from "./auto-sync.ts";
import { type Attempt, type ChannelRotation, Endpoints, type EndpointsOptions } from "./endpoints.ts";
import { createStoreHistory, type StoreHistory } from "./store-history.ts";
import { type MemberStatus, memberStatuses } from "./member-status.ts";
import { runStoreWatch, type StoreWatchEnd, type StoreWatchHandler, type StoreWatchOptions } from "./watch.ts";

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
  /** Answered by any member without a quorum; may be stale. */
  readonly serializable?: boolean;
};

/** `current` is the key's actual entry when the compare fails. */
export type StoreWrite =
  | { readonly ok: true; readonly revision: number }
  | { readonly ok: false; readonly current: StoreEntry | undefined; readonly revision: number };

/** A condition on another key that a write depends on. */
export type StoreGuard = {
  readonly key: string;
  /** Mod revision at which `holds` was true, as far as the writer knows. */
  readonly revision: number;
  /** Whether the key as it is now allows the write. */
  readonly holds: (entry: StoreEntry | undefined) => boolean;
};

export type StoreWriteOptions = {
  readonly cause?: WriteCause;
  readonly lease?: bigint;
  /** Part of the same transaction; once it does not hold the write throws `store.fenced`. */
  readonly guard?: StoreGuard | undefined;
};

export interface EtcdClient {
  get(
    key: string,
    options?: StoreRangeOptions,
  ): Promise<{ readonly entry: StoreEntry | undefined; readonly revision: number }>;
  /** `from` <= key < `end`. */
  range(from: Uint8Array, end: Uint8Array, options?: StoreRangeOptions): Promise<StoreRange>;
  /** The store's revision, confirmed by a quorum. */
  revision(): Promise<number>;
  /** Throws `store.uncertain` if a response was lost and the key does not exist. */
  create(key: string, value: Uint8Array, options?: StoreWriteOptions): Promise<StoreWrite>;
  update(key: string, value: Uint8Array, expectedRevision: number, options?: StoreWriteOptions): Promise<StoreWrite>;
  delete(key: string, expectedRevision: number, options?: StoreWriteOptions): Promise<StoreWrite>;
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
  /** For externally managed streams: a channel to the next member on each call. */
  rotation(): ChannelRotation;
  close(): void;
}

/** A client connected to a real store, as opposed to an in-memory implementation. */
export interface ConnectedEtcdClient extends EtcdClient {
  /** Sends any other request, with failover. */
  call<T>(attempt: (channel: RpcChannel, state: Attempt) => Promise<T>): Promise<T>;
  /** Also uses the client URLs of the store's voting members, listed every `intervalMs` until the scope stops. */
  autoSync(intervalMs: number, scope: Scope): Promise<void>;
}

export type EtcdClientOptions = EndpointsOptions & { readonly telemetry: Pick<Telemetry, "logger"> };

export function createEtcdClient(options: EtcdClientOptions): ConnectedEtcdClient {
  const endpoints = new Endpoints(options);
  let progress: Promise<boolean> | undefined;
  const askProgress = async (channel: RpcChannel, { timeoutMs }: Attempt): Promise<boolean> => {
    const { version } = await channel.unary(etcdserverpb.Maintenance.Status, {}, { timeoutMs });
    const [major = 0, minor = 0, patch = 0] = version.split(".").map((part) => Number.parseInt(part, 10));
    if (major !== 3) return major > 3;
    return minor > 5 || (minor === 5 && patch >= 13) || (minor === 4 && patch >= 31);
  };
  const range = (from: Uint8Array, end: Uint8Array, how: StoreRangeOptions = {}): Promise<StoreRange> =>
    endpoints.call((channel, state) => readRange(channel, state, from, end, how));
  const create: EtcdClient["create"] = (key, value, how) =>
    endpoints.call((channel, state) =>
      state.ambiguous
        ? lookForCreated(channel, state, key, value)
        : write(channel, state, { key, value, expected: 0, how }),
    );
  return {
    history: createStoreHistory(endpoints, async (key, value, cause) => (await create(key, value, { cause })).ok),
    call: (attempt) => endpoints.call(attempt),
    autoSync: (intervalMs, scope) => autoSync(endpoints, { intervalMs, logger: options.telemetry.logger }, scope),
    range,
    get: async (key, how = {}) => {
      const answer = await range(utf8(key), none, { ...how, limit: 1 });
      return { entry: answer.entries[0], revision: answer.revision };
    },
    revision: async () => (await range(healthKey, none, { keysOnly: true, limit: 1 })).revision,
    create,
    update: (key, value, expected, how) => {
      assert(expected > 0, "an update replaces a revision", { expected });
      return endpoints.call((channel, state) => write(channel, state, { key, value, expected, how }));
    },
    delete: (key, expected, how) =>
      endpoints.call((channel, state) => write(channel, state, { key, value: undefined, expected, how })),
    compact: async (revision) => {
      try {
        await endpoints.call((channel, { timeoutMs }) =>
          channel.unary(etcdserverpb.KV.Compact, { revision }, { timeoutMs }),
        );
      } catch (error) {
        if (!(error instanceof AppError) || error.code !== "store.compacted") throw error;
      }
    },
    grantLease: (ttlSeconds) =>
      endpoints.call(async (channel, { timeoutMs }) => {
        const granted = await channel.unary(etcdserverpb.Lease.LeaseGrant, { TTL: ttlSeconds }, { timeoutMs });
        return granted.ID;
      }),
    renewLease: (id) => endpoints.call((channel, { timeoutMs }) => renewLease(channel, id, timeoutMs)),
    watch: (how, handler, scope) =>
      runStoreWatch(endpoints, how, handler, { scope, telemetry: options.telemetry, clock: options.clock }),
    progressIsTrue: () => {
      const asked = (progress ??= endpoints.call(askProgress));
      asked.catch(() => (progress = undefined)); // the caller sees the failure; the next call retries
      return asked;
    },
    members: () => memberStatuses(endpoints.channels()),
    rotation: () => endpoints.rotation(),
    close: () => endpoints.close(),
  };
}

/** First key and end of everything that starts with `prefix`. */
export function prefixRange(prefix: string): { readonly from: Uint8Array; readonly end: Uint8Array } {
  const from = utf8(prefix);
  return { from, end: prefixEnd(from) };
}

/** A Lease is renewed every few seconds, so a write rarely races with more than one renewal. */
const guardTriesMax = 8;
const none = new Uint8Array(0);
const healthKey = utf8("/registry/health");

async function readRange(
  channel: RpcChannel,
  state: Attempt,
  key: Uint8Array,
  rangeEnd: Uint8Array,
  how: StoreRangeOptions,
): Promise<StoreRange> {
  const answer = await channel.unary(
    etcdserverpb.KV.Range,
    {
      key,
      rangeEnd,
      limit: how.limit ?? 0,
      revision: how.revision ?? 0,
      countOnly: how.countOnly ?? false,
      keysOnly: how.keysOnly ?? false,
      serializable: how.serializable ?? false,
    },
    { timeoutMs: state.timeoutMs },
  );
  return {
    entries: answer.kvs,
    count: answer.count,
    revision: must(answer.header, "a response has a header").revision,
  };
}

async function renewLease(channel: RpcChannel, id: bigint, timeoutMs: number): Promise<boolean> {
  const stream = channel.stream(etcdserverpb.Lease.LeaseKeepAlive, { timeoutMs });
  stream.send({ ID: id });
  for await (const { TTL } of stream.responses) {
    stream.cancel();
    return TTL > 0;
  }
  return false;
}

type GuardedWrite = {
  readonly key: string;
  /** Undefined deletes. */
  readonly value: Uint8Array | undefined;
  /** The mod revision that the key must have; 0 if it must not exist. */
  readonly expected: number;
  readonly how: StoreWriteOptions | undefined;
};

async function write(channel: RpcChannel, state: Attempt, request: GuardedWrite): Promise<StoreWrite> {
  const { expected, how } = request;
  let guard = how?.guard;
  for (let tries = 1; ; tries++) {
    const answer = await channel.unary(etcdserverpb.KV.Txn, transactionOf(request, guard), {
      timeoutMs: state.timeoutMs,
      ...(how?.cause === undefined ? {} : { metadata: { [causeMetadata]: encodeCause(how.cause) } }),
    });
    const revision = must(answer.header, "a response has a header").revision;
    if (answer.succeeded) return { ok: true, revision };
    const [current, guarding] = answer.responses.map(({ responseRange }) => responseRange?.kvs[0]);
    if (guard === undefined || (current?.modRevision ?? 0) !== expected) {
      const done = state.ambiguous && tookEffect(request, current);
      return done ? { ok: true, revision: current?.modRevision ?? revision } : { ok: false, current, revision };
    }
    // Only the guard key has changed.
    if (!guard.holds(guarding))
      throw new AppError("store.fenced", `the guard condition on ${guard.key} no longer holds`);
    if (tries >= guardTriesMax)
      throw new AppError("store.overloaded", `the guard key ${guard.key} keeps being modified`);
    guard = { ...guard, revision: guarding?.modRevision ?? 0 };
  }
}

function transactionOf({ key: name, value, expected, how }: GuardedWrite, guard: StoreGuard | undefined) {
  const key = utf8(name);
  const is = (of: Uint8Array, modRevision: number) => ({ result: equal, target: modTarget, key: of, modRevision });
  const read = (of: Uint8Array) => ({ requestRange: { key: of, limit: 1 } });
  const guardKey = guard === undefined ? undefined : utf8(guard.key);
  return {
    compare: [is(key, expected), ...(guardKey === undefined ? [] : [is(guardKey, guard?.revision ?? 0)])],
    success: [
      value === undefined
        ? { requestDeleteRange: { key } }
        : { requestPut: { key, value, ...(how?.lease === undefined ? {} : { lease: how.lease }) } },
    ],
    failure: [read(key), ...(guardKey === undefined ? [] : [read(guardKey)])],
  };
}

/** After a create whose response was lost, reads the key to find out what happened. */
async function lookForCreated(
  channel: RpcChannel,
  state: Attempt,
  key: string,
  value: Uint8Array,
): Promise<StoreWrite> {
  const { entries, revision } = await readRange(channel, state, utf8(key), none, { limit: 1 });
  const current = entries[0];
  if (current === undefined)
    throw new AppError("store.uncertain", `the response was lost, so it is unknown whether ${key} was created`);
  return equalBytes(current.value, value)
    ? { ok: true, revision: current.modRevision }
    : { ok: false, current, revision };
}

/** After a lost response, checks whether the key is in the state that our earlier attempt would have left. */
function tookEffect(request: GuardedWrite, current: mvccpb.KeyValue | undefined): boolean {
  if (request.value === undefined) return current === undefined;
  return current !== undefined && current.modRevision > request.expected && equalBytes(current.value, request.value);
}

const equal = etcdserverpb.CompareResult.EQUAL;
const modTarget = etcdserverpb.CompareTarget.MOD;
