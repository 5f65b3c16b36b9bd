// Combines a request's label and field selectors into one predicate, and finds the topic that contains all matches.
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
import { atVersion } from "../extensions/at-version.ts";
import type { Outcome } from "../outcome.ts";

export type ObjectSelector = {
  readonly matches: (object: CachedObject) => boolean;
  /** False if everything matches, so that no object needs to be parsed. */
  readonly selective: boolean;
  readonly topic: Topic;
};

type Scope = Pick<RequestInfo, "namespace" | "name">;

/**
 * Returns 400 if a selector is malformed or uses an unsupported field. A request authorized for one `name` never
 * matches other objects, whatever its selectors say.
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
    if (labels !== "" && !selectorMatches(byLabel.selector, cached.labels)) return false;
    const { outline } = cached;
    if (name !== "" && outline.metadata.name !== name) return false;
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
