// Flattens an object into the fields that are compared. It leaves out what records the way to a state rather than the
// state, since a correct operator may take another way under faults.
import {
  controllerReference,
  fieldAt,
  isJsonObject,
  isList,
  type JsonValue,
  lastAppliedAnnotation,
  stringsAt,
  textAt,
} from "@keelson/api";
import { decodeBase64Loose, emptyBytes, text } from "@keelson/base";
import { childrenOf, formatPath, isSecret, resourceName, type StoredObject } from "@keelson/history";

/** Values by path. The steps of a path are joined by `separator`. */
export type Fields = ReadonlyMap<string, string>;

export const separator = "\0";

/** The annotation with which the `conflict` fault changes an object. */
export const conflictAnnotation = "chaos.keelson.io/conflict";

/** The value of an `observedGeneration` that is not the object's generation. */
export const olderGeneration = "<an older generation>";

const records = new Set([
  "events",
  "events.events.k8s.io",
  "leases.coordination.k8s.io",
  "controllerrevisions.apps",
  "ipaddresses.networking.k8s.io",
]);

const metadataLeftOut = new Set(["name", "uid", "resourceVersion", "generation", "managedFields", "creationTimestamp"]);

/** Wherever they occur, because operators copy labels, annotations and ports. */
const namesLeftOut = new Set([
  conflictAnnotation,
  lastAppliedAnnotation,
  "deployment.kubernetes.io/revision",
  "deployment.kubernetes.io/revision-history",
  "deprecated.daemonset.template.generation",
  "pod-template-generation",
  "volume.kubernetes.io/selected-node",
  "nodePort",
  "healthCheckNodePort",
]);

/** Matches each time in a text. */
export const timestamp = /\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(?:\.\d+)?(?:Z|[+-]\d\d:\d\d)?/g;

/** False for records of the past, and for what Kubernetes derives from other objects. */
export function isCompared({ ref, object }: StoredObject): boolean {
  const resource = resourceName(ref);
  if (records.has(resource)) return false;
  const labels = fieldAt(object, "metadata", "labels");
  if (resource === "endpoints") return textAt(labels, "endpoints.kubernetes.io/managed-by") === "";
  if (resource === "endpointslices.discovery.k8s.io")
    return !textAt(labels, "endpointslice.kubernetes.io/managed-by").endsWith("-controller.k8s.io");
  const isOfDeployment =
    resource === "replicasets.apps" && textAt(controllerReference(object), "kind") === "Deployment";
  return !(isOfDeployment && fieldAt(object, "spec", "replicas") === 0);
}

/** An empty list or map is the same as none. */
export function fieldsOf({ ref, object }: StoredObject): Fields {
  const fields = new Map<string, string>();
  const isPod = resourceName(ref) === "pods";
  const generation = fieldAt(object, "metadata", "generation");
  const visit = (value: JsonValue, steps: readonly string[]): void => {
    const [top, second] = steps;
    const path = steps.join(separator);
    if (isPod && top === ".status" && second !== undefined && second !== ".phase") return;
    if (isPod && top === ".spec" && second === ".nodeName") return;
    if (steps.at(-1) === ".message" && steps.at(-3) === ".conditions") return;
    if (steps.at(-1) === ".observedGeneration")
      return void fields.set(path, value === generation ? "<its generation>" : olderGeneration);
    if (top === ".metadata" && second === ".finalizers")
      return void fields.set(path, stringsAt(object, "metadata", "finalizers").toSorted().join(", "));
    if (value === null) return;
    if (!isList(value) && !isJsonObject(value)) {
      const plain =
        isSecret(ref) && top === ".data" ? text(decodeBase64Loose(String(value)) ?? emptyBytes) : String(value);
      return void fields.set(path, plain.replaceAll(timestamp, "<time>"));
    }
    for (const [step, inner] of childrenOf(value)) {
      const isOwnMetadata = path === ".metadata";
      if (typeof step === "string" && (namesLeftOut.has(step) || (isOwnMetadata && metadataLeftOut.has(step))))
        continue;
      visit(inner, [...steps, formatPath([step]).replace(/^(?!\[)/, ".")]);
    }
  };
  visit(object, []);
  return fields;
}

/** As `keelson blame` prints it: `spec.containers[web].image`. */
export function displayPath(path: string): string {
  return path.replaceAll(separator, "").replace(/^\./, "");
}

/** The paths whose values differ. */
export function changedFields(before: Fields, after: Fields): readonly string[] {
  return [...new Set([...before.keys(), ...after.keys()])].filter((path) => before.get(path) !== after.get(path));
}
