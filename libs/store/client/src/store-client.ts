// The interface of the store's client library, and its assembly.
import { createGrpcClient } from "@keelson/adapters/grpc";
import { createNodeClock, createNodeEntropy, createNodeNames } from "@keelson/adapters/node";
import type { Init } from "@keelson/base";
import type { RpcMethod } from "@keelson/ports";
import { type Watch, type WatchOptions, watchPrefix } from "./changes.ts";
import { type CallOptions, type ClientPorts, Connection, type StoreOptions } from "./connection.ts";
import { campaign, type Leader, type Leadership, observeLeader, readLeader } from "./election.ts";
import type { Data, Decoded, Encoding, Entry, ReadOptions } from "./entries.ts";
import {
  type GetOptions,
  type ListOptions,
  type PutOptions,
  type Range,
  readKey,
  readPrefix,
  writeKey,
  type WriteOptions,
} from "./key-values.ts";
import { type Lease, type LeaseOptions, RenewedLease } from "./lease.ts";
import { acquire, type Lock } from "./lock.ts";
import { callMethod, type Requests, streamMethod } from "./raw-calls.ts";
import { headerRevision, runTransaction, type Transaction, type TransactionResult } from "./transaction.ts";

/** A write returns its true outcome, or throws `store.uncertain`. After any other error it has had no effect. */
export interface StoreClient {
  /** Reads a key, optionally at a past revision. */
  get<E extends Encoding = "utf8">(key: Data, options?: GetOptions<E>): Promise<Entry<Decoded<E>> | undefined>;
  /** The keys with this prefix, in key order. */
  list<E extends Encoding = "utf8">(prefix: Data, options?: ListOptions<E>): Promise<readonly Entry<Decoded<E>>[]>;
  /** Like `list`, with the revision that was read, for a watch or the next page. */
  range<E extends Encoding = "utf8">(prefix: Data, options?: ListOptions<E>): Promise<Range<Decoded<E>>>;
  /** Returns the new revision. */
  put(key: Data, value: Data, options?: PutOptions): Promise<number>;
  /** Compare-and-swap: writes only if the key has this mod revision (0: does not exist). False on a conflict. */
  swap(key: Data, value: Data, revision: number, options?: PutOptions): Promise<boolean>;
  /** Returns whether this call deleted the key. */
  delete(key: Data, options?: WriteOptions): Promise<boolean>;
  /** Compares, reads and writes several keys atomically. */
  transaction<E extends Encoding = "utf8">(
    transaction: Transaction,
    options?: ReadOptions<E>,
  ): Promise<TransactionResult<Decoded<E>>>;
  /** Every change under `prefix`, once and in order, until the loop ends. By default it starts now. */
  watch<E extends Encoding = "utf8">(prefix: Data, options?: WatchOptions<E>): Watch<Decoded<E>>;
  /** Grants a lease, and renews it until it is revoked or lost. */
  lease(options?: LeaseOptions): Promise<Lease>;
  /** Waits for a lock. Contenders get it in the order in which they asked. It is not reentrant. */
  lock(name: string, options?: LeaseOptions): Promise<Lock>;
  /** Waits until this candidate leads the election. Others then see `value`. */
  campaign(name: string, value: Data, options?: LeaseOptions): Promise<Leadership>;
  /** Reads an election's current leader. */
  leader<E extends Encoding = "utf8">(name: string, options?: ReadOptions<E>): Promise<Leader<Decoded<E>> | undefined>;
  /** Yields the current leader, and again after it or its value has changed. Short-lived states may be skipped. */
  observe<E extends Encoding = "utf8">(
    name: string,
    options?: ReadOptions<E>,
  ): AsyncIterable<Leader<Decoded<E>> | undefined>;
  /** Calls any method of the etcd v3 API that has one response. The services are in `api`. */
  call<Request, Response>(
    method: RpcMethod<Request, Response>,
    request: Init<Request>,
    options?: CallOptions,
  ): Promise<Response>;
  /** Calls a method that responds with a stream. The loop throws `store.unavailable` if its member fails. */
  stream<Request, Response>(
    method: RpcMethod<Request, Response>,
    requests: Requests<Request>,
    options?: CallOptions,
  ): AsyncIterable<Response>;
  /** Ends all calls, watches and renewals. Leases and locks that were not released expire after their TTL. */
  close(): void;
}

/** Returns at once. The first call opens the connections. */
export function connect(options: StoreOptions): StoreClient {
  const ports = {
    clock: createNodeClock(),
    entropy: createNodeEntropy(),
    names: createNodeNames(),
    rpcClient: createGrpcClient(),
  };
  return connectThrough(ports, options);
}

export function connectThrough(ports: ClientPorts, storeOptions: StoreOptions): StoreClient {
  const connection = new Connection(ports, storeOptions);
  return {
    get: (key, options) => readKey(connection, key, options),
    list: async (prefix, options) => (await readPrefix(connection, prefix, options)).entries,
    range: (prefix, options) => readPrefix(connection, prefix, options),
    put: async (key, value, { lease = 0n, ...options } = {}) =>
      headerRevision(await writeKey(connection, { put: key, value, lease }, options)),
    swap: async (key, value, revision, { lease = 0n, ...options } = {}) => {
      const condition = { key, revision };
      return (await writeKey(connection, { put: key, value, lease }, { ...options, condition })).succeeded;
    },
    delete: async (key, options) => {
      const { responses } = await writeKey(connection, { delete: key }, options);
      return responses[0]?.responseDeleteRange?.deleted === 1;
    },
    transaction: (transaction, options) => runTransaction(connection, transaction, options),
    watch: (prefix, options) => watchPrefix(connection, prefix, options),
    lease: (options) => RenewedLease.grant(connection, options),
    lock: (name, options) => acquire(connection, { name, value: "" }, options),
    campaign: (name, value, options) => campaign(connection, { name, value }, options),
    leader: (name, options) => readLeader(connection, name, options),
    observe: (name, options) => observeLeader(connection, name, options),
    call: (method, request, options) => callMethod(connection, method, { ...options, request }),
    stream: (method, requests, options) => streamMethod(connection, method, { ...options, requests }),
    close: () => connection.close(),
  };
}
