// What an API server makes of an object before it stores it. Without a dry run the plan does that itself, or else a missing
// default, or `1024Mi` beside `1Gi`, would look like a change.
import {
  builtinKinds,
  conform,
  jsonEqual,
  type JsonObject,
  type KubeObject,
  objectAt,
  resourceId,
  type ResourceType,
  strategyOf,
  textAt,
} from "@keelson/api";
import { encodeBase64, utf8 } from "@keelson/base";
import { applyDefaults, type Schema, withoutNulls } from "@keelson/crd";
import { changedPaths, valueAt, withField, withoutFields } from "@keelson/history";

/** `schema` is that of a custom resource. A malformed object is returned as it is, for the copy to reject. */
export function asStored(type: ResourceType, given: KubeObject, schema: Schema | undefined): KubeObject {
  const object = resourceId(type) === "secrets" ? (withStringData(given as JsonObject) as KubeObject) : given;
  const kind = builtinKinds.byResource(type.group, type.version, type.resource);
  if (kind?.definition === undefined) return applyDefaults(withoutNulls(object, schema), schema) as KubeObject;
  const conformed = conform(object, kind.definition);
  if (!conformed.ok) return object;
  // Conforming drops unknown fields, which the report has to name.
  return strategyOf(kind).defaults(conformed.unknown.length === 0 ? (conformed.value as KubeObject) : object);
}

/**
 * The defaults here are those of Keelson's version of Kubernetes. One that the live object lacks is not the cluster's, and
 * would look like a change in every plan. Returns `stored` without those, unless the manifest states them or they are in a list.
 */
export function withoutForeignDefaults(
  type: ResourceType,
  { live, manifest, stored }: Readonly<Record<"live" | "manifest" | "stored", JsonObject>>,
): KubeObject {
  const defaulted = asStored(type, structuredClone(live) as KubeObject, undefined) as JsonObject;
  const added = changedPaths(live, defaulted).flatMap((path) => {
    const prefixes = path.map((_, at) => path.slice(0, at + 1));
    return prefixes.filter((prefix) => valueAt(live, prefix) === undefined).slice(0, 1);
  });
  const foreign = added
    .filter((path) => path.every((step) => typeof step === "string"))
    .filter(
      (path) => valueAt(manifest, path) === undefined && jsonEqual(valueAt(stored, path), valueAt(defaulted, path)),
    );
  return withoutFields(stored, foreign as string[][]) as KubeObject;
}

/** An update leaves a Namespace's spec as it is, even if its manager drops it. Only the subresource `finalize` writes it. */
export function withUnwritableFields(
  type: ResourceType,
  { live, stored }: Readonly<Record<"live" | "stored", JsonObject>>,
): JsonObject {
  return resourceId(type) === "namespaces" ? withField(stored, ["spec"], live["spec"]) : stored;
}

function withStringData(secret: JsonObject): JsonObject {
  return Object.entries(objectAt(secret, "stringData")).reduce(
    (merged, [key, value]) => withField(merged, ["data", key], encodeBase64(utf8(textAt(value)))),
    withField(secret, ["stringData"], undefined),
  );
}
