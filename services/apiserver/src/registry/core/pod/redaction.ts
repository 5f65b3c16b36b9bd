// Pods as the pod network sees them. Every node enforces NetworkPolicies and so has to know every pod, but RBAC cannot grant
// part of an object. Lists and watches therefore show these readers only labels, addresses and ports: no environment,
// command, image, volume or annotation.
import { childAt, type KubeObject, objectsAt, stringAt } from "@keelson/api";
import { nodeNameOf } from "../../../auth/node-authorizer.ts";
import { isPodNetwork } from "../../../auth/redacted-readers.ts";
import { CachedObject, encodeStored } from "../../../cache/cached-object.ts";
import type { RequestContext } from "../../../request/request-context.ts";

export type Redaction = (object: CachedObject) => CachedObject;

/** Undefined for a reader that sees whole objects. */
export function redactionFor({ user, info }: RequestContext): Redaction | undefined {
  if (isPodNetwork(user)) return redact;
  // A stored binding can give kubelets the pod network's role. They still see only their own pods whole.
  const node = nodeNameOf(user);
  if (node === undefined || info.nodeName === node) return undefined;
  return (pod) => (stringAt(pod.object, "spec", "nodeName") === node ? pod : redact(pod));
}

/** One copy for all readers, so that their watches share the encoded events. */
const copies = new WeakMap<CachedObject, CachedObject>();

function redact(pod: CachedObject): CachedObject {
  let copy = copies.get(pod);
  if (copy === undefined) {
    const object = networkFields(pod.object);
    copy = new CachedObject(pod.key, encodeStored(object), pod.revision, pod.createRevision, { object });
    copies.set(pod, copy);
  }
  return copy;
}

function networkFields(pod: KubeObject): KubeObject {
  const spec = childAt(pod, "spec");
  const containers = (field: string): readonly object[] =>
    objectsAt(spec, field).map((container) => pick(container, "name", "ports", "restartPolicy"));
  const identity = pick(pod.metadata, "name", "namespace", "uid", "resourceVersion", "labels");
  return {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { ...identity, ...pick(pod.metadata, "creationTimestamp", "deletionTimestamp") },
    spec: {
      ...pick(spec, "nodeName", "hostNetwork"),
      containers: containers("containers"),
      initContainers: containers("initContainers"),
    },
    status: pick(childAt(pod, "status"), "phase", "podIP", "podIPs", "hostIP", "hostIPs"),
  };
}

function pick(object: object | undefined, ...fields: readonly string[]): object {
  return Object.fromEntries(Object.entries(object ?? {}).filter(([field]) => fields.includes(field)));
}
