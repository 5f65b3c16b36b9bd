// Label selectors as the controllers use them: an empty selector of a workload matches nothing.
import { labelsMatch, type Labels, type LabelSelector } from "@keelson/api";

/** A null or empty selector matches nothing: no controller claims everything by accident. */
export function selectorMatches(selector: LabelSelector | undefined, labels: Labels | undefined): boolean {
  const asked = Object.keys(selector?.matchLabels ?? {}).length + (selector?.matchExpressions ?? []).length;
  return asked > 0 && labelsMatch(selector, labels ?? {});
}
