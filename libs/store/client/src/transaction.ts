// Transactions as callers write them, and their translation to etcd's Txn. A field that is misspelt or undefined is
// rejected, because leaving it out could make a conditional write unconditional.
import { AppError, checkOptions, type Init, must } from "@keelson/base";
import { etcdserverpb } from "@keelson/wire";
import type { Connection } from "./connection.ts";
import {
  type Data,
  type Decoded,
  type Encoding,
  type Entry,
  entryDecoder,
  type KeyRange,
  keysWithPrefix,
  type ReadOptions,
  toBytes,
} from "./entries.ts";
import type { Guard, WriteOptions } from "./key-values.ts";
import { leaseId, rules } from "./options.ts";

/** Compares one property of a key. For a missing key the numbers are 0, and every comparison of `value` is false. */
export type Comparison = { readonly key: Data; readonly operator?: "=" | "!=" | "<" | ">" } & (
  | { readonly revision: number }
  | { readonly createRevision: number }
  | { readonly version: number }
  | { readonly lease: bigint }
  | { readonly value: Data }
);

export type Operation =
  | { readonly get: Data }
  | { readonly list: Data }
  | { readonly put: Data; readonly value: Data; readonly lease?: bigint }
  | { readonly delete: Data }
  | { readonly deletePrefix: Data };

/** Runs `success` if all comparisons hold, and otherwise `failure`, atomically. */
export type Transaction = {
  readonly compare?: readonly Comparison[];
  readonly success?: readonly Operation[];
  readonly failure?: readonly Operation[];
};

/** If a `guard` no longer holds, neither branch runs, and the call throws `store.fenced`. */
export type TransactionOptions<E extends Encoding = "utf8"> = ReadOptions<E> & WriteOptions;

export type OperationResult<T extends Data = string> = {
  /** What a `get` or `list` found. If that is not UTF-8 and the transaction has written, reading this throws `store.not-text`. */
  readonly entries: readonly Entry<T>[];
  /** The number of keys that a `delete` or `deletePrefix` removed. */
  readonly deleted: number;
};

export type TransactionResult<T extends Data = string> = {
  readonly succeeded: boolean;
  /** The store's revision after the transaction. */
  readonly revision: number;
  /** One result for each operation of the branch that ran. */
  readonly results: readonly OperationResult<T>[];
};

const { CompareResult, CompareTarget } = etcdserverpb;
const operators = new Map([
  ["=", CompareResult.EQUAL],
  ["!=", CompareResult.NOT_EQUAL],
  ["<", CompareResult.LESS],
  [">", CompareResult.GREATER],
]);

export async function runTransaction<E extends Encoding>(
  connection: Connection,
  transaction: Transaction,
  { encoding, guard, signal }: TransactionOptions<E> = {},
): Promise<TransactionResult<Decoded<E>>> {
  checkOptions("transaction", transaction, rules.branches);
  const { compare = [], success = [], failure = [] } = transaction;
  const decode = entryDecoder(encoding);
  const request = {
    compare: compare.map(toCompare),
    success: success.map(toRequestOp),
    failure: failure.map(toRequestOp),
  };
  const response = await (guard === undefined
    ? connection.transact(request, { signal })
    : transactGuarded(connection, request, { guard, signal }));
  const hasWritten = response.responses.some(({ responseRange }) => responseRange === undefined);
  const results = response.responses.map(({ responseRange, responseDeleteRange }) => {
    const deleted = responseDeleteRange?.deleted ?? 0;
    try {
      return { entries: responseRange?.kvs.map(decode) ?? [], deleted };
    } catch (error) {
      if (!hasWritten) throw error;
      return unreadableResult(error);
    }
  });
  return { succeeded: response.succeeded, revision: headerRevision(response), results };
}

/** A transaction that has written must not reject, since that would say that it had no effect. So only this result throws. */
function unreadableResult(error: unknown): OperationResult<never> {
  return {
    get entries(): never {
      throw error;
    },
    deleted: 0,
  };
}

/** The transaction is nested, because a guard among its own comparisons would only choose the `failure` branch. */
async function transactGuarded(
  connection: Connection,
  requestTxn: Init<etcdserverpb.TxnRequest>,
  { guard, signal }: WriteOptions & { readonly guard: Guard },
): Promise<etcdserverpb.TxnResponse> {
  const request = { compare: [toGuardCompare(guard)], success: [{ requestTxn }] };
  const { header, succeeded, responses } = await connection.transact(request, { signal });
  if (!succeeded) throw fenced(guard);
  return { ...must(responses[0]?.responseTxn, "a nested transaction has a response"), header };
}

export function toGuardCompare(guard: Guard): Init<etcdserverpb.Compare> {
  if (guard?.key === undefined) throw new TypeError("guard must be the property guard of a lock or leadership");
  return toCompare(guard);
}

export function fenced({ key }: Guard): AppError {
  return new AppError("store.fenced", `${key} is no longer held`);
}

export function headerRevision({ header }: { readonly header: etcdserverpb.ResponseHeader | undefined }): number {
  return must(header, "a response has a header").revision;
}

export function toCompare(comparison: Comparison): Init<etcdserverpb.Compare> {
  const { key, operator = "=", ...property } = comparison;
  const result = operators.get(operator);
  if (result === undefined) throw new TypeError(`the operator must be =, !=, < or >, not ${operator}`);
  const common = { key: toBytes(key), result };
  const names = Object.keys(property);
  if (names.length === 1) {
    if ("revision" in property)
      return { ...common, target: CompareTarget.MOD, modRevision: integer(property.revision) };
    if ("createRevision" in property)
      return { ...common, target: CompareTarget.CREATE, createRevision: integer(property.createRevision) };
    if ("version" in property) return { ...common, target: CompareTarget.VERSION, version: integer(property.version) };
    if ("lease" in property) return { ...common, target: CompareTarget.LEASE, lease: leaseId(property.lease) };
    if ("value" in property) return { ...common, target: CompareTarget.VALUE, value: toBytes(property.value) };
  }
  throw new TypeError(
    `a comparison needs one of revision, createRevision, version, lease and value, not [${names.join(", ")}]`,
  );
}

export function toRequestOp(operation: Operation): Init<etcdserverpb.RequestOp> {
  if ("put" in operation) {
    checkOptions("a put", operation, rules.putOperation);
    return {
      requestPut: {
        key: toBytes(operation.put),
        value: toBytes(operation.value),
        lease: leaseId(operation.lease ?? 0n),
      },
    };
  }
  const names = Object.keys(operation);
  if (names.length === 1) {
    if ("get" in operation) return { requestRange: { key: toBytes(operation.get) } };
    if ("list" in operation) return { requestRange: keysWithPrefix(operation.list) };
    if ("delete" in operation) return { requestDeleteRange: { key: toBytes(operation.delete) } };
    if ("deletePrefix" in operation) return { requestDeleteRange: keysToDelete(operation.deletePrefix) };
  }
  throw new TypeError(`an operation needs one of get, list, put, delete and deletePrefix, not [${names.join(", ")}]`);
}

function keysToDelete(prefix: Data): KeyRange {
  if (toBytes(prefix).length === 0)
    throw new TypeError(
      "deletePrefix is empty, which would delete every key of the store. If you mean that, call KV.DeleteRange",
    );
  return keysWithPrefix(prefix);
}

function integer(value: number): number {
  if (!Number.isSafeInteger(value)) throw new TypeError(`a revision or version must be an integer, not ${value}`);
  return value;
}
