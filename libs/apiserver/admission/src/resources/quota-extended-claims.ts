// The scheduler creates a ResourceClaim for a pod's extended resources that a DeviceClass provides. The pod has been charged
// for them, so one such claim per pod is charged only for what goes beyond that.
import { controllerOf, isExtendedResourceClaim, type KubeObject, type Pod } from "@keelson/api";
import { type Amounts, subtractAmounts } from "./amounts.ts";
import { usageOf } from "./quota-usage.ts";

/**
 * Those of a namespace's claims that stand for a pod's extended resources, each with its pod. Anyone can write the annotation
 * and the owner reference, so the pod must agree: its status names the claim, or it is not bound yet and this is its first.
 */
export function podsOfExtendedClaims(
  claims: readonly KubeObject[],
  listPods: () => readonly KubeObject[],
): ReadonlyMap<KubeObject, KubeObject> {
  const found = new Map<KubeObject, KubeObject>();
  const annotated = claims.filter(isExtendedResourceClaim);
  if (annotated.length === 0) return found;
  const unmatched = new Map(listPods().map((pod) => [pod.metadata.uid, pod]));
  for (const claim of annotated) {
    const pod = unmatched.get(controllerOf(claim)?.uid ?? "");
    if (pod === undefined) continue;
    const { spec, status } = pod as Pod;
    const named = status?.extendedResourceClaimStatus?.resourceClaimName;
    if (named === undefined ? (spec?.nodeName ?? "") !== "" : named !== claim.metadata.name) continue;
    found.set(claim, pod);
    unmatched.delete(pod.metadata.uid);
  }
  return found;
}

/** A claim's usage without what its pod, if it has one, is charged under the same names. */
export function usageBeyondPod(usage: Amounts, pod: KubeObject | undefined, nowMs: number): Amounts {
  if (pod === undefined) return usage;
  const rest = subtractAmounts(usage, usageOf({ group: "", resource: "pods" }, pod, nowMs));
  return new Map([...rest].filter(([, amount]) => amount.nanos > 0n));
}
