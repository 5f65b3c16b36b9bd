// The Node authorizer. A kubelet has the permissions of the system:node role, limited to the Secrets, ConfigMaps,
// claims, volumes, ResourceClaims and tokens used by pods bound to its node, and to its own pods, Node, Lease, CSINode,
// ResourceSlices, VolumeAttachments and local volumes.
import { startsWithBytes, utf8 } from "@keelson/base";
import {
  childAt,
  type KubeObject,
  localPath,
  objectsAt,
  type Pod,
  resourceClaimsOf,
  stringAt,
  uses,
} from "@keelson/api";
import { type Attributes, bootstrapClusterRoles, type Decision, ruleAllows } from "@keelson/rest";
import type { WatchCache } from "../cache/watch-cache.ts";

const nodeUserPrefix = "system:node:";
const nodeRules = [
  ...(bootstrapClusterRoles.find((role) => role.name === "system:node")?.rules ?? []),
  // A node deletes the data of its local volumes and then removes their finalizer.
  { apiGroups: [""], resources: ["persistentvolumes"], verbs: ["list", "watch", "update"] },
];

/** The node name of a node user; undefined for other users. */
export function nodeNameOf(user: { readonly name: string; readonly groups: readonly string[] }): string | undefined {
  const isNode = user.groups.includes("system:nodes") && user.name.startsWith(nodeUserPrefix);
  return isNode ? user.name.slice(nodeUserPrefix.length) : undefined;
}

export function createNodeAuthorizer(cache: WatchCache): (attributes: Attributes) => Decision {
  return (attributes) => {
    const node = nodeNameOf(attributes.user);
    if (node === undefined) return noOpinion;
    // Today's pods say nothing about earlier objects of the same names, so of the past a node gets only its own pods.
    if (attributes.isHistory === true && attributes.nodeName !== node) return noOpinion;
    const refused = graphDenial(attributes, node, cache);
    if (refused !== undefined) return { allowed: false, reason: refused };
    return nodeRules.some((rule) => ruleAllows(rule, attributes)) ? { allowed: true, reason: "" } : noOpinion;
  };
}

const noOpinion: Decision = { allowed: false, reason: "" };

/** Why the node may not access this object; undefined if the static rules decide. */
function graphDenial(attributes: Attributes, node: string, cache: WatchCache): string | undefined {
  const id = `${attributes.resource}.${attributes.group}`;
  const reads = ["get", "list", "watch"].includes(attributes.verb);
  switch (id) {
    case "nodes.":
      return reads && attributes.name !== node ? "can only read its own Node object" : undefined;
    case "pods.": {
      if (!reads || attributes.nodeName === node) return undefined;
      if (attributes.name === "" || attributes.namespace === "")
        return "can only list/watch pods with spec.nodeName field selector";
      const pod = cache
        .collection("pods")
        .objects.get(utf8(`/registry/pods/${attributes.namespace}/${attributes.name}`));
      // A missing pod may be read (and is not found), but may not be watched.
      const isOwn = pod === undefined ? attributes.verb === "get" : isOn(pod.object, node);
      return isOwn ? undefined : noRelationship(node, attributes.name);
    }
    case "secrets.":
    case "configmaps.":
    case "persistentvolumeclaims.": {
      if (attributes.name === "" || attributes.namespace === "") return `can only read resources of this type by name`;
      const used = somePodOn(cache, node, attributes.namespace, (pod) =>
        uses(pod, attributes.resource, attributes.name),
      );
      return used || (attributes.resource === "secrets" && isVolumeSecret(cache, node, attributes))
        ? undefined
        : noRelationship(node, attributes.name);
    }
    case "persistentvolumes.":
      return volumeDenial(attributes, node, cache);
    case "resourceclaims.resource.k8s.io": {
      const { namespace, name } = attributes;
      const used = somePodOn(cache, node, namespace, (pod) =>
        resourceClaimKeysOf(pod).includes(`${namespace}/${name}`),
      );
      return used ? undefined : noRelationship(node, name);
    }
    case "resourceslices.resource.k8s.io": {
      // NodeRestriction checks what is created.
      if (attributes.verb === "create" || attributes.nodeName === node) return undefined;
      if (["list", "watch", "deletecollection"].includes(attributes.verb))
        return "can only list/watch/deletecollection resourceslices with nodeName field selector";
      const slice = cache.collection("resourceslices").objects.get(utf8(`/registry/resourceslices/${attributes.name}`));
      return slice === undefined || isOn(slice.object, node) ? undefined : noRelationship(node, attributes.name);
    }
    case "serviceaccounts.": {
      // Mirror pods, which nodes create, have no service account.
      const hasIt = (pod: KubeObject): boolean => stringAt(pod, "spec", "serviceAccountName") === attributes.name;
      const used = somePodOn(cache, node, attributes.namespace, hasIt);
      return used ? undefined : noRelationship(node, attributes.name);
    }
    case "podcertificaterequests.certificates.k8s.io": {
      // NodeRestriction checks what is created.
      if (!reads || attributes.nodeName === node) return undefined;
      if (attributes.verb !== "get") return "can only list/watch podcertificaterequests with nodeName field selector";
      const key = utf8(`/registry/podcertificaterequests/${attributes.namespace}/${attributes.name}`);
      const request = cache.collection("podcertificaterequests").objects.get(key);
      return request === undefined || isOn(request.object, node) ? undefined : noRelationship(node, attributes.name);
    }
    case "leases.coordination.k8s.io":
      if (attributes.namespace !== "kube-node-lease")
        return 'can only access leases in the "kube-node-lease" system namespace';
      return attributes.verb === "create" || attributes.name === node
        ? undefined
        : "can only access node lease with the same name as the requesting node";
    case "volumeattachments.storage.k8s.io": {
      const key = utf8(`/registry/volumeattachments/${attributes.name}`);
      const attachment = cache.collection("volumeattachments").objects.get(key);
      return attachment === undefined || isOn(attachment.object, node)
        ? undefined
        : noRelationship(node, attributes.name);
    }
    case "csinodes.storage.k8s.io":
      return attributes.verb === "create" || attributes.name === node
        ? undefined
        : "can only access CSINode with the same name as the requesting node";
    default:
      return undefined;
  }
}

