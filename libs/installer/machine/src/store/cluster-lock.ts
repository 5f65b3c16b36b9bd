// The lock that lets one lifecycle command at a time change or restart members: a key under a store lease. It needs no
// API server, passes no admission webhook, and expires without anyone's wall clock. A holder that is paused or cut off
// loses it without noticing, so its writes compare the key's revision, and it checks the lock before any other change.
import { setTimeout as sleep } from "node:timers/promises";
import { AppError, must, text, utf8 } from "@keelson/base";
import { etcdErrors } from "@keelson/etcd";
import { type LockAttempt, lockLost } from "@keelson/lifecycle";
import { type RpcChannel, RpcError, rpcStatus } from "@keelson/ports";
import { Deadline } from "@keelson/supervisor";
import { etcdserverpb } from "@keelson/wire";
import { majorityRuns } from "./membership.ts";
import { isCallFailure, type StoreAccess, storeCall, withQuorum } from "./store-access.ts";

const { CompareResult, CompareTarget, KV, Lease } = etcdserverpb;

export const clusterLockKey = "/keelson/lifecycle-lock";
const leaseSeconds = 30;
const renewMs = 5_000;
/** An election is over within this. */
const quorumLimitMs = 6_000;
/** While a majority of the voters runs, an election can only be slow. */
const slowQuorumLimitMs = 60_000;
const retryMs = 250;

export type LockStore = {
  readonly withQuorum: <T>(use: (channel: RpcChannel) => Promise<T>) => Promise<T>;
  readonly majorityRuns: () => Promise<boolean>;
};

export type ClusterLockAttempt = ClusterLock | Exclude<LockAttempt, { readonly kind: "acquired" }>;

/** `fence` is a comparison that succeeds for as long as the lock is this holder's. */
type Tenure = { readonly fence: Partial<etcdserverpb.Compare>; readonly lease: bigint | undefined };

export function lockStoreAt(access: StoreAccess): LockStore {
  return { withQuorum: (use) => withQuorum(access, use), majorityRuns: () => majorityRuns(access) };
}

/** `name` is the key of another lock of this kind. Throws AppError `machine.not-now` if the store stays overloaded. */
export async function tryClusterLock(
  store: LockStore,
  holder: string,
  name = clusterLockKey,
): Promise<ClusterLockAttempt> {
  const outcome = await awaitQuorum(store, (channel) => acquire(channel, utf8(name), holder));
  if (outcome === undefined) return { kind: "no-quorum" };
  return typeof outcome === "string" ? { kind: "held", holder: outcome } : new ClusterLock(store, outcome);
}

export class ClusterLock {
  readonly kind = "acquired";
  readonly #store: LockStore;
  readonly #tenure: Tenure;
  readonly #renewal: NodeJS.Timeout;

  constructor(store: LockStore, tenure: Tenure) {
    this.#store = store;
    this.#tenure = tenure;
    this.#renewal = setInterval(() => void this.#withLease(renew), renewMs).unref();
  }

