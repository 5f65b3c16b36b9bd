// The lock that lets one lifecycle command at a time change or restart members: a key under a store lease. It needs no
// API server, passes no admission webhook, and expires without anyone's wall clock.
import { setTimeout as sleep } from "node:timers/promises";
import { text, utf8 } from "@keelson/base";
import type { LockAttempt } from "@keelson/lifecycle";
import { type RpcChannel, RpcError, rpcStatus } from "@keelson/ports";
import { Deadline } from "@keelson/supervisor";
import { etcdserverpb } from "@keelson/wire";
import { majorityRuns } from "./membership.ts";
import { isCallFailure, type StoreAccess, storeCall, withQuorum } from "./store-access.ts";

const { CompareResult, CompareTarget, KV, Lease } = etcdserverpb;

const clusterLockKey = "/keelson/lifecycle-lock";
const leaseSeconds = 30;
const renewMs = 5_000;
/** An election is over within this. */
const quorumLimitMs = 6_000;
/** While a majority of the voters runs, an election can only be slow. */
const slowQuorumLimitMs = 60_000;
const retryMs = 250;

/** `name`: the key of another lock of this kind. */
export async function tryClusterLock(access: StoreAccess, holder: string, name = clusterLockKey): Promise<LockAttempt> {
  const quickUntilMs = performance.now() + quorumLimitMs;
  const deadline = new Deadline(slowQuorumLimitMs);
  for (;;) {
    try {
      return await withQuorum(access, (channel) => acquire(channel, access, { holder, key: utf8(name) }));
    } catch (error) {
      if (!isCallFailure(error)) throw error;
      // A store that has reached its quota takes no lock, and raising the quota needs a restart.
      if (error instanceof RpcError && error.status === rpcStatus.resourceExhausted)
        return { kind: "acquired", release: () => Promise.resolve() };
      if (deadline.hasPassed() || (performance.now() > quickUntilMs && !(await majorityRuns(access))))
        return { kind: "no-quorum" };
      await sleep(retryMs);
    }
  }
}

async function acquire(
  channel: RpcChannel,
  access: StoreAccess,
  { holder, key }: { readonly holder: string; readonly key: Uint8Array },
): Promise<LockAttempt> {
  const [current] = (await channel.unary(KV.Range, { key }, storeCall)).kvs;
  if (current !== undefined && text(current.value) !== holder) return { kind: "held", holder: text(current.value) };
  const { ID: lease } = await channel.unary(Lease.LeaseGrant, { TTL: leaseSeconds }, storeCall);
  const isUnchanged = {
    key,
    target: CompareTarget.MOD,
    result: CompareResult.EQUAL,
    modRevision: current?.modRevision ?? 0,
  };
  const put = { requestPut: { key, value: utf8(holder), lease } };
  const { succeeded } = await channel.unary(KV.Txn, { compare: [isUnchanged], success: [put] }, storeCall);
  if (!succeeded) return { kind: "held", holder: "another machine" };
  // A call that fails costs at most the rest of the lease.
  const call = (use: (channel: RpcChannel) => Promise<unknown>): Promise<unknown> =>
    withQuorum(access, use).catch(() => undefined);
  const renewal = setInterval(() => void call((open) => renew(open, lease)), renewMs).unref();
  return {
    kind: "acquired",
    release: async () => {
      clearInterval(renewal);
      await call((open) => open.unary(Lease.LeaseRevoke, { ID: lease }, storeCall));
    },
  };
}

async function renew(channel: RpcChannel, lease: bigint): Promise<void> {
  const stream = channel.stream(Lease.LeaseKeepAlive, storeCall);
  stream.send({ ID: lease });
  stream.end();
  for await (const _ of stream.responses) return;
}
