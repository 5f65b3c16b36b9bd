// A client's connection to all members, and the ways to send a request: repeatedly, at most once, or as a transaction.
// An abort ends the caller's wait at once. It cannot call back a write, so that then fails with `store.uncertain`.
import { readFileSync } from "node:fs";
import { AppError, checkOptions, type Init } from "@keelson/base";
import { BalancedChannel, type ConnectedEtcdClient, createEtcdClient, uncertain } from "@keelson/etcd-client";
import {
  type Clock,
  type Entropy,
  type Logger,
  type Names,
  type OwnedScope,
  type RpcClient,
  RpcError,
  type RpcMethod,
  type RpcStream,
} from "@keelson/ports";
import { createScope } from "@keelson/process";
import { etcdserverpb } from "@keelson/wire";
import { rules } from "./options.ts";

export type StoreOptions = {
  /**
   * `host:port` or URLs, a name with several addresses, or `srv://example.com` for the SRV records that etcd's clients
   * read. Calls are balanced over all healthy members.
   */
  readonly endpoints: readonly string[];
  /** Paths of PEM files. A store without TLS needs none. */
  readonly tls?: { readonly ca?: string; readonly certificate?: string; readonly key?: string };
  /** For a store with auth enabled. */
  readonly user?: string;
  readonly password?: string;
};

export type CallOptions = {
  /** An abort rejects the call with the signal's reason, or with `store.uncertain` if a write is under way. */
  readonly signal?: AbortSignal | undefined;
};

/** What the client needs of its host. The simulator passes its own. */
export type ClientPorts = {
  readonly clock: Clock;
  readonly entropy: Entropy;
  readonly names: Names;
  readonly rpcClient: RpcClient;
};

type RepeatOptions = CallOptions & {
  /** The timeout of the first attempt, for requests that must not wait for a stalled member. */
  readonly firstAttemptMs?: number;
  /** Called before an attempt if an earlier one may have taken effect. */
  readonly onRepeat?: () => void;
};

export class Connection {
  readonly clock: Clock;
  readonly entropy: Entropy;
  readonly watchBatches: ConnectedEtcdClient["watchBatches"];
  /** Owns all work in the background, and stops when the client is closed. */
  readonly #scope: OwnedScope;
  readonly #members: BalancedChannel;
  readonly #client: ConnectedEtcdClient;
  readonly #beforeWrites = new Set<Promise<unknown>>();

