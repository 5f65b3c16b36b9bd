// What a node may do to pods: create mirror pods that reference no API objects, and update the status of, evict and
// delete its own pods.
import {
  childAt,
  jsonEqual,
  type KubeObject,
  mirrorAnnotation,
  notFound,
  objectsAt,
  referencedResource,
  stringAt,
} from "@keelson/api";
import type { AdmissionRequest } from "../admission.ts";
import type { CheckContext, Verdict } from "./check.ts";

export function checkPod(request: AdmissionRequest, context: CheckContext): Promise<Verdict> | Verdict {
  const { operation, subresource, object, old } = request;
  const { node, who } = context;
  if (subresource === "status") return checkStatus(request, context);
  if (subresource === "eviction") return checkEviction(request, context);
  if (subresource !== "")
    return `unexpected pod subresource ${JSON.stringify(subresource)}, only 'status' and 'eviction' are allowed`;
  if (operation === "CREATE") return checkMirrorPod(object, context);
  if (operation !== "DELETE")
    return `unexpected operation ${JSON.stringify(operation)}, ${who} can only create and delete mirror pods`;
  return nodeOf(old ?? object) === node ? undefined : `${who} can only delete pods with spec.nodeName set to itself`;
}

export function nodeOf(object: KubeObject | undefined): string {
  return stringAt(object, "spec", "nodeName");
}

function checkStatus({ object, old }: AdmissionRequest, { node, who }: CheckContext): Verdict {
  if (nodeOf(old) !== node) return `${who} can only update pod status for pods with spec.nodeName set to itself`;
  // Labels decide which Services and policies a pod belongs to.
  if (!jsonEqual(object.metadata.labels ?? {}, old?.metadata.labels ?? {}))
    return `${who} cannot update labels through pod status`;
  const [now, was] = [childAt(object, "status"), childAt(old, "status")];
  if (!jsonEqual(objectsAt(now, "resourceClaimStatuses"), objectsAt(was, "resourceClaimStatuses")))
    return `${who} cannot update resource claim statuses`;
  if (!jsonEqual(childAt(now, "extendedResourceClaimStatus"), childAt(was, "extendedResourceClaimStatus")))
    return `${who} cannot update extended resource claim status`;
  return undefined;
}

/** Runs before the eviction consumes any disruption budget. */
async function checkEviction(request: AdmissionRequest, { node, lookup }: CheckContext): Promise<Verdict> {
  const pod = await lookup.get(`/registry/pods/${request.namespace}/${request.name}`);
  if (pod === undefined) return notFound(request.kind, request.name);
  return nodeOf(pod) === node ? undefined : `node ${node} can only evict pods with spec.nodeName set to itself`;
}

async function checkMirrorPod(pod: KubeObject, context: CheckContext): Promise<Verdict> {
  const { node, who } = context;
  if (pod.metadata.annotations?.[mirrorAnnotation] === undefined)
    return `pod does not have "${mirrorAnnotation}" annotation, ${who} can only create mirror pods`;
  if (nodeOf(pod) !== node) return `${who} can only create pods with spec.nodeName set to itself`;
  const refused = await checkOwner(pod, context);
  if (refused !== undefined) return refused;
  // A node may read whatever its pods reference, so a pod created by the node must reference nothing.
  const referenced = referencedResource(pod);
  return referenced === undefined ? undefined : `${who} can not create pods that reference ${referenced}`;
}

/** A mirror pod with another owner would be counted as a replica of that owner. */
async function checkOwner(pod: KubeObject, { node, who, lookup }: CheckContext): Promise<Verdict> {
  const [owner, ...others] = pod.metadata.ownerReferences ?? [];
  if (others.length > 0) return `${who} can only create pods with a single owner reference set to itself`;
  if (owner?.apiVersion !== "v1" || owner.kind !== "Node" || owner.name !== node)
    return `${who} can only create pods with an owner reference set to itself`;
  if (owner.controller !== true) return `${who} can only create pods with a controller owner reference set to itself`;
  if (owner.blockOwnerDeletion === true) return `${who} must not set blockOwnerDeletion on an owner reference`;
  const stored = await lookup.get(`/registry/minions/${node}`);
  if (stored === undefined) return notFound({ group: "", resource: "nodes" }, node);
  const { uid = "" } = stored.metadata;
  return owner.uid === uid ? undefined : `node ${node} UID mismatch: expected ${owner.uid} got ${uid}`;
}
