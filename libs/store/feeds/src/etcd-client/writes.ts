// Creates, updates and deletes as transactions that are conditional on the revision they replace.
import { AppError, assert, equalBytes, must, utf8 } from "@keelson/base";
import { etcdserverpb } from "@keelson/wire";
import type { WriteCause } from "../cause.ts";
import type { EtcdClient, StoreEntry } from "./etcd-client.ts";
import type { Transact } from "./transactions.ts";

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
  /**
   * For a create: no other write can have this value, because it holds a random UID that was drawn for it. After a lost
   * response, finding the value in the store then proves that the create took effect.
   */
  readonly isUnique?: boolean;
  /** Part of the same transaction; once it does not hold the write throws `store.fenced`. */
  readonly guard?: StoreGuard | undefined;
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
const equal = etcdserverpb.CompareResult.EQUAL;
const modTarget = etcdserverpb.CompareTarget.MOD;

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
