// What rollouts keep in the store, outside /registry, where no Kubernetes client can read or write it: the unfinished rollout,
// and the cross-signed CAs by which machines follow CA rotations.
import { AppError, messageOf, prefixEnd, text, utf8 } from "@keelson/base";
import type { Rollout } from "@keelson/lifecycle";
import { fingerprintOf } from "@keelson/pki";
import type { RpcChannel } from "@keelson/ports";
import { etcdserverpb } from "@keelson/wire";
import { retrying } from "../api/api-access.ts";
import type { ClusterLock } from "../store/cluster-lock.ts";
import { rolloutKey } from "../store/rollout-keys.ts";
import { isCallFailure, isLockFailure, type StoreAccess, storeCall, withQuorum } from "../store/store-access.ts";
import { crossSignedCasMax } from "./limits.ts";

const { KV } = etcdserverpb;

const crossSignedPrefix = "/keelson/rollout/cross-signed-cas/";

export async function readRollout(access: StoreAccess): Promise<Rollout | undefined> {
  const { kvs } = await call(access, (channel) => channel.unary(KV.Range, { key: utf8(rolloutKey) }, storeCall));
  return kvs[0] && (JSON.parse(text(kvs[0].value)) as Rollout);
}

/** Undefined ends the rollout. Throws AppError `machine.not-now` if the coordinator has lost `lock`. */
export function writeRollout(access: StoreAccess, lock: ClusterLock, rollout: Rollout | undefined): Promise<void> {
  return call(access, (channel) => lock.write(channel, utf8(rolloutKey), rollout && utf8(JSON.stringify(rollout))));
}

/** The newest ones. */
export async function readCrossSigned(access: StoreAccess): Promise<readonly string[]> {
  const key = utf8(crossSignedPrefix);
  const { kvs } = await call(access, (channel) =>
    channel.unary(KV.Range, { key, rangeEnd: prefixEnd(key) }, storeCall),
  );
  return kvs
    .toSorted((a, b) => a.createRevision - b.createRevision)
    .slice(-crossSignedCasMax)
    .map(({ value }) => text(value));
}

/** `ca`: the CA that was cross-signed. Each has one entry. */
export async function addCrossSigned(access: StoreAccess, ca: string, crossSigned: string): Promise<void> {
  const request = { key: utf8(`${crossSignedPrefix}${fingerprintOf(ca)}`), value: utf8(crossSigned) };
  await call(access, (channel) => channel.unary(KV.Put, request, storeCall));
}

/** Members restart during a rollout, and each of these calls can be repeated. */
function call<T>(access: StoreAccess, use: (channel: RpcChannel) => Promise<T>): Promise<T> {
  return retrying(() =>
    withQuorum(access, use).catch((error: unknown) => {
      if (!isCallFailure(error) || isLockFailure(error)) throw error;
      throw new AppError("machine.no-store", `the store failed: ${messageOf(error)}`, {
        cause: error,
        retryable: true,
      });
    }),
  );
}
