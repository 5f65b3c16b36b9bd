// Creates, updates and deletes as transactions that are conditional on the revision they replace. The transaction
// can also depend on other keys and change them.
import { AppError, assert, equalBytes, must, prefixEnd, utf8 } from "@keelson/base";
import { etcdserverpb } from "@keelson/wire";
import type { WriteCause } from "./cause.ts";
import type { EtcdClient, StoreEntry } from "./etcd-client.ts";
import type { Transact, Transaction } from "./transactions.ts";

/** `current` is the key's actual entry when a compare fails. If it is as expected, one of `conditions` failed. */
export type StoreWrite =
  | { readonly ok: true; readonly revision: number }
  | { readonly ok: false; readonly current: StoreEntry | undefined; readonly revision: number };

/** A condition on another key that a write depends on. */
export type StoreGuard = {
  readonly key: string;
  /** Mod revision at which `holds` was true, as far as the writer knows. */
  readonly revision: number;
  /** A value for which `holds` is true, and which the key is about to get. It is compared instead of the revision. */
  readonly value?: Uint8Array | undefined;
  /** Whether the key as it is now allows the write. */
  readonly holds: (entry: StoreEntry | undefined) => boolean;
};

type StoreCondition =
  /** The key has this mod revision; 0 if it must not exist. */
  | { readonly kind: "revision"; readonly key: string; readonly revision: number }
  | { readonly kind: "value"; readonly key: string; readonly value: Uint8Array }
  /** No key that starts with `key` was created after the revision. */
  | { readonly kind: "none-created"; readonly key: string; readonly revision: number };

/** A put, or a delete if `value` is undefined. */
type StoreChange = { readonly key: string; readonly value: Uint8Array | undefined };

export type StoreWriteOptions = {
  readonly cause?: WriteCause;
  readonly lease?: bigint;
  /**
   * For a create: no other write can have this value, because it holds a random UID that was drawn for it. After a lost
   * response, finding the value in the store then proves that the create took effect.
   */
  readonly isUnique?: boolean;
  /** Part of the same transaction; once it does not hold the write throws `store.fenced`. */
  readonly guard?: StoreGuard | undefined;
  /** The write fails unless all of these hold. */
  readonly conditions?: readonly StoreCondition[];
  /** Changes of other keys, which follow the write's own in the same revision. Too many throw `store.too-large`. */
  readonly changes?: readonly StoreChange[];
};

/** Each write throws `store.uncertain` if its outcome is unknown. After any other error it has had no effect. */
export interface ConditionalWrites {
  create(key: string, value: Uint8Array, options?: StoreWriteOptions): Promise<StoreWrite>;
  update(key: string, value: Uint8Array, expectedRevision: number, options?: StoreWriteOptions): Promise<StoreWrite>;
  delete(key: string, expectedRevision: number, options?: StoreWriteOptions): Promise<StoreWrite>;
}

export function conditionalWrites(transact: Transact, get: EtcdClient["get"]): ConditionalWrites {
  return {
    create: async (key, value, how) => {
      try {
        return await write(transact, { key, value, expected: 0, how });
      } catch (error) {
        const isUncertain = error instanceof AppError && error.code === "store.uncertain";
        if (!isUncertain || how?.isUnique !== true) throw error;
        // If this read fails too, the outcome stays unknown.
        const found = (await get(key).catch(() => undefined))?.entry;
        if (found === undefined || !equalBytes(found.value, value)) throw error;
        return { ok: true, revision: found.createRevision };
      }
    },
    update: (key, value, expected, how) => {
      assert(expected > 0, "an update replaces a revision", { expected });
      return write(transact, { key, value, expected, how });
    },
    delete: (key, expected, how) => write(transact, { key, value: undefined, expected, how }),
  };
}

/** A Lease is renewed every few seconds, so a write rarely races with more than one renewal. */
const guardTriesMax = 8;
/** The default of --max-txn-ops, which limits a transaction's compares and each of its branches. */
const operationsMax = 128;
const { CompareResult, CompareTarget } = etcdserverpb;

