// Leader election on a Lease, with client-go's rules and timings.
import { setTimeout as sleep } from "node:timers/promises";
import { ApiException, type CoordinationV1Api, V1MicroTime } from "@kubernetes/client-node";

const leaseSeconds = 15;
const renewWithinMs = 10_000;
const retryMs = 2_000;

/** Resolves when this replica is the leader. It keeps renewing, and exits the process if it cannot. */
export async function becomeLeader(api: CoordinationV1Api, namespace: string, name: string, me: string): Promise<void> {
  let seen: string | undefined;
  let seenAt = 0;

  /** Whether this replica holds the Lease now. */
  const tryOnce = async (): Promise<boolean> => {
    const now = new V1MicroTime();
    const spec = { holderIdentity: me, leaseDurationSeconds: leaseSeconds, acquireTime: now, renewTime: now };
    const lease = await api.readNamespacedLease({ namespace, name }).catch(whenMissing);
    if (lease === undefined) {
      await api.createNamespacedLease({ namespace, body: { metadata: { name }, spec } });
      return true;
    }
    // Clocks of two machines may differ: what counts is for how long the lease has not changed here.
    const { resourceVersion } = lease.metadata ?? {};
    if (resourceVersion !== seen) [seen, seenAt] = [resourceVersion, performance.now()];
    const { holderIdentity, acquireTime } = lease.spec ?? {};
    const isMine = holderIdentity === me;
    const isHeld = holderIdentity !== undefined && holderIdentity !== "";
    if (!isMine && isHeld && performance.now() < seenAt + leaseSeconds * 1000) return false;
    lease.spec = { ...spec, acquireTime: (isMine ? acquireTime : undefined) ?? now };
    await api.replaceNamespacedLease({ namespace, name, body: lease });
    return true;
  };

  while (!(await tryOnce().catch(() => false))) await sleep(retryMs);
  void (async () => {
    for (let renewed = performance.now(); performance.now() < renewed + renewWithinMs; await sleep(retryMs))
      if (await tryOnce().catch(() => false)) renewed = performance.now();
    process.stderr.write("the lease is lost\n");
    process.exit(1);
  })();
}

function whenMissing(error: unknown): undefined {
  if (error instanceof ApiException && error.code === 404) return undefined;
  throw error;
}
