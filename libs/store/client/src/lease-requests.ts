// Grants and revokes leases in a way that is safe to repeat after a lost response.
import type { Init } from "@keelson/base";
import { hasStatus, uncertain } from "@keelson/etcd-client";
import { type Entropy, rpcStatus } from "@keelson/ports";
import { etcdserverpb } from "@keelson/wire";
import { type CallOptions, type Connection, isTransient } from "./connection.ts";
import { leaseAttemptMs } from "./limits.ts";

const { LeaseGrant, LeaseKeepAlive, LeaseRevoke } = etcdserverpb.Lease;

/**
 * The client draws the ID, so a repeated grant finds its own lease instead of creating another. If the call fails, a lease may
 * remain that nobody knows, and that expires without keys.
 */
export async function grantLease(
  connection: Connection,
  { TTL, ID: chosenId = 0n }: Init<etcdserverpb.LeaseGrantRequest>,
  { signal }: CallOptions,
): Promise<etcdserverpb.LeaseGrantResponse> {
  // Another client may have chosen the same ID, so its existence would prove nothing.
  if (chosenId !== 0n) return connection.sendOnce(LeaseGrant, { TTL, ID: chosenId }, { signal });
  const ID = drawLeaseId(connection.entropy);
  const options = { signal, firstAttemptMs: leaseAttemptMs };
  try {
    return await connection.repeat(LeaseGrant, { TTL, ID }, options);
  } catch (error) {
    if (!hasStatus(error, rpcStatus.failedPrecondition)) throw error;
    // The lease exists. A renewal tells its TTL, which the store may have raised, or that it has just expired.
    const renewed = await connection.repeat(LeaseKeepAlive, { ID }, options);
    return renewed.TTL > 0 ? { ...renewed, error: "" } : grantLease(connection, { TTL }, { signal });
  }
}

/** A repeated attempt that finds no lease is a success: the lease and its keys are gone. */
export function revokeLease(
  connection: Connection,
  request: Init<etcdserverpb.LeaseRevokeRequest>,
  { signal }: CallOptions,
): Promise<etcdserverpb.LeaseRevokeResponse> {
  let isRepeated = false;
  const options = { signal, firstAttemptMs: leaseAttemptMs, onRepeat: () => (isRepeated = true) };
  return connection.write(LeaseRevoke.path, signal, async () => {
    try {
      return await connection.repeat(LeaseRevoke, request, options);
    } catch (error) {
      if (isRepeated && isLeaseNotFound(error)) return { header: undefined };
      throw isRepeated || isTransient(error) ? uncertain(LeaseRevoke.path, error) : error;
    }
  });
}

export function isLeaseNotFound(error: unknown): boolean {
  return hasStatus(error, rpcStatus.notFound);
}

/** A lease ID is a positive 64-bit integer. */
function drawLeaseId(entropy: Entropy): bigint {
  const { buffer, byteOffset } = entropy.bytes(8);
  return (new DataView(buffer, byteOffset).getBigUint64(0) >> 1n) | 1n;
}
