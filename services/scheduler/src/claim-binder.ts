// The writes to resource claims: the allocation and reservation before a pod is bound, and the release of an
// allocation that keeps a pod from being scheduled. Each is conditional on the version of the claim that was read.
import {
  type AllocationResult,
  claimFinalizer,
  formatTime,
  isReservedFor,
  jsonEqual,
  keyOf,
  type Node,
  parseTime,
  type ResourceResourceClaim as ResourceClaim,
  resourceClaimsOf,
  resources,
} from "@keelson/api";
import { AppError, type Prng } from "@keelson/base";
import type { ApiOutcome } from "@keelson/control";
import type { Scope } from "@keelson/ports";
import { untilStopped } from "@keelson/process";
import {
  type ClaimPlan,
  deviceBindingTimeoutMs,
  deviceReadiness,
  planClaims,
  type PodInfo,
  type SchedulingProfile,
} from "@keelson/scheduling";
import { type BinderWorld, sendStatus } from "./binder.ts";
import type { DeviceFollower } from "./device-follower.ts";
import { claimWriteAttemptsMax, uncertainAllocationMs } from "./limits.ts";
import type { SchedulerMetrics } from "./metrics.ts";

export type ClaimWorld = {
  readonly binder: BinderWorld;
  readonly devices: DeviceFollower;
  readonly scope: Scope;
  readonly prng: Prng;
  readonly profile: SchedulingProfile;
  readonly metrics: SchedulerMetrics;
};

export type ClaimOutcome =
  | { readonly kind: "ready" }
  /** The claims are reserved, but a device does not meet its binding conditions yet. It has `waitMs` left. */
  | { readonly kind: "waiting"; readonly waitMs: number }
  | { readonly kind: "failed"; readonly message: string };

const claims = resources.resourceclaims;

/**
 * Allocates the pod's claims on the node and reserves them for it. Call it in the turn of the decision: the devices count
 * as allocated before it first waits.
 */
export async function reserveClaims(world: ClaimWorld, pod: PodInfo, node: Node): Promise<ClaimOutcome> {
  const { binder, devices, prng, profile } = world;
  const planned = planClaims(pod, node, devices);
  if (typeof planned === "string") return { kind: "failed", message: planned };
  const plans = planned.map((plan) => ({ ...plan, allocation: withShareIds(plan.allocation, prng) }));
  const nowMs = binder.clock.wallMs();
  let untilMs = Infinity;
  try {
    for (const plan of plans) {
      const { claim, allocation } = plan;
      const status = { ...claim.status, allocation };
      const readiness = deviceReadiness({ status }, nowMs, profile.bindingTimeoutMs ?? deviceBindingTimeoutMs);
      if (readiness.status === "pending") untilMs = Math.min(untilMs, readiness.untilMs);
      else if (readiness.status !== "success") {
        observeWait(world, [plan], readiness.status);
        await giveUp(binder, claim, { pod, why: readiness.message });
        throw refused(claim, readiness.message);
      }
    }
    await writePlans(world, plans, pod);
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    return { kind: "failed", message: error.message };
  }
  if (untilMs !== Infinity) return { kind: "waiting", waitMs: untilMs - binder.clock.wallMs() };
  observeWait(world, plans, "success");
  return { kind: "ready" };
}

/** Throws AppError. */
async function writePlans(world: ClaimWorld, plans: readonly ClaimPlan[], pod: PodInfo): Promise<void> {
  const { binder, devices, scope } = world;
  const release = devices.assume(plans);
  let [revision, holdMs] = [0, 0];
  try {
    for (const plan of plans) {
      const claim = plan.claim.metadata.uid === undefined ? await create(world, plan.claim) : plan.claim;
      revision = Math.max(revision, await reserve(binder, { ...plan, claim }, pod));
    }
  } catch (error) {
    // A write whose response was lost may still take effect, so its devices must not go to another claim yet.
    if (error instanceof AppError && error.code !== "scheduler.claim-refused") holdMs = uncertainAllocationMs;
    throw error;
  } finally {
    if (scope.stopped) release();
    else
      scope.run("release assumed devices", async () => {
        await Promise.all([untilStopped(scope, devices.reached(revision)), holdMs > 0 && scope.sleep(holdMs)]);
        release();
      });
  }
  await recordExtendedClaim(binder, plans, pod);
}

/** Creates the claim for a pod's extended resources. It holds no devices yet, so a lost response is a plain failure. */
async function create({ binder, metrics }: ClaimWorld, claim: ResourceClaim): Promise<ResourceClaim> {
  const options = { authority: binder.authority, cause: { why: "its pod requests extended resources" } };
  try {
    const outcome = await binder.client.create(claims, claim, options);
    if (!outcome.ok) throw new AppError("scheduler.claim-refused", outcome.status.message);
    metrics.claimCreated("success");
    return outcome.object;
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    metrics.claimCreated("failure");
    throw refused(claim, error.message);
  }
}

