// What the copy keeps of an object: no values of Secrets, no schemas, and nothing that would make
// Keelson's controllers see a difference where the cluster's own see none.
import {
  builtinKinds,
  childAt,
  conform,
  fieldAt,
  formatApiVersion,
  type JsonObject,
  type JsonValue,
  objectAt,
  stringAt,
  textAt,
  type KubeObject,
  lastAppliedAnnotation,
  objectsAt,
  resourceId,
  type ResourceType,
  strategyOf,
} from "@keelson/api";
import { must } from "@keelson/base";
import { withField, withoutFields } from "@keelson/history";
import { configValueCharsMax } from "../limits.ts";

/** The annotation of a client-side apply repeats the object, also the values of a Secret. */
export function reduced(type: ResourceType, object: KubeObject, { isMetadataOnly = false } = {}): KubeObject {
  const { managedFields: _owners, annotations: all, ...rest } = object.metadata;
  const { [lastAppliedAnnotation]: _applied, ...annotations } = all ?? {};
  const metadata = Object.keys(annotations).length === 0 ? rest : { ...rest, annotations };
  const kept = {
    ...(!isMetadataOnly && object),
    apiVersion: formatApiVersion(type),
    kind: type.kind,
    metadata,
  } as JsonObject;
  if (resourceId(type) === "secrets") return withKeysOnly(object, metadata);
  return (reducers[resourceId(type)]?.(kept) ?? kept) as KubeObject;
}

/** Returns the parts of an object in which it can name others. Its status would be out of date after the change. */
export function contentsOf(object: KubeObject): KubeObject {
  return withoutFields(object as JsonObject, [
    ["status"],
    ["binaryData"],
    ["metadata", "managedFields"],
    ["metadata", "annotations", lastAppliedAnnotation],
  ]) as KubeObject;
}

/** Returns an object of the copy with what the copy's API server must not see, but the model of findings needs. */
export function unreduced(resource: string, object: JsonObject): JsonObject {
  if (resource !== "customresourcedefinitions.apiextensions.k8s.io") return object;
  const conversion = stringAt(object, "metadata", "annotations", conversionAnnotation);
  return conversion === "" ? object : withField(object, ["spec", "conversion"], JSON.parse(conversion) as JsonObject);
}

/** A definition in the copy keeps its conversion webhook here. */
const conversionAnnotation = "plan.keelson.dev/conversion";

/** A Secret has `data`, with empty values, if its keys are known. Its type is dropped, because that would make the values invalid. */
function withKeysOnly(secret: KubeObject, metadata: KubeObject["metadata"]): KubeObject {
  const keysIn = (fields: JsonValue | KubeObject | undefined, prefix: string): readonly string[] =>
    ["data", "stringData"]
      .flatMap((field) => Object.keys(objectAt(fields, prefix + field)))
      .flatMap((key) => (key.startsWith(prefix) ? key.slice(prefix.length) : []));
  const isWhole = secret.kind === "Secret" && fieldAt(secret, "type") !== undefined;
  const keys =
    isWhole || secret.metadata.uid === undefined
      ? keysIn(secret, "")
      : objectsAt(secret, "metadata", "managedFields").flatMap((entry) => keysIn(entry["fieldsV1"], "f:"));
  const data = Object.fromEntries(keys.map((key) => [key, ""]));
  return { apiVersion: "v1", kind: "Secret", metadata, ...(keys.length > 0 && { data }) };
}

function withShortValues(configMap: JsonObject): JsonObject {
  const shortened = (field: string, charsMax: number): JsonObject | undefined => {
    const entries = Object.entries(objectAt(configMap, field));
    // A slice would keep the whole value alive, so it is copied.
    const short = (value: string): string =>
      value.length > charsMax ? structuredClone(value.slice(0, charsMax)) : value;
    return entries.length === 0
      ? undefined
      : Object.fromEntries(entries.map(([key, value]) => [key, short(textAt(value))]));
  };
  return withField(
    withField(configMap, ["data"], shortened("data", configValueCharsMax)),
    ["binaryData"],
    shortened("binaryData", 0),
  );
}

const reducers: Readonly<Record<string, (object: JsonObject) => JsonObject>> = {
  configmaps: withShortValues,
  "deployments.apps": (object) => withOwnDefaults(object, ["spec", "template"]),
  "replicasets.apps": (object) => withOwnDefaults(object, ["spec", "template"]),
  "statefulsets.apps": (object) => withOwnDefaults(object, ["spec", "template"]),
  "daemonsets.apps": (object) => withOwnDefaults(object, ["spec", "template"]),
  "controllerrevisions.apps": (object) => withOwnDefaults(object, ["data", "spec", "template"]),
  // Simulated containers never end, so every deadline would pass.
  "jobs.batch": (object) => withoutFields(object, [["spec", "activeDeadlineSeconds"]]),
  nodes: (object) => withoutFields(object, [["status", "images"]]),
  "customresourcedefinitions.apiextensions.k8s.io": withOpenSchemas,
};

const podTemplates = must(builtinKinds.preferred("", "podtemplates"), "PodTemplate is built in");

/**
 * Another release of Kubernetes has other fields and defaults. The first write to a workload would give its template
 * ours, and it would then differ from that of its ReplicaSet or ControllerRevision.
 */
function withOwnDefaults(object: JsonObject, path: readonly string[]): JsonObject {
  const template = childAt(object, ...path);
  const conformed = template && conform({ template }, "core.v1.PodTemplate");
  if (conformed?.ok !== true) return object;
  const defaulted = childAt(strategyOf(podTemplates).defaults(conformed.value as KubeObject), "template");
  const directive = template?.["$patch"];
  return withField(object, path, { ...defaulted, ...(directive !== undefined && { $patch: directive }) });
}

/** The cluster validates custom resources, and the copy can reach no conversion webhook. */
function withOpenSchemas(definition: JsonObject): JsonObject {
  const schema = { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } };
  const versions = objectsAt(definition, "spec", "versions").map((version) => ({
    ...withoutFields(version, [["additionalPrinterColumns"], ["selectableFields"]]),
    schema,
  }));
  const open = withField(definition, ["spec", "versions"], versions);
  const conversion = childAt(definition, "spec", "conversion");
  const noted = conversion?.["strategy"] === "Webhook" ? JSON.stringify(conversion) : undefined;
  const unconverted = withField(open, ["spec", "conversion"], { strategy: "None" });
  return withField(unconverted, ["metadata", "annotations", conversionAnnotation], noted);
}
