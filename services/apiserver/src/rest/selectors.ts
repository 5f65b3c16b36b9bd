// Label and field selectors of a request as one predicate, and where the objects are that it can be true of.
import {
  badRequest,
  type FieldSelector,
  fieldSelectorMatches,
  formatApiVersion,
  type Kind,
  parseFieldSelector,
  parseSelector,
  requiredValue,
  selectorMatches,
  storageKey,
  storagePrefix,
} from "@keelson/api";
import type { ListOptions, RequestInfo } from "@keelson/rest";
import type { CachedObject } from "../cache/cached-object.ts";
import { type Topic, wholeResource } from "../cache/watchers.ts";
import type { Outcome } from "../outcome.ts";
import { atVersion } from "./forms.ts";

export type ObjectSelector = {
  readonly matches: (object: CachedObject) => boolean;
  /** False when everything matches, and nothing has to be read for that. */
  readonly selective: boolean;
  readonly topic: Topic;
};

type Scope = Pick<RequestInfo, "namespace" | "name">;

/**
 * 400 with the parser's text when a selector is malformed or names a field this kind does not select by. A request
 * that was authorized for one `name` sees no object of another, whatever its selectors say.
 */
export function selectorOf(
  kind: Kind,
  { labelSelector: labels, fieldSelector: fields }: Pick<ListOptions, "labelSelector" | "fieldSelector">,
  { namespace, name }: Scope,
): Outcome<ObjectSelector> {
  const byLabel = parseSelector(labels);
  if (!byLabel.ok) return { ok: false, status: badRequest(byLabel.message) };
  const byField = parseFieldSelector(fields, kind);
  if (!byField.ok) return { ok: false, status: badRequest(byField.message) };
  const selective = labels !== "" || fields !== "" || name !== "";
  const apiVersion = formatApiVersion(kind);
  const matches = (cached: CachedObject): boolean => {
    const { outline } = cached;
    if (name !== "" && outline.metadata.name !== name) return false;
    if (labels !== "" && !selectorMatches(byLabel.selector, outline.metadata.labels)) return false;
    if (fields === "") return true;
    // At another version the fields have other names.
    const seen = outline.kind === kind.kind && outline.apiVersion === apiVersion ? outline : cached.object;
    return fieldSelectorMatches(byField.selector, kind, atVersion(seen, kind));
  };
  const topic = topicOf(kind, byField.selector, { namespace, name });
  return { ok: true, value: { selective, topic, matches: selective ? matches : () => true } };
}

function topicOf(kind: Kind, fields: FieldSelector, { namespace, name }: Scope): Topic {
  if (name !== "" && (namespace !== "" || !kind.namespaced))
    return { by: "key", key: storageKey(kind, namespace, name) };
  const node = kind.definition === "core.v1.Pod" ? (requiredValue(fields, "spec.nodeName") ?? "") : "";
  if (node !== "") return { by: "node", node };
  return kind.namespaced && namespace !== "" ? { by: "key", key: storagePrefix(kind, namespace) } : wholeResource;
}
