// The rules of leases: what a grant is given before it is proposed, expiry, renewal, and the LeaseTimeToLive response.
import type { Init } from "@keelson/base";
import type { etcdserverpb } from "@keelson/wire";
import type { LeaseInfo } from "./contract.ts";

/** Fills in what etcd leaves to the server: a random positive id for 0, and the minimum TTL. */
export function prepareLeaseGrant(
  request: etcdserverpb.LeaseGrantRequest,
  options: { readonly minTtlSeconds: number; /** Random positive 63 bits. */ readonly newId: bigint },
): Init<etcdserverpb.LeaseGrantRequest> {
  return { ID: request.ID === 0n ? options.newId : request.ID, TTL: Math.max(request.TTL, options.minTtlSeconds) };
}

/** Whether a lease has reached its deadline. */
export function isDue(lease: LeaseInfo, clusterTimeMs: number): boolean {
  return lease.deadlineMs <= clusterTimeMs;
}

/** The lease after a renewal. One that is past its deadline is not renewed, even if it has not been revoked yet. */
export function renewed(lease: LeaseInfo | undefined, clusterTimeMs: number): LeaseInfo | undefined {
  if (lease === undefined || isDue(lease, clusterTimeMs)) return undefined;
  return { ...lease, deadlineMs: clusterTimeMs + lease.grantedTtlSeconds * 1000 };
}

/** LeaseTimeToLive without header and keys; -1 for a lease that does not exist. */
export function timeToLive(
  lease: LeaseInfo | undefined,
  id: bigint,
  clusterTimeMs: number,
): Init<etcdserverpb.LeaseTimeToLiveResponse> {
  if (lease === undefined) return { ID: id, TTL: -1 };
  const remainingMs = Math.max(lease.deadlineMs - clusterTimeMs, 0);
  return { ID: id, TTL: Math.floor(remainingMs / 1000), grantedTTL: lease.grantedTtlSeconds };
}

/** The lease that a valid grant creates at this cluster time. */
export function granted({ ID, TTL }: etcdserverpb.LeaseGrantRequest, clusterTimeMs: number): LeaseInfo {
  const grantedTtlSeconds = Math.max(TTL, 1);
  return { id: ID, grantedTtlSeconds, deadlineMs: clusterTimeMs + grantedTtlSeconds * 1000 };
}
