// The strategy of RoleBinding and ClusterRoleBinding.
import type { ClusterRoleBinding, RoleBinding, Subject } from "../../gen/rbac-v1.ts";
import { type Draft, jsonEqual } from "../../object/json.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { ageOf, nameOf, printer } from "../../tables/printer.ts";
import { pathSegmentProblems } from "../../validation/names.ts";
import type { Problems } from "../../validation/problems.ts";

const rbacGroup = "rbac.authorization.k8s.io";

const roleBindingPrinter = printer<RoleBinding>(
  ["Name", "Role", "Age", "Users+", "Groups+", "ServiceAccounts+"],
  (binding, nowMs) => {
    const subjects = binding.subjects ?? [];
    const names = (kind: string): string =>
      subjects
        .filter((subject) => subject.kind === kind)
        .map((subject) => subject.name)
        .join(", ");
    const accounts = subjects
      .filter((subject) => subject.kind === "ServiceAccount")
      .map((subject) => `${subject.namespace ?? ""}/${subject.name}`);
    return [
      nameOf(binding),
      `${binding.roleRef.kind}/${binding.roleRef.name}`,
      ageOf(binding, nowMs),
      names("User"),
      names("Group"),
      accounts.join(", "),
    ];
  },
);

export const roleBindingStrategy = defineStrategy<ClusterRoleBinding>({
  allowCreateOnUpdate: true,
  nameProblems: pathSegmentProblems,
  defaults({ roleRef, subjects }) {
    if (roleRef !== undefined) roleRef.apiGroup ||= rbacGroup;
    for (const subject of (subjects ?? []) as Draft<Subject>[])
      if (subject.kind === "User" || subject.kind === "Group") subject.apiGroup ||= rbacGroup;
  },
  validate: validateRoleBinding,
  validateUpdate: validateRoleBindingUpdate,
  printer: roleBindingPrinter,
});

function validateRoleBinding(binding: ClusterRoleBinding, problems: Problems): void {
  const { roleRef } = binding;
  const at = problems.at("roleRef");
  if (roleRef?.apiGroup !== rbacGroup) at.at("apiGroup").notSupported(roleRef?.apiGroup ?? "", [rbacGroup]);
  const kinds = binding.kind === "ClusterRoleBinding" ? ["ClusterRole"] : ["ClusterRole", "Role"];
  if (!kinds.includes(roleRef?.kind ?? "")) at.at("kind").notSupported(roleRef?.kind ?? "", kinds);
  if ((roleRef?.name ?? "") === "") at.at("name").required();
  for (const [index, subject] of (binding.subjects ?? []).entries()) {
    const place = problems.at("subjects").index(index);
    if (subject.name === "") place.at("name").required();
    if (!["Group", "ServiceAccount", "User"].includes(subject.kind))
      place.at("kind").notSupported(subject.kind, ["ServiceAccount", "User", "Group"]);
    const group = subject.kind === "ServiceAccount" ? "" : rbacGroup;
    if ((subject.apiGroup ?? "") !== group) place.at("apiGroup").notSupported(subject.apiGroup ?? "", [group]);
    if (subject.kind === "ServiceAccount" && binding.kind === "ClusterRoleBinding" && (subject.namespace ?? "") === "")
      place.at("namespace").required();
  }
}

function validateRoleBindingUpdate(binding: ClusterRoleBinding, old: ClusterRoleBinding, problems: Problems): void {
  if (!jsonEqual(binding.roleRef, old.roleRef))
    problems.at("roleRef").invalid(binding.roleRef, "cannot change roleRef");
}
