// Creates a pod's ResourceClaims from their templates and records their names in its status. For a pod that was bound
// without the scheduler, it also reserves the claims that are already allocated.
import {
  type Action,
  type EventNote,
  idlePlan,
  isReservedFor,
  keyOf,
  type ObjectKey,
  type ObjectView,
  type Plan,
  type PlanContext,
  type Pod,
  type ResourceResourceClaim as ResourceClaim,
  resourceClaimsOf,
  type ResourceClaimTemplate,
  resources,
} from "@keelson/api";
import { eventAbout } from "../shared/events.ts";
import { generatedName } from "../shared/names.ts";
import { controllerReference } from "../shared/owners.ts";
import { isActive } from "../shared/pods.ts";

const claims = resources.resourceclaims;

/** On a generated claim: its name in the pod's spec. */
export const podClaimAnnotation = "resource.kubernetes.io/pod-claim-name";

/** Reconciles one Pod. */
export function planPodClaims(view: ObjectView, key: ObjectKey, { prng }: PlanContext): Plan {
  const pod = view.get(resources.pods, key);
  if (pod === undefined || !isActive(pod)) return idlePlan();
  const { namespace = "", name: podName = "", uid = "" } = pod.metadata;
  const owned = view.by(claims, "owner", uid);
  const [actions, events] = [[] as Action[], [] as EventNote[]];
  const found: { readonly name: string; readonly resourceClaimName: string | undefined }[] = [];
  for (const { name } of resourceClaimsOf(pod).filter((ref) => ref.key === undefined)) {
    const failed = (why: string): EventNote =>
      eventAbout(resources.pods, pod, {
        type: "Warning",
        reason: "FailedResourceClaimCreation",
        message: `PodResourceClaim ${name}: ${why}`,
      });
    const existing = owned.find(({ metadata }) => metadata.annotations?.[podClaimAnnotation] === name);
    const templateName = pod.spec?.resourceClaims?.find((entry) => entry.name === name)?.resourceClaimTemplateName;
    const template = view.get(resources.resourceclaimtemplates, `${namespace}/${templateName}`);
    if (existing !== undefined) found.push({ name, resourceClaimName: existing.metadata.name });
    else if (template === undefined) events.push(failed(`resource claim template "${templateName}" not found`));
    else {
      const object = claimFrom(template, pod, { name, claimName: generatedName(`${podName}-${name}-`, prng) });
      actions.push({ verb: "create", type: claims, object, failureEvent: failed("create ResourceClaim: {error}") });
    }
  }
  if (found.length > 0) {
    const resourceClaimStatuses = [...(pod.status?.resourceClaimStatuses ?? []), ...found];
    const patch = { metadata: { uid }, status: { resourceClaimStatuses } };
    actions.push({ verb: "patch", type: resources.pods, key, patchType: "merge", patch, subresource: "status" });
  }
  if ((pod.spec?.nodeName ?? "") !== "") actions.push(...reservations(view, pod));
  const why = actions.length === 0 ? "" : `${keyOf(pod)} needs its resource claims`;
  return { steps: actions.length === 0 ? [] : [actions], events, why };
}

function claimFrom(
  { spec }: ResourceClaimTemplate,
  pod: Pod,
  names: { name: string; claimName: string },
): ResourceClaim {
  // The claim is released only after its pod has gone, so it must not hold up a foreground deletion of that pod.
  const { blockOwnerDeletion: _blocks, ...owner } = controllerReference(resources.pods, pod);
  return {
    apiVersion: "resource.k8s.io/v1",
    kind: "ResourceClaim",
    metadata: {
      name: names.claimName,
      namespace: pod.metadata.namespace ?? "",
      ...(spec.metadata?.labels === undefined ? {} : { labels: spec.metadata.labels }),
      annotations: { ...spec.metadata?.annotations, [podClaimAnnotation]: names.name },
      ownerReferences: [owner],
    },
    spec: spec.spec,
  };
}

function reservations(view: ObjectView, pod: Pod): readonly Action[] {
  const { name = "", uid = "" } = pod.metadata;
  return [...new Set(resourceClaimsOf(pod).map(({ key = "" }) => key))].flatMap((key): Action[] => {
    const claim = view.get(claims, key);
    if (claim?.status?.allocation === undefined || isReservedFor(claim, uid)) return [];
    const reservedFor = [...(claim.status.reservedFor ?? []), { resource: "pods", name, uid }];
    const object: ResourceClaim = { ...claim, status: { ...claim.status, reservedFor } };
    return [{ verb: "update", type: claims, object, subresource: "status" }];
  });
}
