// The strategy of Role and ClusterRole.
import type { ClusterRole } from "../../gen/rbac-v1.ts";
import type { KubeObject } from "../../object/kube-object.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { nameOf, printer, unknown } from "../../tables/printer.ts";
import { pathSegmentProblems } from "../../validation/names.ts";
import type { Problems } from "../../validation/problems.ts";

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

function validateRole(object: KubeObject, problems: Problems): void {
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