type Compare = NonNullable<Transaction["compare"]>[number];
type Operation = NonNullable<Transaction["success"]>[number];

type GuardedWrite = {
  readonly key: string;
  /** Undefined deletes. */
  readonly value: Uint8Array | undefined;
  /** The mod revision that the key must have; 0 if it must not exist. */
  readonly expected: number;
  readonly how: StoreWriteOptions | undefined;
};

async function write(transact: Transact, request: GuardedWrite): Promise<StoreWrite> {
  const { expected, how } = request;
  let guard = how?.guard;
  for (let tries = 1; ; tries++) {
    const answer = await transact(transactionOf(request, guard), how);
    const revision = must(answer.header, "a response has a header").revision;
    if (answer.succeeded) return { ok: true, revision };
    const [current, guarding] = answer.responses.map(({ responseRange }) => responseRange?.kvs[0]);
    if (guard === undefined || (current?.modRevision ?? 0) !== expected) return { ok: false, current, revision };
    const guardRevision = guarding?.modRevision ?? 0;
    if (guard.value === undefined && guardRevision === guard.revision) return { ok: false, current, revision };
    if (!guard.holds(guarding))
      throw new AppError("store.fenced", `the guard condition on ${guard.key} no longer holds`);
    if (tries >= guardTriesMax)
      throw new AppError("store.overloaded", `the guard key ${guard.key} keeps being modified`);
    guard = { ...guard, revision: guardRevision, value: undefined };
  }
}

function transactionOf({ key: name, value, expected, how }: GuardedWrite, guard: StoreGuard | undefined): Transaction {
  const key = utf8(name);
  const compare = [hasRevision(key, expected)];
  const success = [operationOn(key, value, how?.lease)];
  const failure = [{ requestRange: { key, limit: 1 } }];
  if (guard !== undefined) {
    const guardKey = utf8(guard.key);
    compare.push(guard.value === undefined ? hasRevision(guardKey, guard.revision) : hasValue(guardKey, guard.value));
    failure.push({ requestRange: { key: guardKey, limit: 1 } });
  }
  for (const condition of how?.conditions ?? []) compare.push(compareFor(condition));
  for (const change of how?.changes ?? []) success.push(operationOn(utf8(change.key), change.value));
  const fits = Math.max(compare.length, success.length) <= operationsMax;
  return { compare, success: fits ? success : nested(success, compare.length), failure };
}

function hasRevision(key: Uint8Array, modRevision: number): Compare {
  return { result: CompareResult.EQUAL, target: CompareTarget.MOD, key, modRevision };
}

function hasValue(key: Uint8Array, value: Uint8Array): Compare {
  return { result: CompareResult.EQUAL, target: CompareTarget.VALUE, key, value };
}

function compareFor(condition: StoreCondition): Compare {
  const key = utf8(condition.key);
  switch (condition.kind) {
    case "revision":
      return hasRevision(key, condition.revision);
    case "value":
      return hasValue(key, condition.value);
    case "none-created": {
      const range = { key, rangeEnd: prefixEnd(key) };
      return {
        result: CompareResult.LESS,
        target: CompareTarget.CREATE,
        ...range,
        createRevision: condition.revision + 1,
      };
    }
  }
}

function operationOn(key: Uint8Array, value: Uint8Array | undefined, lease?: bigint): Operation {
  if (value === undefined) return { requestDeleteRange: { key } };
  return { requestPut: lease === undefined ? { key, value } : { key, value, lease } };
}

/**
 * Groups all operations but the first into nested transactions. etcd allows each of those as many operations as its
 * parent leaves of the limit, so the most fit when both use half of it.
 */
function nested(operations: readonly Operation[], compares: number): Operation[] {
  const half = operationsMax / 2;
  const groups = operations.slice(0, 1);
  for (let from = 1; from < operations.length; from += half)
    groups.push({ requestTxn: { success: operations.slice(from, from + half) } });
  if (Math.max(groups.length, compares) <= half) return groups;
  throw new AppError(
    "store.too-large",
    `${operations.length} changes and ${compares} conditions do not fit in one transaction`,
  );
}
