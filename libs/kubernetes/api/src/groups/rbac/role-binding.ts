// The strategy of RoleBinding and ClusterRoleBinding.
import type { ClusterRoleBinding, RoleBinding, Subject } from "../../gen/rbac-v1.ts";
import { type Draft, jsonEqual } from "../../object/json.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { ageOf, nameOf, printer } from "../../tables/printer.ts";
import { dnsSubdomainProblems, pathSegmentProblems } from "../../validation/names.ts";
import type { Problems } from "../../validation/problems.ts";

const rbacGroup = "rbac.authorization.k8s.io";
const subjectKinds = ["ServiceAccount", "User", "Group"];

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

function validateRoleBinding({ kind, roleRef, subjects }: ClusterRoleBinding, problems: Problems): void {
  const isClusterWide = kind === "ClusterRoleBinding";
  problems.at("roleRef.apiGroup").optionalOneOf(roleRef.apiGroup ?? "", [rbacGroup]);
  problems.at("roleRef.kind").optionalOneOf(roleRef.kind, isClusterWide ? ["ClusterRole"] : ["Role", "ClusterRole"]);
  problems.at("roleRef.name").requiredText(roleRef.name, pathSegmentProblems);
  problems.at("subjects").each(subjects, (subject, at) => {
    const isAccount = subject.kind === "ServiceAccount";
    at.at("name").requiredText(subject.name, isAccount ? dnsSubdomainProblems : undefined);
    at.at("kind").optionalOneOf(subject.kind, subjectKinds);
    if (subjectKinds.includes(subject.kind))
      at.at("apiGroup").optionalOneOf(subject.apiGroup ?? "", [isAccount ? "" : rbacGroup]);
    if (isAccount && isClusterWide) at.at("namespace").requiredText(subject.namespace);
  });
}

function validateRoleBindingUpdate(binding: ClusterRoleBinding, old: ClusterRoleBinding, problems: Problems): void {
  if (!jsonEqual(binding.roleRef, old.roleRef))
    problems.at("roleRef").invalid(binding.roleRef, "cannot change roleRef");
}
