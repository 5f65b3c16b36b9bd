// Releases a ResourceClaim step by step: the reservations of pods that are done, then the allocation, then the
// finalizer. A claim that was generated for a pod that is done is deleted.
import {
  type Action,
  claimFinalizer,
  controllerOf,
  idlePlan,
  isExtendedResourceClaim,
  isTerminating,
  type ObjectKey,
  type ObjectView,
  type Plan,
  type PlanContext,
  type Pod,
  type ResourceResourceClaim as ResourceClaim,
  resources,
} from "@keelson/api";
import { isFinished } from "../shared/pods.ts";
import { deleteVersion } from "../shared/update.ts";
import { podClaimAnnotation } from "./pod-claims.ts";

const claims = resources.resourceclaims;
const recheckMs = 1_000;
/** The scheduler adds the finalizer just before the allocation, so on its own it is left alone for this long. */
const allocationWaitMs = 30_000;

/** Whether the pod will never run again. */
export function isDone(pod: Pod): boolean {
  return isFinished(pod) || (isTerminating(pod) && (pod.spec?.nodeName ?? "") === "");
}

/** Reconciles one ResourceClaim. */
export function planRelease(view: ObjectView, key: ObjectKey, context: PlanContext): Plan {
  const claim = view.get(claims, key);
  if (claim === undefined) return idlePlan();
  const { metadata, status = {} } = claim;
  const podOf = ({ name, uid }: { readonly name: string; readonly uid: string }): Pod | undefined => {
    const pod = view.get(resources.pods, `${metadata.namespace ?? ""}/${name}`);
    return pod?.metadata.uid === uid ? pod : undefined;
  };
  const consumers = status.reservedFor ?? [];
  const pods = consumers.filter(({ apiGroup = "", resource }) => apiGroup === "" && resource === "pods");
  // A pod that is not in the view may be newer than the view.
  const needsRevision = Number(metadata.resourceVersion ?? 0);
  const isUnknown = pods.some((ref) => podOf(ref) === undefined && !view.gone(resources.pods, ref.uid));
  if (isUnknown && view.revision(resources.pods) < needsRevision)
    return { steps: [], why: "", needsRevision, wakeAtMs: context.nowMs + recheckMs };
  const reservedFor = consumers.filter((ref) => {
    const pod = podOf(ref);
    return !pods.includes(ref) || (pod !== undefined && !isDone(pod));
  });
  const step = (action: Action, why: string): Plan => ({ steps: [[action]], why });
  const setStatus = (next: ResourceClaim["status"], why: string): Plan =>
    step(
      { verb: "update", type: claims, object: { ...claim, status: next } as ResourceClaim, subresource: "status" },
      why,
    );
  const isProtected = metadata.finalizers?.includes(claimFinalizer) === true;
  const hasLostConsumers = reservedFor.length < consumers.length;
  if (
    reservedFor.length === 0 &&
    isProtected &&
    status.allocation !== undefined &&
    (hasLostConsumers || isTerminating(claim))
  )
    return setStatus({}, "no pod uses its devices");
  if (hasLostConsumers) return setStatus({ ...status, reservedFor }, "some of its pods are done");
  if (reservedFor.length > 0) return idlePlan();
  if (isProtected && status.allocation === undefined && isTerminating(claim)) return unprotect(claim);
  const isGenerated = metadata.annotations?.[podClaimAnnotation] !== undefined || isExtendedResourceClaim(claim);
  const owner = isGenerated ? controllerOf(claim) : undefined;
  const ownerPod = owner === undefined ? undefined : podOf(owner);
  if (ownerPod !== undefined && isDone(ownerPod) && !isTerminating(claim))
    return step(deleteVersion(claims, claim), "its pod is done");
  if (!isProtected || status.allocation !== undefined) return idlePlan();
  const waitMs = (view.seenMs(claims, key) ?? 0) + allocationWaitMs - context.monoMs;
  return waitMs > 0 ? { ...idlePlan(), wakeAtMs: context.nowMs + waitMs } : unprotect(claim);
}

function unprotect(claim: ResourceClaim): Plan {
  const finalizers = claim.metadata.finalizers?.filter((name) => name !== claimFinalizer);
  const object: ResourceClaim = { ...claim, metadata: { ...claim.metadata, finalizers } };
  return { steps: [[{ verb: "update", type: claims, object }]], why: "it is not allocated" };
}
