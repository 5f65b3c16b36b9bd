// Turns a stored object into one that a client may send again: without what the server and its controllers own.
import {
  controllerReference,
  fieldAt,
  type JsonObject,
  listAt,
  objectAt,
  textAt,
  volumeAnnotations,
} from "@keelson/api";
import {
  isCustom,
  isResource,
  isRoutine,
  type ObjectRef,
  resourceName,
  type Scope,
  withField,
  withoutFields,
} from "@keelson/history";

const serverFields = [
  ["status"],
  ...["uid", "resourceVersion", "generation", "creationTimestamp", "managedFields"].map((name) => ["metadata", name]),
  ...["deletionTimestamp", "deletionGracePeriodSeconds"].map((name) => ["metadata", name]),
];

export function withoutServerFields(object: JsonObject): JsonObject {
  return withoutFields(object, serverFields);
}

const controllerAnnotation =
  /^(?:deployment|pv|volume|volume\.beta|node\.alpha|volumes)\.kubernetes\.io\/|^deprecated\.daemonset/;

/** Fields that are assigned once, or that protect a deletion. A return to an earlier time leaves them as they are. */
export function assignedFields(...objects: readonly JsonObject[]): readonly (readonly string[])[] {
  const annotations = objects.flatMap((object) => Object.keys(objectAt(object, "metadata", "annotations")));
  return [
    ["metadata", "finalizers"],
    ...annotations.filter((name) => controllerAnnotation.test(name)).map((name) => ["metadata", "annotations", name]),
    ...["nodeName", "volumeName", "claimRef", "clusterIP", "clusterIPs", "podCIDR", "podCIDRs"].map((name) => [
      "spec",
      name,
    ]),
  ];
}

/** Resources whose contents their controller cannot produce again. */
const holdsData: ReadonlySet<string> = new Set(["secrets", "configmaps", "persistentvolumeclaims"]);

/** True for an object that a controller derives from others, and would create again by itself. */
export function isDerived(ref: ObjectRef, object: JsonObject): boolean {
  if (isRoutine(ref) || (isResource(ref, "configmaps") && ref.name === "kube-root-ca.crt")) return true;
  if (isResource(ref, "ipaddresses.networking.k8s.io")) return true;
  if (isResource(ref, "endpoints"))
    return textAt(object, "metadata", "labels", "endpoints.kubernetes.io/managed-by") !== "";
  if (isEphemeralClaim(ref, object)) return true;
  return controllerReference(object) !== undefined && !holdsData.has(resourceName(ref)) && !isSnapshot(ref);
}

/** True for the objects of the CSI snapshot APIs that stand for a snapshot. Creating one takes a snapshot. */
export function isSnapshot(ref: ObjectRef): boolean {
  return /^volume(?:group)?snapshot(?:content)?s\.(?:group)?snapshot\.storage\.k8s\.io$/.test(resourceName(ref));
}

/** A pod also controls a claim that `whenScaled: Delete` gives up, but that is not named after it. */
function isEphemeralClaim(ref: ObjectRef, object: JsonObject): boolean {
  const controller = controllerReference(object);
  const isNamedAfterPod = textAt(controller, "kind") === "Pod" && ref.name.startsWith(`${textAt(controller, "name")}-`);
  return isResource(ref, "persistentvolumeclaims") && isNamedAfterPod;
}

const replaceable: ReadonlySet<string> = new Set([
  ...["pods", "replicasets.apps", "controllerrevisions.apps"],
  ...["endpoints", "endpointslices.discovery.k8s.io", "ipaddresses.networking.k8s.io"],
]);

/** True for resources that controllers write in large numbers, and that are never restored with an owner. */
export function isReplaceable(ref: ObjectRef): boolean {
  return isRoutine(ref) || replaceable.has(resourceName(ref));
}

/** What is deleted together with a Namespace or a CustomResourceDefinition. */
export function contentsOf(ref: ObjectRef): Scope | undefined {
  if (isResource(ref, "namespaces")) return { object: undefined, namespace: ref.name };
  if (!isResource(ref, "customresourcedefinitions.apiextensions.k8s.io")) return undefined;
  const [resource = "", ...group] = ref.name.split(".");
  return { object: { group: group.join("."), resource, namespace: "", name: "" }, namespace: "" };
}

/** Every namespace gets this object from a controller. */
export function isDefaultAccount(ref: ObjectRef): boolean {
  return isResource(ref, "serviceaccounts") && ref.name === "default";
}

/** A pod or a Job is one run. What it runs cannot be changed. */
export function runsOnce(ref: ObjectRef): boolean {
  return isResource(ref, "pods") || isResource(ref, "jobs.batch");
}