  constructor({ clock, entropy, names, rpcClient }: ClientPorts, options: StoreOptions) {
    checkStoreOptions(options);
    const { endpoints, tls, user, password = "" } = options;
    this.clock = clock;
    this.entropy = entropy;
    // The tasks report their own errors, so one that escapes is a bug.
    const onFailure = (_path: string, error: unknown): never => {
      throw error;
    };
    this.#scope = createScope("client", { clock, onFailure });
    const credentials = user === undefined ? undefined : { user, password };
    this.#members = new BalancedChannel({ rpcClient, endpoints, tls: readPemFiles(tls), names, clock, credentials });
    this.#client = createEtcdClient({
      rpcClient: { connect: () => this.#members },
      endpoints: ["all members"],
      tls: undefined,
      clock,
      telemetry: { logger: silent },
    });
    this.watchBatches = this.#client.watchBatches;
  }

  get isClosed(): boolean {
    return this.#scope.stopped;
  }

  /** Returns a scope that also stops when the signal aborts or the client is closed. */
  scope(name: string, signal?: AbortSignal): OwnedScope {
    const scope = this.#scope.child(name);
    scope.onStop(onAbort(signal, () => void scope.stop()));
    return scope;
  }

  /** Sends a request that does no harm if it arrives twice, until a member responds. */
  async repeat<Request, Response>(
    method: RpcMethod<Request, Response>,
    request: Init<Request>,
    { signal, firstAttemptMs = Number.POSITIVE_INFINITY, onRepeat }: RepeatOptions = {},
  ): Promise<Response> {
    this.requireOpen(signal);
    const calledMs = this.clock.monoMs();
    const response = this.#client.call((channel, { timeoutMs, ambiguous }) => {
      if (ambiguous) onRepeat?.();
      this.requireOpen(signal);
      // An attempt gets as long as all earlier ones took, so that a slow store still responds.
      const patienceMs = Math.max(firstAttemptMs, this.clock.monoMs() - calledMs);
      return channel.unary(method, request, { timeoutMs: Math.min(patienceMs, timeoutMs) });
    });
    return unlessAborted(response, signal);
  }

  /** Sends a request again only if it cannot have had an effect. */
  async sendOnce<Request, Response>(
    method: RpcMethod<Request, Response>,
    request: Init<Request>,
    { signal }: CallOptions = {},
  ): Promise<Response> {
    const onRepeat = (): never => {
      throw uncertain(method.path, "the response was lost");
    };
    return this.write(method.path, signal, () =>
      this.repeat(method, request, { signal, onRepeat }).catch((error: unknown) => {
        // The time ran out, and the last attempt may have arrived.
        const isInDoubt = isTransient(error) && error.cause instanceof RpcError && !error.cause.unsent;
        throw isInDoubt ? uncertain(method.path, error) : error;
      }),
    );
  }

  /** Returns the transaction's true outcome, or throws `store.uncertain`. After any other error it has had no effect. */
  async transact(
    request: Init<etcdserverpb.TxnRequest>,
    { signal }: CallOptions = {},
  ): Promise<etcdserverpb.TxnResponse> {
    const operations = [...(request.success ?? []), ...(request.failure ?? [])];
    const isRead = operations.every((operation) => Object.keys(operation).join() === "requestRange");
    if (isRead) return this.repeat(etcdserverpb.KV.Txn, request, { signal });
    const untilClosed = { throwIfAborted: () => this.requireOpen(signal) };
    return this.write("the write", signal, () => this.#client.transact(request, { signal: untilClosed }));
  }

  /** Runs `send`, which changes the store. `what` names the change in the error for an abort. */
  async write<T>(what: string, signal: AbortSignal | undefined, send: () => Promise<T>): Promise<T> {
    if (this.#beforeWrites.size > 0) await unlessAborted(Promise.allSettled(this.#beforeWrites), signal);
    this.requireOpen(signal);
    try {
      return await unlessAborted(send(), signal);
    } catch (error) {
      throw signal?.aborted === true && error === signal.reason ? uncertain(what, error) : error;
    }
  }

  /** Makes the writes that are called from now on wait until `work` has succeeded or failed. */
  delayWritesUntil(work: Promise<unknown>): void {
    this.#beforeWrites.add(work);
    const forget = (): boolean => this.#beforeWrites.delete(work);
    work.then(forget, forget);
  }

  async openStream<Request, Response>(
    method: RpcMethod<Request, Response>,
    options: CallOptions,
  ): Promise<RpcStream<Request, Response>> {
    // Only a unary call resolves the endpoints and replaces an expired token.
    await this.repeat(etcdserverpb.Cluster.MemberList, {}, options);
    return this.#members.stream(method);
  }

  close(): void {
    void this.#scope.stop();
    this.#client.close();
  }

  /** Throws the signal's reason, or `store.closed`. */
  requireOpen(signal: AbortSignal | undefined): void {
    signal?.throwIfAborted();
    if (this.isClosed) throw closedError();
  }

  /** Runs one of the client's calls, and explains its error. */
  async run<T>(call: () => Promise<T>): Promise<T> {
    try {
      return await call();
    } catch (error) {
      throw this.explain(error);
    }
  }

  /**
   * Returns the error that the caller gets. Closing makes calls fail as if the store were unreachable, and callers would retry
   * that for ever. A write that may have taken effect stays `store.uncertain`, because every other code says that it has not.
   */
  explain(error: unknown): unknown {
    if (!this.isClosed || !(error instanceof AppError) || error.code === "store.closed") return error;
    if (error.code !== "store.uncertain") return closedError(error);
    const message = "the client was closed, and it is unknown whether the write took effect";
    return new AppError("store.uncertain", message, { cause: closedError(error) });
  }
}

function closedError(cause?: unknown): AppError {
  return new AppError("store.closed", "the client is closed", { cause });
}

/** Calls back when the signal aborts, at once if it has. Returns a function that unsubscribes. */
export function onAbort(signal: AbortSignal | undefined, callback: () => void): () => void {
  if (signal?.aborted === true) callback();
  else signal?.addEventListener("abort", callback, { once: true });
  return () => signal?.removeEventListener("abort", callback);
}

/** Whether the store was unreachable, overloaded or without a leader, so that a later call may succeed. */
export function isTransient(error: unknown): error is AppError {
  return error instanceof AppError && error.retryable;
}

/** Repeats a call through any outage, until the signal aborts. Each call has its own attempts and backoff. */
export async function throughOutage<T>(call: () => Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  for (;;) {
    try {
      return await call();
    } catch (error) {
      if (!isTransient(error) || signal?.aborted === true) throw error;
    }
  }
}

function unlessAborted<T>(work: Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  if (signal === undefined) return work;
  return new Promise((resolve, reject) => {
    const unsubscribe = onAbort(signal, () => reject(signal.reason));
    work.finally(unsubscribe).then(resolve, reject);
  });
}

function checkStoreOptions(options: StoreOptions): void {
  checkOptions("connect", options, rules.connect);
  const { endpoints, tls, user, password } = options;
  const isAddress = (endpoint: unknown): boolean => typeof endpoint === "string" && endpoint.trim() !== "";
  if (!Array.isArray(endpoints) || endpoints.length === 0 || !endpoints.every(isAddress))
    throw new TypeError('endpoints must be an array of addresses, such as ["127.0.0.1:2379"]');
  if (password !== undefined && user === undefined) throw new TypeError('the option "password" needs "user"');
  for (const [name, value = ""] of Object.entries({ user, password }))
    if (typeof value !== "string" || !value.isWellFormed())
      throw new TypeError(`the option "${name}" must be a string without lone surrogates`);
  // `tls: false` and `tls: production && files` mean no TLS.
  if (!tls) return;
  checkOptions("tls", tls, rules.tls);
  if ((tls.certificate === undefined) !== (tls.key === undefined))
    throw new TypeError('the options "certificate" and "key" of tls go together');
  const plain = endpoints.find((endpoint) => /^(?:http|unix):/.test(endpoint));
  if (plain !== undefined) throw new TypeError(`the option "tls" does not apply to ${plain}, which is not encrypted`);
}

function readPemFiles({ ca, certificate, key }: StoreOptions["tls"] = {}): Record<string, string> | undefined {
  const files = Object.entries({ ca, certificate, key }).filter(([, path]) => path !== undefined);
  if (files.length === 0) return undefined;
  return Object.fromEntries(files.map(([name, path = ""]) => [name, readFileSync(path, "utf8")]));
}

/** The library does not log. Problems reach the caller as errors. */
const silent: Logger = { log: () => undefined, with: () => silent };
