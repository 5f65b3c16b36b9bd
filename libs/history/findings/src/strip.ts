// Reduces an object to what the rules read, so that a large cluster fits in memory and no Secret's value is kept.
import { type JsonObject, type JsonValue, objectAt, objectsAt, textAt } from "@keelson/api";
import { isCustom, type ResourceRef, resourceName } from "./cluster/object-ref.ts";
import { gatewayGroup } from "./cluster/routes.ts";
import { onlyReferences } from "./graph/field-references.ts";
import { quoteLengthMax, settingLengthMax } from "./limits.ts";

/** Values that many objects have in common, by their JSON. A reader passes the same map for all its objects. */
export type SharedValues = Map<string, JsonValue>;

const keptAnnotations =
  /^(?:keelson\.dev\/(?:fence|failover)|deployment\.kubernetes\.io\/revision|meta\.helm\.sh\/.*|volume\.(?:beta\.)?kubernetes\.io\/.*|kubectl\.kubernetes\.io\/default-container)$/;

/** The object without what no rule reads. A Secret keeps its keys, and loses its values. */
export function strip(resource: ResourceRef, object: JsonObject, shared: SharedValues = new Map()): JsonObject {
  const name = resourceName(resource);
  if (name === "events") return eventOf(object);
  if (name === "pods") return podOf(object, shared);
  const own = { ...object, metadata: metadataOf(object) };
  switch (name) {
    case "secrets":
      return {
        ...pick(own, "apiVersion", "kind", "metadata", "type"),
        data: mapValues(objectAt(object, "data"), () => ""),
      };
    case "configmaps":
      return {
        ...own,
        data: mapValues(objectAt(object, "data"), (value) => beginningOf(textAt(value), settingLengthMax)),
        binaryData: mapValues(objectAt(object, "binaryData"), () => ""),
      };
    case "nodes":
      return { ...own, status: pick(objectAt(object, "status"), "conditions", "allocatable") };
    case "customresourcedefinitions.apiextensions.k8s.io": {
      const versions = objectsAt(object, "spec", "versions").map((one) =>
        pick(one, "name", "served", "storage", "subresources", "additionalPrinterColumns"),
      );
      return { ...own, spec: { ...objectAt(object, "spec"), versions } };
    }
    default:
      return isCustom(resource) && resource.group !== gatewayGroup ? customOf(object, own.metadata) : own;
  }
}

/** A custom object's spec may hold anything, passwords too. */
function customOf(object: JsonObject, metadata: JsonObject): JsonObject {
  const spec = objectAt(object, "spec");
  const statusManagers = objectsAt(object, "metadata", "managedFields")
    .filter((entry) => textAt(entry, "subresource") === "status")
    .map((entry) => pick(entry, "manager", "subresource"));
  return {
    ...pick(object, "apiVersion", "kind", "status"),
    metadata: { ...metadata, managedFields: [...objectsAt(metadata, "managedFields"), ...statusManagers] },
    spec: { ...objectAt(onlyReferences(spec)), ...pick(spec, "replicas") },
  };
}

function metadataOf(object: JsonObject): JsonObject {
  const metadata = objectAt(object, "metadata");
  const annotations = Object.entries(objectAt(metadata, "annotations")).filter(([key]) => keptAnnotations.test(key));
  // Traces need to know who wrote a field such as `spec.selector` or a key of `data`, and nothing deeper.
  const managedFields = objectsAt(metadata, "managedFields")
    .filter((entry) => textAt(entry, "subresource") !== "status")
    .map((entry) => {
      const fields = pick(objectAt(entry, "fieldsV1"), "f:spec", "f:data");
      const fieldsV1 = mapValues(fields, (inner) => mapValues(objectAt(inner), () => true));
      return { ...pick(entry, "manager", "time"), fieldsV1 };
    });
  return { ...metadata, annotations: Object.fromEntries(annotations), managedFields };
}

function eventOf(event: JsonObject): JsonObject {
  return {
    ...pick(event, "type", "reason", "count", "series", "firstTimestamp", "lastTimestamp", "eventTime"),
    metadata: pick(objectAt(event, "metadata"), "name", "namespace", "resourceVersion"),
    involvedObject: pick(objectAt(event, "involvedObject"), "name", "uid", "fieldPath"),
    message: beginningOf(textAt(event, "message"), 2 * quoteLengthMax),
  };
}

function podOf(pod: JsonObject, shared: SharedValues): JsonObject {
  const share = (value: JsonValue): JsonValue => {
    if (typeof value !== "object") return value;
    const key = JSON.stringify(value, (_, one: unknown) => (typeof one === "bigint" ? String(one) : one));
    if (!shared.has(key)) shared.set(key, value);
    return shared.get(key) ?? value;
  };
  // The token's volume has a random name, and is all that keeps the pods of a workload from sharing their containers.
  const isOwn = (volume: JsonObject): boolean => !textAt(volume, "name").startsWith("kube-api-access-");
  const containers = (list: string): JsonValue =>
    objectsAt(pod, "spec", list).map((one) => ({ ...one, volumeMounts: objectsAt(one, "volumeMounts").filter(isOwn) }));
  const spec = {
    ...objectAt(pod, "spec"),
    containers: containers("containers"),
    initContainers: containers("initContainers"),
    volumes: objectsAt(pod, "spec", "volumes").filter(isOwn),
  };
  const statuses = (list: string): JsonValue =>
    objectsAt(pod, "status", list).map((one) => pick(one, "name", "ready", "restartCount", "state", "lastState"));
  const conditions = objectsAt(pod, "status", "conditions").filter((one) =>
    /^(?:Ready|PodScheduled)$/.test(textAt(one, "type")),
  );
  return {
    ...pick(pod, "apiVersion", "kind"),
    metadata: mapValues({ ...metadataOf(pod), managedFields: [] }, share),
    spec: mapValues(spec, share),
    status: {
      ...pick(objectAt(pod, "status"), "phase", "reason", "message", "podIP"),
      conditions,
      containerStatuses: statuses("containerStatuses"),
      initContainerStatuses: statuses("initContainerStatuses"),
    },
  };
}

/** A slice of a string keeps the whole of it in memory, so this copies. */
function beginningOf(text: string, lengthMax: number): string {
  return text.length <= lengthMax ? text : text.slice(0, lengthMax).split("").join("");
}

function pick(object: JsonObject, ...names: readonly string[]): JsonObject {
  return Object.fromEntries(names.flatMap((name) => (Object.hasOwn(object, name) ? [[name, object[name]]] : [])));
}

function mapValues(object: JsonObject, change: (value: JsonValue) => JsonValue): JsonObject {
  return Object.fromEntries(Object.entries(object).map(([name, value]) => [name, change(value ?? null)]));
}
