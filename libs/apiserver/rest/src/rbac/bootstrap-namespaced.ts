// Bootstrap Roles in the system namespaces, with upstream's names. Manifests of aggregated API servers bind the first.
import { type BootstrapBinding, type BootstrapRole, events, on, read } from "./bootstrap-rule.ts";
import type { Subject } from "./authorize.ts";

type NamespacedRole = BootstrapRole & {
  readonly namespace: string;
  /** Defaults to the role's name. */
  readonly binding?: string;
  readonly subjects: readonly Subject[];
};

const manager: Subject = user("system:kube-controller-manager");
const scheduler: Subject = user("system:kube-scheduler");
const [system, open] = ["kube-system", "kube-public"];

const roles: readonly NamespacedRole[] = [
  {
    namespace: system,
    name: "extension-apiserver-authentication-reader",
    binding: "system::extension-apiserver-authentication-reader",
    rules: [on(read, "core", "configmaps", ["extension-apiserver-authentication"])],
    subjects: [manager, scheduler],
  },
  {
    namespace: system,
    name: "system:controller:bootstrap-signer",
    rules: [on(read, "core", "secrets")],
    subjects: [account("bootstrap-signer"), manager],
  },
  {
    namespace: system,
    name: "system:controller:cloud-provider",
    rules: [on("create get list watch", "core", "configmaps")],
    subjects: [account("cloud-provider")],
  },
  {
    namespace: system,
    name: "system:controller:token-cleaner",
    rules: [on("delete get list watch", "core", "secrets"), events],
    subjects: [account("token-cleaner"), manager],
  },
  leaderLocking("kube-controller-manager", manager),
  leaderLocking("kube-scheduler", scheduler),
  {
    namespace: open,
    name: "system:controller:bootstrap-signer",
    rules: [on(read, "core", "configmaps"), on("update", "core", "configmaps", ["cluster-info"]), events],
    subjects: [account("bootstrap-signer"), manager],
  },
];

export const bootstrapRoles: readonly BootstrapRole[] = roles.map(({ namespace, name, rules }) => ({
  namespace,
  name,
  rules,
}));

export const bootstrapRoleBindings: readonly BootstrapBinding[] = roles.map(
  ({ namespace, name, binding = name, subjects }) => ({ namespace, name: binding, role: name, kind: "Role", subjects }),
);

function leaderLocking(component: string, leader: Subject): NamespacedRole {
  return {
    namespace: system,
    name: `system::leader-locking-${component}`,
    rules: [
      on("watch", "core", "configmaps"),
      on("get update", "core", "configmaps", [component]),
      on("create get list update watch", "coordination.k8s.io", "leases leasecandidates"),
    ],
    subjects: [leader, account(component)],
  };
}

function user(name: string): Subject {
  return { kind: "User", name, apiGroup: "rbac.authorization.k8s.io" };
}

function account(name: string): Subject {
  return { kind: "ServiceAccount", name, namespace: "kube-system" };
}
