// The strategy of Role and ClusterRole.
import type { ClusterRole } from "../../gen/rbac-v1.ts";
import type { KubeObject } from "../../object/kube-object.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { nameOf, printer, unknown } from "../../tables/printer.ts";
import { pathSegmentProblems } from "../../validation/names.ts";
import { Problems } from "../../validation/problems.ts";
import { validateLabelSelector } from "../../validation/selector-validation.ts";

const rolePrinter = printer<ClusterRole>(["Name", "Created At"], (role) => [
  nameOf(role),
  role.metadata.creationTimestamp ?? unknown,
]);

export const roleStrategy = defineStrategy<KubeObject>({
  allowCreateOnUpdate: true,
  nameProblems: pathSegmentProblems,
  validate: validateRole,
  printer: rolePrinter,
});

function validateAggregation({ aggregationRule }: ClusterRole, problems: Problems): void {
  if (aggregationRule === undefined) return;
  const selectors = aggregationRule.clusterRoleSelectors;
  if (selectors === undefined)
    problems.required("at least one clusterRoleSelector required if aggregationRule is non-nil");
  problems.each(selectors, (selector, at) => {
    const own = new Problems(at.path);
    validateLabelSelector(selector, own);
    at.add(own.found);
    if (own.found.length > 0) at.invalid(selector, "invalid label selector.");
  });
}

function validateRole(object: KubeObject, problems: Problems): void {
  validateAggregation(object as ClusterRole, problems.at("aggregationRule.clusterRoleSelectors"));
  for (const [index, rule] of ((object as ClusterRole).rules ?? []).entries()) {
    const at = problems.at("rules").index(index);
    if ((rule.verbs ?? []).length === 0) at.at("verbs").required("verbs must contain at least one value");
    if ((rule.nonResourceURLs ?? []).length > 0) {
      if (object.kind === "Role")
        at.at("nonResourceURLs").invalid(rule.nonResourceURLs, "namespaced rules cannot apply to non-resource URLs");
      if ((rule.apiGroups ?? []).length + (rule.resources ?? []).length + (rule.resourceNames ?? []).length > 0)
        at.at("nonResourceURLs").invalid(
          rule.nonResourceURLs,
          "rules cannot apply to both regular resources and non-resource URLs",
        );
      continue;
    }
    if ((rule.apiGroups ?? []).length === 0)
      at.at("apiGroups").required("resource rules must supply at least one api group");
    if ((rule.resources ?? []).length === 0)
      at.at("resources").required("resource rules must supply at least one resource");
  }
}