/** Returns the claim's revision afterwards. */
async function reserve(world: BinderWorld, { claim: planned, allocation }: ClaimPlan, pod: PodInfo): Promise<number> {
  const { authority, client, clock } = world;
  const cause = { why: `for pod ${pod.key}` };
  let outcome: ApiOutcome<ResourceClaim> = await client.get(claims, keyOf(planned));
  for (let attempt = 0; attempt < claimWriteAttemptsMax; attempt++) {
    if (!outcome.ok && outcome.status.code === 409) outcome = await client.get(claims, keyOf(planned));
    if (!outcome.ok) throw refused(planned, outcome.status.message);
    const claim: ResourceClaim = outcome.object;
    const { metadata, status = {} } = claim;
    if (metadata.uid !== planned.metadata.uid) throw refused(planned, "it was replaced");
    if (devicesOf(status.allocation ?? allocation) !== devicesOf(allocation))
      throw refused(planned, "it has other devices now");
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
  throw refused(planned, "it keeps changing");
}

/** Tells the kubelet which devices belong to which container. */
async function recordExtendedClaim(world: BinderWorld, plans: readonly ClaimPlan[], pod: PodInfo): Promise<void> {
  const plan = plans.find(({ mappings }) => mappings !== undefined);
  if (plan === undefined) return;
  const wanted = { resourceClaimName: plan.claim.metadata.name, requestMappings: plan.mappings };
  if (jsonEqual(wanted, pod.pod.status?.extendedResourceClaimStatus)) return;
  const outcome = await sendStatus(world, pod, { extendedResourceClaimStatus: wanted });
  if (!outcome.ok) throw new AppError("scheduler.status-refused", outcome.status.message, { retryable: true });
}

/** Counts the end of a wait for binding conditions, once for each driver that has any. */
function observeWait({ binder, metrics, profile }: ClaimWorld, plans: readonly ClaimPlan[], status: string): void {
  const nowMs = binder.clock.wallMs();
  const waitedMs = new Map<string, number>();
  for (const { allocation } of plans)
    for (const { driver, bindingConditions = [] } of allocation.devices?.results ?? [])
      if (bindingConditions.length > 0)
        waitedMs.set(driver, nowMs - (parseTime(allocation.allocationTimestamp) ?? nowMs));
  for (const [driver, ms] of waitedMs) metrics.devicesAwaited({ profile: profile.schedulerName, driver, status }, ms);
}

/**
 * Deallocates the claims that tie an unschedulable pod to some nodes, if no other pod uses them. The claim for its
 * extended resources is deleted, since another node may need other requests.
 */
export async function releaseClaims(
  { binder, devices }: Pick<ClaimWorld, "binder" | "devices">,
  pod: PodInfo,
): Promise<void> {
  const why = `${pod.key} fits no node`;
  const extended = devices.extendedClaimOf(pod);
  if (extended !== undefined && typeof extended.metadata.deletionTimestamp !== "string") {
    // The resource claim controller removes the finalizer once the claim is not reserved.
    const options = { uid: extended.metadata.uid, authority: binder.authority, cause: { why } };
    if (await giveUp(binder, extended, { pod, why })) await binder.client.delete(claims, keyOf(extended), options);
  }
  for (const { key = "", name } of resourceClaimsOf(pod.pod)) {
    const claim = name === "" ? undefined : devices.claim(key);
    if (claim?.status?.allocation?.nodeSelector === undefined) continue;
    if (!isReservedFor(claim, pod.uid) || claim.status.reservedFor?.length !== 1) continue;
    // After a conflict, the claim's change requeues the pod.
    if (isAllocatedByScheduler(claim)) await giveUp(binder, claim, { pod, why });
  }
}

/** Removes the pod's reservation, and with the last one the allocation. Returns false if the write was rejected. */
async function giveUp(
  { authority, client }: BinderWorld,
  claim: ResourceClaim,
  { pod, why }: { readonly pod: PodInfo; readonly why: string },
): Promise<boolean> {
  const reservedFor = claim.status?.reservedFor?.filter(({ uid }) => uid !== pod.uid) ?? [];
  const deallocates = reservedFor.length === 0 && isAllocatedByScheduler(claim);
  if (!deallocates && !isReservedFor(claim, pod.uid)) return true;
  const status = deallocates ? {} : { ...claim.status, reservedFor };
  return (await client.update(claims, { ...claim, status }, { authority, subresource: "status", cause: { why } })).ok;
}

function isAllocatedByScheduler({ metadata, status }: ResourceClaim): boolean {
  return status?.allocation !== undefined && metadata.finalizers?.includes(claimFinalizer) === true;
}

function refused(claim: ResourceClaim, why: string): AppError {
  return new AppError("scheduler.claim-refused", `ResourceClaim ${keyOf(claim)}: ${why}`, { retryable: true });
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
