// What a server-side apply makes of an object, for a caller who gets no dry run. The fields that the manifest has dropped are
// known only from the object's managed fields, and a plan that missed their removal could look harmless.
import {
  applyConfiguration,
  builtinKinds,
  conform,
  isJsonObject,
  type JsonObject,
  type KubeObject,
  mergePatch,
  objectAt,
  objectsAt,
  type ResourceType,
  strategyOf,
} from "@keelson/api";
import { utf8 } from "@keelson/base";
import { threeWayPatch } from "./apply-patch.ts";
import type { Write } from "./dry-runs.ts";

/** An apply of `manifest` to the `live` object. */
type Apply = {
  readonly live: KubeObject;
  readonly manifest: JsonObject;
  readonly fieldManager: string;
  readonly isForced: boolean;
};

/** Returns the object after the apply, or the conflict that the API server would report. */
export function estimateApply(type: ResourceType, apply: Apply): Pick<Write, "wanted" | "refusal"> {
  const { live, manifest, fieldManager, isForced } = apply;
  const kind = builtinKinds.byResource(type.group, type.version, type.resource);
  if (kind?.definition === undefined) return { wanted: withoutSchema(apply) };
  const writer = { manager: fieldManager, subresource: "", now: live.metadata.creationTimestamp ?? "" };
  const applied = applyConfiguration(kind, live, utf8(JSON.stringify(manifest)), {
    ...writer,
    force: isForced,
    fieldValidation: "Strict",
  });
  if (!applied.ok)
    return { wanted: withoutSchema(apply), refusal: { code: applied.status.code, message: applied.status.message } };
  const conformed = conform(applied.value, kind.definition);
  return { wanted: conformed.ok ? strategyOf(kind).defaults(conformed.value as KubeObject) : applied.value };
}

/** Without a schema, lists are replaced as a whole, and conflicts are not found. */
function withoutSchema({ live, manifest, fieldManager }: Apply): KubeObject {
  const entries = objectsAt(live, "metadata", "managedFields").filter(
    ({ manager, operation }) => manager === fieldManager && operation === "Apply",
  );
  const previous = entries.reduce(
    (all, entry) => mergePatch(all, namedFields(objectAt(entry, "fieldsV1"))) as JsonObject,
    {},
  );
  return mergePatch(
    live,
    threeWayPatch({ previous, live: live as JsonObject, wanted: manifest }, undefined),
  ) as KubeObject;
}

/** Turns `{"f:spec": {"f:size": {}}}` into `{spec: {size: {}}}`. A patch needs only the names of the previous fields. */
function namedFields(fields: JsonObject): JsonObject {
  const named = Object.entries(fields).filter(([key]) => key.startsWith("f:"));
  return Object.fromEntries(named.map(([key, inner]) => [key.slice(2), isJsonObject(inner) ? namedFields(inner) : {}]));
}