/** Creating a finished pod or Job again would run it again. */
export function hasFinished(ref: ObjectRef, object: JsonObject): boolean {
  if (isResource(ref, "pods")) return /^(?:Succeeded|Failed)$/.test(textAt(object, "status", "phase"));
  const conditions = isResource(ref, "jobs.batch") ? listAt(object, "status", "conditions") : [];
  return conditions.some(
    (one) => /^(?:Complete|Failed)$/.test(textAt(one, "type")) && textAt(one, "status") === "True",
  );
}

/** The part of a Job's status that says which pods need not run again; undefined if there is none. */
export function progressOf(ref: ObjectRef, job: JsonObject): JsonObject | undefined {
  if (!isResource(ref, "jobs.batch")) return undefined;
  const count = (result: string): number =>
    Number(fieldAt(job, "status", result) ?? 0) + listAt(job, "status", "uncountedTerminatedPods", result).length;
  const [succeeded, failed] = [count("succeeded"), count("failed")];
  if (succeeded + failed === 0) return undefined;
  const indexes = ["completedIndexes", "failedIndexes"].map((name) => [name, textAt(job, "status", name)] as const);
  const counts = textAt(job, "spec", "completionMode") === "Indexed" ? { failed } : { succeeded, failed };
  return { ...counts, ...Object.fromEntries(indexes.filter(([, value]) => value !== "")) };
}

/** The body of a request that creates the object again. It has no owners yet. */
export function bodyOf(ref: ObjectRef, stored: JsonObject): JsonObject {
  // Nobody sets a volume's provisioner again, and without it the volume is never deleted.
  const annotations = assignedFields(stored).filter(
    ([, field, name]) => field === "annotations" && name !== volumeAnnotations.provisionedBy,
  );
  const object = withoutFields(withoutServerFields(stored), [["metadata", "ownerReferences"], ...annotations]);
  const finalizers = listAt(object, "metadata", "finalizers").filter(
    (one) => one !== "orphan" && one !== "foregroundDeletion",
  );
  const body = withField(object, ["metadata", "finalizers"], finalizers.length === 0 ? undefined : finalizers);
  return withoutFields(body, generatedFields(ref, body));
}

function generatedFields(ref: ObjectRef, object: JsonObject): readonly (readonly string[])[] {
  if (isResource(ref, "pods"))
    return [
      ["spec", "nodeName"],
      ["spec", "ephemeralContainers"],
    ];
  if (isResource(ref, "persistentvolumes")) return [["spec", "claimRef", "resourceVersion"]];
  if (isResource(ref, "secrets") && textAt(object, "type") === "kubernetes.io/service-account-token")
    return [["data"], ["metadata", "annotations", "kubernetes.io/service-account.uid"]];
  if (!isResource(ref, "jobs.batch") || fieldAt(object, "spec", "manualSelector") === true) return [];
  const labels = ["controller-uid", "batch.kubernetes.io/controller-uid"];
  return [
    ["spec", "selector"],
    ...labels.map((label) => ["metadata", "labels", label]),
    ...labels.map((label) => ["spec", "template", "metadata", "labels", label]),
  ];
}

/** A Service that leaves its address and node ports to the server; undefined for any other object. */
export function withoutAllocations(ref: ObjectRef, body: JsonObject): JsonObject | undefined {
  if (!isResource(ref, "services") || /^(?:None|)$/.test(textAt(body, "spec", "clusterIP"))) return undefined;
  const ports = listAt(body, "spec", "ports").map((port) => withField(objectAt(port), ["nodePort"], undefined));
  const rest = withoutFields(
    body,
    ["clusterIP", "clusterIPs", "healthCheckNodePort"].map((name) => ["spec", name]),
  );
  return withField(rest, ["spec", "ports"], ports);
}

/** Objects are created in this order, and deleted in the reverse. Other built-in resources come at `*`. */
const order = [
  "namespaces",
  "customresourcedefinitions.apiextensions.k8s.io",
  // A volume is bound to the UID of its restored claim.
  "persistentvolumeclaims",
  "persistentvolumes",
  "*",
  "custom",
  ...["deployments", "statefulsets", "daemonsets", "replicasets"].map((name) => `${name}.apps`),
  ...["replicationcontrollers", "cronjobs.batch", "jobs.batch", "pods"],
  // These could reject the other writes.
  "resourcequotas",
  ...["mutatingwebhookconfigurations", "validatingwebhookconfigurations"].map(
    (name) => `${name}.admissionregistration.k8s.io`,
  ),
];

export function rankOf(ref: ObjectRef): number {
  const known = order.indexOf(resourceName(ref));
  return known >= 0 ? known : order.indexOf(isCustom(ref) ? "custom" : "*");
}
