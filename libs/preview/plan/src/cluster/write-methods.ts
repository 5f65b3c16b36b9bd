// The ways in which kubectl, Helm and GitOps controllers write a manifest, each as the request that the tool sends.
import {
  builtinKinds,
  isJsonObject,
  type JsonObject,
  type KubeObject,
  lastAppliedAnnotation,
  mergePatch,
  objectKey,
  objectsAt,
  parseJson,
  type ResourceType,
  strategicMergePatch,
  textAt,
} from "@keelson/api";
import { collectionPath, objectPath } from "@keelson/control";
import type { ManifestObject } from "@keelson/control/manifests";
import { withField } from "@keelson/history";
import { estimateApply } from "./apply-estimate.ts";
import { mergePatchBetween, threeWayPatch } from "./apply-patch.ts";
import type { Write } from "./dry-runs.ts";
import type { WriteRequest } from "./requests.ts";

/** A way to write. Each creates the object if it does not exist. A lenient one lets the server drop unknown fields. */
export type WriteMethod = { readonly fieldManager: string; readonly isLenient?: boolean } & (
  | { readonly kind: "client-side" }
  /** The fields of the managers that match `takesOver` become the tool's own first, so it removes those that the manifest lacks. */
  | { readonly kind: "server-side"; readonly isForced: boolean; readonly takesOver?: RegExp | undefined }
  /** Helm's patch starts from the release's `previous` manifest, where kubectl's starts from an annotation. */
  | { readonly kind: "helm-patch"; readonly previous: ManifestObject | undefined }
  | { readonly kind: "replace" }
);

/** The object to be written, with its state in the cluster if it exists. */
type Destination = {
  readonly type: ResourceType;
  readonly namespace: string;
  readonly name: string;
  readonly live?: KubeObject | undefined;
};

/** Returns the request that writes the manifest in this way. */
export function requestFor(destination: Destination, manifest: ManifestObject, method: WriteMethod): WriteRequest {
  const { type, namespace, name, live } = destination;
  const placed = inNamespace(manifest, namespace);
  const path = objectPath(type, objectKey(namespace, name));
  const query = { fieldManager: method.fieldManager, fieldValidation: method.isLenient === true ? "Ignore" : "Strict" };
  if (method.kind === "server-side") {
    const contentType = "application/apply-patch+yaml";
    return { method: "PATCH", path, query: { ...query, force: method.isForced }, body: placed, contentType };
  }
  if (live === undefined) {
    const body = method.kind === "client-side" ? withLastApplied(placed) : placed;
    return { method: "POST", path: collectionPath(type, namespace), query, body };
  }
  if (method.kind === "replace") {
    const body = withField(placed, ["metadata", "resourceVersion"], live.metadata.resourceVersion);
    return { method: "PUT", path, query, body };
  }
  const definition = definitionOf(type);
  const contentType = `application/${definition === undefined ? "merge-patch+json" : "strategic-merge-patch+json"}`;
  return { method: "PATCH", path, query, body: patchOf(method, { live, placed, definition }), contentType };
}

/** Returns the result of that request where no dry run gives it. `wanted` is undefined if a patch is malformed. */
export function estimateWrite(
  { type, namespace, live }: Destination,
  manifest: ManifestObject,
  method: WriteMethod,
): Pick<Write, "wanted" | "refusal"> {
  const placed = inNamespace(manifest, namespace);
  if (live === undefined || method.kind === "replace") return { wanted: placed as KubeObject };
  if (method.kind === "server-side")
    return estimateApply(type, { ...method, live: takenOver(live, method), manifest: placed });
  const definition = definitionOf(type);
  return { wanted: patched(live, patchOf(method, { live, placed, definition }), definition) };
}

/** A takeover is a write of its own, which the dry run of the apply does not see. Returns the difference that it makes, if any. */
export function takeoverPatch(
  destination: Destination,
  manifest: ManifestObject,
  method: WriteMethod,
): JsonObject | undefined {
  const { live } = destination;
  if (method.kind !== "server-side" || live === undefined || takenOver(live, method) === live) return undefined;
  const result = (takesOver: RegExp | undefined): JsonObject =>
    estimateWrite(destination, manifest, { ...method, takesOver }).wanted as JsonObject;
  return mergePatchBetween(result(undefined), result(method.takesOver));
}

/** What was written through a subresource, as by `kubectl scale`, stays with its manager. */
function takenOver(live: KubeObject, { takesOver, fieldManager }: WriteMethod & { kind: "server-side" }): KubeObject {
  const entries = objectsAt(live, "metadata", "managedFields");
  const isTaken = (entry: JsonObject): boolean =>
    takesOver?.test(textAt(entry, "manager")) === true &&
    textAt(entry, "subresource") === "" &&
    !(entry["manager"] === fieldManager && entry["operation"] === "Apply");
  if (!entries.some(isTaken)) return live;
  const own = entries.map((entry) =>
    isTaken(entry) ? { ...entry, manager: fieldManager, operation: "Apply" } : entry,
  );
  return withField(live as JsonObject, ["metadata", "managedFields"], own) as KubeObject;
}

function definitionOf({ group, version, resource }: ResourceType): string | undefined {
  return builtinKinds.byResource(group, version, resource)?.definition;
}

function inNamespace(manifest: ManifestObject, namespace: string): JsonObject {
  return withField(manifest as JsonObject, ["metadata", "namespace"], namespace || undefined);
}

function patchOf(
  method: WriteMethod,
  { live, placed, definition }: { live: KubeObject; placed: JsonObject; definition: string | undefined },
): JsonObject {
  if (method.kind !== "helm-patch")
    return threeWayPatch(
      { previous: lastApplied(live), live: live as JsonObject, wanted: withLastApplied(placed) },
      definition,
    );
  const previous = method.previous === undefined ? {} : inNamespace(method.previous, live.metadata.namespace ?? "");
  // Helm ignores the live state of a custom resource, so it leaves alone what someone has changed there by hand.
  if (definition === undefined) return mergePatchBetween(previous, placed);
  return threeWayPatch({ previous, live: live as JsonObject, wanted: placed }, definition);
}

function withLastApplied(object: JsonObject): JsonObject {
  const path = ["metadata", "annotations", lastAppliedAnnotation];
  return withField(object, path, `${JSON.stringify(withField(object, path, undefined))}\n`);
}

function lastApplied(live: KubeObject): JsonObject {
  const parsed = parseJson(live.metadata.annotations?.[lastAppliedAnnotation] ?? "{}");
  return parsed.ok && isJsonObject(parsed.value) ? parsed.value : {};
}

function patched(live: KubeObject, patch: JsonObject, definition: string | undefined): KubeObject | undefined {
  if (definition === undefined) return mergePatch(live, patch) as KubeObject;
  const merged = strategicMergePatch(live, patch, definition);
  return merged.ok ? (merged.value as KubeObject) : undefined;
}
