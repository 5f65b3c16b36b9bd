// The writes to resource claims: the allocation and reservation before a pod is bound, and the release of an
// allocation that keeps a pod from being scheduled. Each is conditional on the version of the claim that was read.
import {
  type AllocationResult,
  claimFinalizer,
  formatTime,
  isReservedFor,
  keyOf,
  type Node,
  type ResourceResourceClaim as ResourceClaim,
  resourceClaimsOf,
  resources,
} from "@keelson/api";
import { AppError, type Prng } from "@keelson/base";
import type { ApiOutcome } from "@keelson/control";
import type { Scope } from "@keelson/ports";
import { untilStopped } from "@keelson/process";
import { type ClaimPlan, planClaims, type PodInfo } from "@keelson/scheduling";
import type { BinderWorld } from "./binder.ts";
import type { DeviceFollower } from "./device-follower.ts";
import { claimWriteAttemptsMax, uncertainAllocationMs } from "./limits.ts";

export type ClaimWorld = {
  readonly binder: BinderWorld;
  readonly devices: DeviceFollower;
  readonly scope: Scope;
  readonly prng: Prng;
};

const claims = resources.resourceclaims;

/**
 * Allocates the pod's claims on the node and reserves them for it. Returns what went wrong, if anything. Call it in the
 * turn of the decision: the devices count as allocated before it first waits.
 */
export async function reserveClaims(world: ClaimWorld, pod: PodInfo, node: Node): Promise<string | undefined> {
  const { binder, devices, prng, scope } = world;
  const planned = planClaims(pod, node, devices);
  if (typeof planned === "string") return planned;
  const plans = planned.map(({ claim, allocation }) => ({ claim, allocation: withShareIds(allocation, prng) }));
  const release = devices.assume(plans);
  let [revision, holdMs] = [0, 0];
  try {
    for (const plan of plans) revision = Math.max(revision, await reserve(binder, plan, pod));
    return undefined;
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    // A write whose response was lost may still take effect, so its devices must not go to another claim yet.
    if (error.code !== "scheduler.claim-refused") holdMs = uncertainAllocationMs;
    return error.message;
  } finally {
    if (scope.stopped) release();
    else
      scope.run("release assumed devices", async () => {
        await Promise.all([untilStopped(scope, devices.reached(revision)), holdMs > 0 && scope.sleep(holdMs)]);
        release();
      });
  }
}

/** Returns the claim's revision afterwards. */
async function reserve(world: BinderWorld, { claim: planned, allocation }: ClaimPlan, pod: PodInfo): Promise<number> {
  const { authority, client, clock } = world;
  const refused = (why: string): AppError =>
    new AppError("scheduler.claim-refused", `ResourceClaim ${keyOf(planned)}: ${why}`, { retryable: true });
  const cause = { why: `for pod ${pod.key}` };
  let outcome: ApiOutcome<ResourceClaim> = await client.get(claims, keyOf(planned));
  for (let attempt = 0; attempt < claimWriteAttemptsMax; attempt++) {
    if (!outcome.ok && outcome.status.code === 409) outcome = await client.get(claims, keyOf(planned));
    if (!outcome.ok) throw refused(outcome.status.message);
    const claim: ResourceClaim = outcome.object;
    const { metadata, status = {} } = claim;
    if (metadata.uid !== planned.metadata.uid) throw refused("it was replaced");
    if (devicesOf(status.allocation ?? allocation) !== devicesOf(allocation)) throw refused("it has other devices now");
    if (isReservedFor(claim, pod.uid)) return Number(metadata.resourceVersion);
    if (status.allocation === undefined && metadata.finalizers?.includes(claimFinalizer) !== true) {
      const finalizers = [...(metadata.finalizers ?? []), claimFinalizer];
      outcome = await client.update(claims, { ...claim, metadata: { ...metadata, finalizers } }, { authority, cause });
      continue;
    }
    const next = {
      ...status,
      allocation: status.allocation ?? { ...allocation, allocationTimestamp: formatTime(clock.wallMs()) },
      reservedFor: [...(status.reservedFor ?? []), { resource: "pods", name: pod.name, uid: pod.uid }],
    };
    outcome = await client.update(claims, { ...claim, status: next }, { authority, cause, subresource: "status" });
    if (outcome.ok) return Number(outcome.object.metadata.resourceVersion);
  }
  throw refused("it keeps changing");
}

/** Deallocates the claims that tie an unschedulable pod to some nodes, if no other pod uses them. */
export async function releaseClaims(
  { binder, devices }: Pick<ClaimWorld, "binder" | "devices">,
  pod: PodInfo,
): Promise<void> {
  for (const { key = "" } of resourceClaimsOf(pod.pod)) {
    const claim = devices.claim(key);
    if (claim?.status?.allocation?.nodeSelector === undefined) continue;
    if (claim.metadata.finalizers?.includes(claimFinalizer) !== true) continue;
    if (!isReservedFor(claim, pod.uid) || claim.status.reservedFor?.length !== 1) continue;
    const options = { authority: binder.authority, subresource: "status", cause: { why: `${pod.key} fits no node` } };
    // After a conflict, the claim's change requeues the pod.
    await binder.client.update(claims, { ...claim, status: {} }, options);
  }
}

function devicesOf({ devices }: AllocationResult): string {
  return (devices?.results ?? []).map(({ driver, pool, device, shareID }) => [driver, pool, device, shareID]).join();
}

function withShareIds(allocation: AllocationResult, prng: Prng): AllocationResult {
  const hex = (digits: number): string => Array.from({ length: digits }, () => prng.below(16).toString(16)).join("");
  const results = (allocation.devices?.results ?? []).map((result) =>
    result.shareID === "" ? { ...result, shareID: `${hex(8)}-${hex(4)}-4${hex(3)}-8${hex(3)}-${hex(12)}` } : result,
  );
  return { ...allocation, devices: { ...allocation.devices, results } };
}
