// The namespaceSelector and objectSelector of a webhook or policy. An empty selector matches everything, and
// cluster-scoped objects match every namespaceSelector.
import { type KubeObject, type LabelSelector, selectorMatches, selectorOf } from "@keelson/api";

export type Selectors = {
  readonly namespaceSelector?: LabelSelector | undefined;
  readonly objectSelector?: LabelSelector | undefined;
};

export type Selectable = {
  /** The labels that count for the namespace selector; undefined outside of namespaces. */
  readonly namespaceLabels: Readonly<Record<string, string>> | undefined;
  /** The new and the old object: one of them has to match. */
  readonly objects: readonly (KubeObject | undefined)[];
};

export function isSelected({ namespaceSelector, objectSelector }: Selectors, about: Selectable): boolean {
  const { namespaceLabels } = about;
  const inNamespace =
    namespaceLabels === undefined || isEmpty(namespaceSelector) || matches(namespaceSelector, namespaceLabels);
  if (!inNamespace) return false;
  if (isEmpty(objectSelector)) return true;
  return about.objects.some((object) => object !== undefined && matches(objectSelector, object.metadata?.labels));
}

function matches(selector: LabelSelector | undefined, labels: Readonly<Record<string, string>> | undefined): boolean {
  return selectorMatches(selectorOf(selector), labels);
}

function isEmpty(selector: LabelSelector | undefined): boolean {
  return Object.keys(selector?.matchLabels ?? {}).length === 0 && (selector?.matchExpressions ?? []).length === 0;
}