/** Beyond what upstream allows, a node follows the local volumes that it holds, because it deletes their data. */
function volumeDenial({ verb, name, nodeName }: Attributes, node: string, cache: WatchCache): string | undefined {
  if (verb === "list" || verb === "watch")
    return nodeName === node ? undefined : `can only list/watch volumes with the label ${localPath.nodeLabel}=${node}`;
  const volume = cache.collection("persistentvolumes").objects.get(utf8(`/registry/persistentvolumes/${name}`))?.object;
  if (volume?.metadata.labels?.[localPath.nodeLabel] === node) return undefined;
  if (verb !== "get") return noRelationship(node, name);
  // A missing volume may be read, and is not found.
  if (volume === undefined) return undefined;
  const namespace = stringAt(volume, "spec", "claimRef", "namespace");
  const claimKey = `${namespace}/${stringAt(volume, "spec", "claimRef", "name")}`;
  const used = somePodOn(cache, node, namespace, (pod) => claimKeysOf(pod).includes(claimKey));
  return used ? undefined : noRelationship(node, name);
}

function resourceClaimKeysOf(pod: KubeObject): readonly (string | undefined)[] {
  const extended = stringAt(pod, "status", "extendedResourceClaimStatus", "resourceClaimName");
  const keys = resourceClaimsOf(pod as Pod).map(({ key }) => key);
  return extended === "" ? keys : [...keys, `${pod.metadata.namespace ?? ""}/${extended}`];
}

function noRelationship(node: string, name: string): string {
  return `no relationship found between node '${node}' and this object (${name})`;
}

/** Stops parsing pods at the first match. */
function somePodOn(cache: WatchCache, node: string, namespace: string, is: (pod: KubeObject) => boolean): boolean {
  const prefix = utf8(`/registry/pods/${namespace}/`);
  const pods = cache.collection("pods").onNode(node);
  return pods.some((pod) => startsWithBytes(pod.key, prefix) && isOn(pod.object, node) && is(pod.object));
}

/** Whether a CSI volume that is bound to a claim of one of the node's pods names the Secret for a call on the node. */
function isVolumeSecret(cache: WatchCache, node: string, { namespace, name }: Attributes): boolean {
  const stored = (resource: string, key: string): KubeObject | undefined =>
    cache.collection(resource).objects.get(utf8(`/registry/${resource}/${key}`))?.object;
  const namesSecret = (claimKey: string): boolean => {
    const claim = stored("persistentvolumeclaims", claimKey);
    const spec = childAt(stored("persistentvolumes", stringAt(claim, "spec", "volumeName")), "spec");
    // A user can put any volume's name into a claim; only the volume's side shows the binding.
    if (claim === undefined || stringAt(spec, "claimRef", "uid") !== claim.metadata.uid) return false;
    return ["nodeStageSecretRef", "nodePublishSecretRef", "nodeExpandSecretRef"]
      .map((field) => childAt(spec, "csi", field))
      .some((reference) => stringAt(reference, "namespace") === namespace && stringAt(reference, "name") === name);
  };
  const pods = cache.collection("pods").onNode(node);
  return pods.some(({ object: pod }) => isOn(pod, node) && claimKeysOf(pod).some(namesSecret));
}

function claimKeysOf(pod: KubeObject): readonly string[] {
  return objectsAt(pod, "spec", "volumes").flatMap((volume) => {
    const name =
      childAt(volume, "ephemeral") === undefined
        ? stringAt(volume, "persistentVolumeClaim", "claimName")
        : `${pod.metadata.name ?? ""}-${stringAt(volume, "name")}`;
    return name === "" ? [] : `${pod.metadata.namespace ?? ""}/${name}`;
  });
}

function isOn(pod: KubeObject, node: string): boolean {
  return stringAt(pod, "spec", "nodeName") === node;
}
