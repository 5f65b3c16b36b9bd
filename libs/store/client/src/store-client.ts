// The store's client library: string keys and values, several endpoints, and watches that survive a member's failure.
import { readFileSync } from "node:fs";
import { createGrpcClient } from "@keelson/adapters/grpc";
import { createNodeClock, createNodeNames } from "@keelson/adapters/node";
import { AppError, type Init, prefixEnd, text, utf8 } from "@keelson/base";
import type { Logger, RpcMethod } from "@keelson/ports";
import { BalancedChannel, createEtcdClient, type StoreEntry, type StoreRangeOptions } from "@keelson/feeds";
import { etcdserverpb } from "@keelson/wire";
import { type Change, changesOf } from "./changes.ts";

const { KV } = etcdserverpb;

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

export type Entry = {
  readonly key: string;
  readonly value: string;
  /** The key's mod revision, which `swap` compares. */
  readonly revision: number;
};

export type PutOptions = { readonly lease?: bigint };

export interface StoreClient {
  /** Reads a key, optionally at a past revision. */
  get(key: string, options?: Pick<StoreRangeOptions, "revision">): Promise<Entry | undefined>;
  /** The keys with this prefix, in key order. */
  list(prefix: string, options?: Pick<StoreRangeOptions, "revision" | "limit">): Promise<readonly Entry[]>;
  /** Returns the new revision. */
  put(key: string, value: string, options?: PutOptions): Promise<number>;
  /** Compare-and-swap: writes only if the key has this mod revision (0: does not exist). False on a conflict. */
  swap(key: string, value: string, revision: number, options?: PutOptions): Promise<boolean>;
  /** Returns whether the key existed. */
  delete(key: string): Promise<boolean>;
  /** Every change under `prefix`, once and in order, until the loop ends. By default it starts now. */
  watch(prefix: string, options?: { readonly fromRevision?: number }): AsyncIterable<Change>;
  /** Any other method of the etcd v3 API; the services are in `api`. Sent again only if it cannot have had an effect. */
  call<Request, Response>(method: RpcMethod<Request, Response>, request: Init<Request>): Promise<Response>;
  close(): void;
}

export function connect(options: StoreOptions): StoreClient {
  const clock = createNodeClock();
  const { ca, certificate, key } = options.tls ?? {};
  const files = Object.entries({ ca, certificate, key }).filter(([, path]) => path !== undefined);
  const { endpoints, user, password = "" } = options;
  const members = new BalancedChannel({
    rpcClient: createGrpcClient(),
    endpoints,
    tls:
      files.length === 0
        ? undefined
        : Object.fromEntries(files.map(([name, path = ""]) => [name, readFileSync(path, "utf8")])),
    names: createNodeNames(),
    clock,
    credentials: user === undefined ? undefined : { user, password },
  });
  const client = createEtcdClient({
    rpcClient: { connect: () => members },
    endpoints: ["all members"],
    tls: undefined,
    clock,
    telemetry: { logger: silent },
  });
  const call = <Request, Response>(method: RpcMethod<Request, Response>, request: Init<Request>): Promise<Response> =>
    client.call((channel, { timeoutMs, ambiguous }) => {
      // The lost write may have been overwritten since, and a retry would undo that.
      if (ambiguous) throw new AppError("store.uncertain", `it is unknown whether ${method.path} took effect`);
      return channel.unary(method, request, { timeoutMs });
    });
  return {
    get: async (name, how) => entryOf((await client.get(name, how)).entry),
    list: async (prefix, how) => {
      const { entries } = await client.range(...bounds(prefix), how);
      return entries.flatMap((entry) => entryOf(entry) ?? []);
    },
    put: async (name, value, { lease = 0n } = {}) =>
      (await call(KV.Put, { key: utf8(name), value: utf8(value), lease })).header?.revision ?? 0,
    swap: async (name, value, revision, how) => {
      const written =
        revision === 0
          ? await client.create(name, utf8(value), how)
          : await client.update(name, utf8(value), revision, how);
      return written.ok;
    },
    delete: async (name) => {
      for (;;) {
        const { entry } = await client.get(name);
        if (entry === undefined) return false;
        if ((await client.delete(name, entry.modRevision)).ok) return true;
      }
    },
    watch: async function* (prefix, { fromRevision } = {}) {
      await client.call(() => members.ready());
      yield* changesOf(client, bounds(prefix), fromRevision, clock);
    },
    call,
    close: () => client.close(),
  };
}

function bounds(prefix: string): readonly [from: Uint8Array, end: Uint8Array] {
  // An empty prefix is everything: from the first key on, without an end.
  return prefix === "" ? [new Uint8Array(1), new Uint8Array(1)] : [utf8(prefix), prefixEnd(utf8(prefix))];
}

function entryOf(entry: StoreEntry | undefined): Entry | undefined {
  return entry && { key: text(entry.key), value: text(entry.value), revision: entry.modRevision };
}

/** The library does not log. Problems reach the caller as errors. */
const silent: Logger = { log: () => undefined, with: () => silent };
