// Reads of a key or prefix, and writes of one key. Each write is a transaction, so that it takes effect at most once.
import { compareBytes, keyAfter } from "@keelson/base";
import { etcdserverpb } from "@keelson/wire";
import type { CallOptions, Connection } from "./connection.ts";
import {
  type Data,
  type Decoded,
  type Encoding,
  type Entry,
  entryDecoder,
  keysWithPrefix,
  type ReadOptions,
  toBytes,
} from "./entries.ts";
import { countOption } from "./options.ts";
import {
  type Comparison,
  fenced,
  headerRevision,
  type Operation,
  toCompare,
  toGuardCompare,
  toRequestOp,
} from "./transaction.ts";

export type GetOptions<E extends Encoding = "utf8"> = ReadOptions<E> & {
  /** Reads the store as it was at this revision. 0 is the current one. */
  readonly revision?: number;
};

export type ListOptions<E extends Encoding = "utf8"> = GetOptions<E> & {
  readonly limit?: number;
  /** Returns only keys after this one, which is the last key of the previous page. */
  readonly after?: Data | undefined;
};

export type Range<T extends Data = string> = {
  readonly entries: readonly Entry<T>[];
  /** The revision that was read. A watch from the next one misses nothing. */
  readonly revision: number;
  /** Whether `limit` left keys out. */
  readonly more: boolean;
};

/** A comparison that holds as long as a lock or leadership does. */
export type Guard = { readonly key: string; readonly createRevision: number };

export type WriteOptions = CallOptions & {
  /** If the guard no longer holds, nothing is written, and the call throws `store.fenced`. */
  readonly guard?: Guard;
};

export type PutOptions = WriteOptions & { readonly lease?: bigint };

const { KV } = etcdserverpb;

export async function readKey<E extends Encoding>(
  connection: Connection,
  key: Data,
  { revision, encoding, signal }: GetOptions<E> = {},
): Promise<Entry<Decoded<E>> | undefined> {
  const decode = entryDecoder(encoding);
  const request = { key: toBytes(key), revision: countOption("revision", revision) };
  const { kvs } = await connection.repeat(KV.Range, request, { signal });
  return kvs.map(decode)[0];
}

export async function readPrefix<E extends Encoding>(
  connection: Connection,
  prefix: Data,
  options: ListOptions<E> = {},
): Promise<Range<Decoded<E>>> {
  const { after = "", encoding, signal } = options;
  const revision = countOption("revision", options.revision);
  const limit = countOption("limit", options.limit);
  const decode = entryDecoder(encoding);
  const { key: first, rangeEnd } = keysWithPrefix(prefix);
  const next = keyAfter(toBytes(after));
  const key = compareBytes(next, first) > 0 ? next : first;
  const response = await connection.repeat(KV.Range, { key, rangeEnd, revision, limit }, { signal });
  // The header has the current revision, whichever one was read.
  return {
    entries: response.kvs.map(decode),
    revision: revision > 0 ? revision : headerRevision(response),
    more: response.more,
  };
}

/** Applies the operation if the condition holds. Throws `store.fenced` if the guard does not. */
export async function writeKey(
  connection: Connection,
  operation: Operation,
  { condition, guard, signal }: WriteOptions & { readonly condition?: Comparison | undefined } = {},
): Promise<etcdserverpb.TxnResponse> {
  const request = {
    compare: [
      ...(condition === undefined ? [] : [toCompare(condition)]),
      ...(guard === undefined ? [] : [toGuardCompare(guard)]),
    ],
    success: [toRequestOp(operation)],
    // The guard's key shows which of the two comparisons failed.
    failure: guard === undefined ? [] : [toRequestOp({ get: guard.key })],
  };
  const response = await connection.transact(request, { signal });
  if (response.succeeded || guard === undefined) return response;
  const guardKey = response.responses[0]?.responseRange?.kvs[0];
  if (guardKey?.createRevision === guard.createRevision) return response;
  throw fenced(guard);
}
