// The RBAC decision: bindings that name the user or one of its groups, the roles they refer to, the rules in them.
// Cluster bindings count everywhere, role bindings only in their namespace. Default deny.
import { type Attributes, type PolicyRule, ruleAllows, type UserInfo } from "./rules.ts";

export type Subject = {
  readonly kind: string;
  readonly name: string;
  readonly namespace?: string;
  readonly apiGroup?: string;
};
export type RoleRef = { readonly kind: string; readonly name: string };

export type Binding = {
  readonly name: string;
  /** Empty for a cluster role binding. */
  readonly namespace: string;
  readonly subjects: readonly Subject[];
  readonly roleRef: RoleRef;
};

/** Where roles and bindings come from: the watch cache. */
export type RbacSource = {
  clusterBindings(): Iterable<Binding>;
  bindings(namespace: string): Iterable<Binding>;
  /** Undefined when the role does not exist. */
  rulesOf(ref: RoleRef, namespace: string): readonly PolicyRule[] | undefined;
};

export type Decision = { readonly allowed: boolean; readonly reason: string };

/** Decides one request. */
export function rbacAuthorize(attributes: Attributes, source: RbacSource): Decision {
  for (const grant of grants(attributes.user, attributes.namespace, source))
    if (grant.rules.some((rule) => ruleAllows(rule, attributes))) return allowedBy(grant);
  return { allowed: false, reason: "" };
}

/** Decides a request for all object names at once; undefined if the result depends on the name. */
export function rbacAuthorizeAny(attributes: Attributes, source: RbacSource): Decision | undefined {
  for (const grant of grants(attributes.user, attributes.namespace, source)) {
    for (const rule of grant.rules) {
      const { resourceNames = [], ...anyName } = rule;
      if (!ruleAllows(anyName, attributes)) continue;
      return resourceNames.length === 0 ? allowedBy(grant) : undefined;
    }
  }
  return { allowed: false, reason: "" };
}

type Grant = { readonly rules: readonly PolicyRule[]; readonly binding: Binding; readonly subject: Subject };

function allowedBy({ binding, subject }: Grant): Decision {
  const kind = binding.namespace === "" ? "ClusterRoleBinding" : "RoleBinding";
  const bindingName = binding.namespace === "" ? binding.name : `${binding.name}/${binding.namespace}`;
  return {
    allowed: true,
    reason: `RBAC: allowed by ${kind} "${bindingName}" of ${binding.roleRef.kind} "${binding.roleRef.name}" to ${describeSubject(subject)}`,
  };
}

/** Every rule that applies to `user` in `namespace` (empty: cluster-wide only). */
export function rulesFor(user: UserInfo, namespace: string, source: RbacSource): PolicyRule[] {
  const all: PolicyRule[] = [];
  for (const { rules } of grants(user, namespace, source)) all.push(...rules);
  return all;
}

export function bindsUser({ subjects, namespace }: Binding, user: UserInfo): boolean {
  return subjects.some((subject) => subjectIs(subject, user, namespace));
}

function* grants(user: UserInfo, namespace: string, source: RbacSource): Iterable<Grant> {
  for (const binding of source.clusterBindings()) yield* grantOf(binding, user, "", source);
  if (namespace === "") return;
  for (const binding of source.bindings(namespace)) yield* grantOf(binding, user, namespace, source);
}

function* grantOf(binding: Binding, user: UserInfo, namespace: string, source: RbacSource): Iterable<Grant> {
  const subject = binding.subjects.find((candidate) => subjectIs(candidate, user, namespace));
  const rules = subject === undefined ? undefined : source.rulesOf(binding.roleRef, namespace);
  if (subject !== undefined && rules !== undefined) yield { rules, binding, subject };
}

function subjectIs(subject: Subject, user: UserInfo, bindingNamespace: string): boolean {
  switch (subject.kind) {
    case "User":
      return subject.name === user.name;
    case "Group":
      return user.groups.includes(subject.name);
    case "ServiceAccount": {
      const namespace = subject.namespace ?? bindingNamespace;
      return namespace !== "" && user.name === `system:serviceaccount:${namespace}:${subject.name}`;
    }
    default:
      return false;
  }
}

function describeSubject(subject: Subject): string {
  return subject.kind === "ServiceAccount"
    ? `ServiceAccount "${subject.name}/${subject.namespace ?? ""}"`
    : `${subject.kind} "${subject.name}"`;
}

/** The message of upstream's Forbidden status. */
export function forbiddenMessage(attributes: Attributes): string {
  const user = JSON.stringify(attributes.user.name);
  if (!attributes.isResource) return `User ${user} cannot ${attributes.verb} path ${JSON.stringify(attributes.path)}`;
  const resource =
    attributes.subresource === "" ? attributes.resource : `${attributes.resource}/${attributes.subresource}`;
  const where =
    attributes.namespace === "" ? "at the cluster scope" : `in the namespace ${JSON.stringify(attributes.namespace)}`;
  return `User ${user} cannot ${attributes.verb} resource ${JSON.stringify(resource)} in API group ${JSON.stringify(attributes.group)} ${where}`;
}
