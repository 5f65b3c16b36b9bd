// The interface of the store's client library, and its assembly.
import { createGrpcClient } from "@keelson/adapters/grpc";
import { createNodeClock, createNodeEntropy, createNodeNames } from "@keelson/adapters/node";
import { checkOptions, type Init, type OptionRules } from "@keelson/base";
import type { RpcMethod } from "@keelson/ports";
import { type RevisionWatch, type Watch, type WatchOptions, watchPrefix, watchRevisions } from "./changes.ts";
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
import { acquire, contend, type Lock, type LockOptions } from "./lock.ts";
import { rules } from "./options.ts";
import { callMethod, type Requests, streamMethod } from "./raw-calls.ts";
import {
  type Comparison,
  headerRevision,
  runTransaction,
  type Transaction,
  type TransactionOptions,
  type TransactionResult,
} from "./transaction.ts";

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
    options?: TransactionOptions<E>,
  ): Promise<TransactionResult<Decoded<E>>>;
  /** Every change under `prefix`, once and in order, until the loop ends. By default it starts now. */
  watch<E extends Encoding = "utf8">(prefix: Data, options?: WatchOptions<E>): Watch<Decoded<E>>;
  /** Like `watch`, but yields the changes of each revision together, so that no transaction is seen in part. */
  watchRevisions<E extends Encoding = "utf8">(prefix: Data, options?: WatchOptions<E>): RevisionWatch<Decoded<E>>;
  /** Grants a lease, and renews it until it is revoked or lost. */
  lease(options?: LeaseOptions): Promise<Lease>;
  /** Waits for a lock. Contenders get it in the order in which they asked. It is not reentrant. */
  lock(name: string, options?: LockOptions): Promise<Lock>;
  /** Takes a lock without waiting. Returns undefined if it has a holder or a waiting contender. */
  tryLock(name: string, options?: LockOptions): Promise<Lock | undefined>;
  /** Waits until this candidate leads the election. Others then see `value`. */
  campaign(name: string, value: Data, options?: LockOptions): Promise<Leadership>;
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
  /**
   * Ends all renewals. Every call and watch then throws `store.closed`, except that a write which may have arrived throws
   * `store.uncertain`. Leases and locks that were not released expire after their TTL.
   */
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
  const list = async <E extends Encoding>(call: string, prefix: Data, options?: ListOptions<E>) =>
    readPrefix(connection, prefix, checked(call, options, rules.list));
  const put = async (call: "put" | "swap", write: KeyWrite, options: PutOptions | undefined) => {
    const { lease = 0n, ...how } = checked(call, options, rules.put) ?? {};
    const { key, value, condition } = write;
    return writeKey(connection, { put: key, value, lease }, { ...how, condition });
  };
  const run = <T>(call: () => Promise<T>): Promise<T> => connection.run(call);
  return {
    get: (key, options) => run(() => readKey(connection, key, checked("get", options, rules.get))),
    list: (prefix, options) => run(async () => (await list("list", prefix, options)).entries),
    range: (prefix, options) => run(() => list("range", prefix, options)),
    put: (key, value, options) => run(async () => headerRevision(await put("put", { key, value }, options))),
    swap: (key, value, revision, options) =>
      run(async () => (await put("swap", { key, value, condition: { key, revision } }, options)).succeeded),
    delete: (key, options) =>
      run(async () => {
        const how = { ...checked("delete", options, rules.delete), condition: undefined };
        const { responses } = await writeKey(connection, { delete: key }, how);
        return responses[0]?.responseDeleteRange?.deleted === 1;
      }),
    transaction: (transaction, options) =>
      run(() => runTransaction(connection, transaction, checked("transaction", options, rules.transaction))),
    watch: (prefix, options) => watchPrefix(connection, prefix, checked("watch", options, rules.watch)),
    watchRevisions: (prefix, options) =>
      watchRevisions(connection, prefix, checked("watchRevisions", options, rules.watch)),
    lease: (options) => run(() => RenewedLease.grant(connection, options)),
    lock: (name, options) => run(() => acquire(connection, { name, value: "" }, options)),
    tryLock: (name, options) => run(() => contend(connection, { name, value: "", onlyIfFree: true }, options)),
    campaign: (name, value, options) => run(() => campaign(connection, { name, value }, options)),
    leader: (name, options) => run(() => readLeader(connection, name, checked("leader", options, rules.read))),
    observe: (name, options) => observeLeader(connection, name, checked("observe", options, rules.read)),
    call: (method, request, options) =>
      run(() => callMethod(connection, method, { ...checked("call", options, rules.signalOnly), request })),
    stream: (method, requests, options) =>
      streamMethod(connection, method, { ...checked("stream", options, rules.signalOnly), requests }),
    close: () => connection.close(),
  };
}

type KeyWrite = { readonly key: Data; readonly value: Data; readonly condition?: Comparison };

function checked<Options>(call: string, options: Options, optionRules: OptionRules): Options {
  checkOptions(call, options, optionRules);
  return options;
}