  async check(): Promise<"held" | "lost" | "no-quorum"> {
    const isHeld = await awaitQuorum(this.#store, (channel) => this.#isHeld(channel));
    if (isHeld === undefined) return "no-quorum";
    return isHeld ? "held" : "lost";
  }

  /** Throws AppError `machine.not-now` unless the lock is held, and what the call throws. */
  async confirm(channel: RpcChannel): Promise<void> {
    if (!(await this.#isHeld(channel))) throw lockLost();
  }

  /**
   * Sets a key that only the lock's holder writes, or deletes it if `value` is undefined. It throws like `confirm`, and can be
   * repeated: an attempt that arrives late cannot undo a later write, because it also compares the key's own revision.
   */
  async write(channel: RpcChannel, key: Uint8Array, value: Uint8Array | undefined): Promise<void> {
    const [current] = (await channel.unary(KV.Range, { key, keysOnly: true }, storeCall)).kvs;
    const compare = [this.#tenure.fence, isAtRevision(key, current?.modRevision ?? 0)];
    const success = [value === undefined ? { requestDeleteRange: { key } } : { requestPut: { key, value } }];
    if ((await channel.unary(KV.Txn, { compare, success }, storeCall)).succeeded) return;
    await this.confirm(channel);
    throw new AppError("machine.no-store", `an earlier write of ${text(key)} arrived late`, { retryable: true });
  }

  async release(): Promise<void> {
    clearInterval(this.#renewal);
    await this.#withLease((channel, ID) => channel.unary(Lease.LeaseRevoke, { ID }, storeCall));
  }

  /** Renews first, so that the caller has a whole lease for what it does next. */
  async #isHeld(channel: RpcChannel): Promise<boolean> {
    const { fence, lease } = this.#tenure;
    if (lease !== undefined && !(await renew(channel, lease))) return false;
    // A transaction without a linearizable read would be answered from one member's state.
    const success = [{ requestRange: { key: fence.key, countOnly: true } }];
    return (await channel.unary(KV.Txn, { compare: [fence], success }, storeCall)).succeeded;
  }

  /** If the call fails, the lease expires, which the next check finds out. */
  async #withLease(use: (channel: RpcChannel, lease: bigint) => Promise<unknown>): Promise<void> {
    const { lease } = this.#tenure;
    if (lease !== undefined) await this.#store.withQuorum((channel) => use(channel, lease)).catch(() => undefined);
  }
}

/** Repeats `use` through an election. Resolves with undefined if the store has no quorum. */
async function awaitQuorum<T>(store: LockStore, use: (channel: RpcChannel) => Promise<T>): Promise<T | undefined> {
  const quickUntilMs = performance.now() + quorumLimitMs;
  const deadline = new Deadline(slowQuorumLimitMs);
  for (;;) {
    try {
      return await store.withQuorum(use);
    } catch (error) {
      if (!isCallFailure(error)) throw error;
      // An overloaded store may well have a quorum, which a command without the lock could cost it.
      if (error instanceof RpcError && error.status === rpcStatus.resourceExhausted) {
        if (deadline.hasPassed())
          throw new AppError("machine.not-now", `the store is overloaded (${error.message}): try again`, {
            cause: error,
          });
      } else if (deadline.hasPassed() || (performance.now() > quickUntilMs && !(await store.majorityRuns())))
        return undefined;
      await sleep(retryMs);
    }
  }
}

/** Resolves with the name of the other holder, if there is one. */
async function acquire(channel: RpcChannel, key: Uint8Array, holder: string): Promise<Tenure | string> {
  const [current] = (await channel.unary(KV.Range, { key }, storeCall)).kvs;
  if (current !== undefined && text(current.value) !== holder) return text(current.value);
  const seen = current?.modRevision ?? 0;
  try {
    const { ID: lease } = await channel.unary(Lease.LeaseGrant, { TTL: leaseSeconds }, storeCall);
    const success = [{ requestPut: { key, value: utf8(holder), lease } }];
    const { succeeded, header } = await channel.unary(
      KV.Txn,
      { compare: [isAtRevision(key, seen)], success },
      storeCall,
    );
    return succeeded
      ? { fence: isAtRevision(key, must(header, "a response has a header").revision), lease }
      : "another machine";
  } catch (error) {
    if (!(error instanceof RpcError) || error.message !== etcdErrors.noSpace.text) throw error;
    // A full store takes no key, and raising its quota needs a restart. So the command goes on while nobody else has the lock.
    return { fence: { ...isAtRevision(key, seen + 1), result: CompareResult.LESS }, lease: undefined };
  }
}

function isAtRevision(key: Uint8Array, modRevision: number): Tenure["fence"] {
  return { key, target: CompareTarget.MOD, result: CompareResult.EQUAL, modRevision };
}

/** Resolves with false if the lease has expired. */
async function renew(channel: RpcChannel, lease: bigint): Promise<boolean> {
  const stream = channel.stream(Lease.LeaseKeepAlive, storeCall);
  stream.send({ ID: lease });
  stream.end();
  for await (const { TTL } of stream.responses) return TTL > 0;
  throw new AppError("machine.no-store", "the store did not answer the renewal of a lease", { retryable: true });
}
