// Creates the objects that every cluster starts with: namespaces, a default StorageClass, priority classes, roles and
// bindings, and the `kubernetes` Service. Several API servers may do this concurrently: existing objects are left alone
// or only extended.
import { type KubeObject } from "@keelson/api";
import {
  type BootstrapBinding,
  bootstrapClusterRoleBindings,
  bootstrapClusterRoles,
  type BootstrapRole,
  bootstrapRoleBindings,
  bootstrapRoles,
  firstUncovered,
  type PolicyRule,
  withField,
} from "@keelson/rest";
import { type ServiceRanges, kubernetesIp } from "../allocation/ip-range.ts";
import { type RepairLoopParts, restoreAllocations } from "../allocation/repair-loop.ts";
import { ensureDefaultServiceCidr } from "../allocation/service-cidrs.ts";
import { rulesIn } from "../auth/authorizer.ts";
import type { Modification, ObjectStore } from "../storage/object-store.ts";
import { ensure, namespaceObject, systemWrite } from "../storage/system-writes.ts";
import { ensurePodPresetDefinition } from "./pod-preset-definition.ts";
import { reconcileStorageClass } from "./storage-class.ts";

export type SystemObjectsParts = RepairLoopParts & {
  readonly config: {
    readonly admission: { readonly plugins: ReadonlySet<string> };
    readonly advertiseAddress: string;
    readonly hasLocalPathClass?: boolean;
    readonly leavesStorageClasses?: boolean;
    readonly serviceIpRanges: ServiceRanges;
  };
  readonly objects: ObjectStore;
};

const systemNamespaces = ["default", "kube-system", "kube-public", "kube-node-lease"];
const autoUpdateAnnotation = "rbac.authorization.kubernetes.io/autoupdate";
const autoUpdate = { [autoUpdateAnnotation]: "true" };
const defaultsLabel = { "kubernetes.io/bootstrapping": "rbac-defaults" };

/** Creates what is missing. */
export async function bootstrapSystem(parts: SystemObjectsParts): Promise<void> {
  if (parts.config.leavesStorageClasses !== true)
    await reconcileStorageClass(parts, parts.config.hasLocalPathClass !== false);
  const tasks: (() => Promise<void>)[] = [
    ...systemNamespaces.map((name) => () => ensure(parts, `/registry/namespaces/${name}`, namespaceObject(name))),
    ...priorityClasses.map(
      (object) => () => ensure(parts, `/registry/priorityclasses/${object.metadata.name ?? ""}`, object),
    ),
    ...[...bootstrapClusterRoles, ...bootstrapRoles].map((role) => () => ensureRole(parts, role)),
    ...[...bootstrapClusterRoleBindings, ...bootstrapRoleBindings].map(
      (binding) => () => ensureBinding(parts, binding),
    ),
    ...(parts.config.admission.plugins.has("PodPreset") ? [() => ensurePodPresetDefinition(parts)] : []),
    () => ensureDefaultServiceCidr(parts, parts.config.serviceIpRanges),
    () => restoreAllocations(parts, [kubernetesService(parts)]),
    () => restoreAllocations(parts),
    () => ensure(parts, "/registry/services/specs/default/kubernetes", kubernetesService(parts)),
  ];
  // Run concurrently: serial writes would wait for about a hundred disk syncs.
  for (let i = 0; i < tasks.length; i += atOnce) await Promise.all(tasks.slice(i, i + atOnce).map((task) => task()));
}

const atOnce = 32;

async function ensureBinding(parts: SystemObjectsParts, binding: BootstrapBinding): Promise<void> {
  const { kind = "ClusterRole", role } = binding;
  const roleRef = { apiGroup: "rbac.authorization.k8s.io", kind, name: role };
  const subjects = binding.subjects.length === 0 ? {} : { subjects: binding.subjects };
  const { name, namespace } = binding;
  if (namespace === undefined) {
    const object = { ...rbacObject("ClusterRoleBinding", name, {}), roleRef, ...subjects };
    const key = `/registry/clusterrolebindings/${name}`;
    return parts.objects.cached(key) === undefined ? ensure(parts, key, object) : addSubjects(parts, key, binding);
  }
  const object = rbacObject("RoleBinding", name, {});
  const metadata = { ...object.metadata, namespace };
  await ensure(parts, `/registry/rolebindings/${namespace}/${name}`, { ...object, metadata, roleRef, ...subjects });
}

/**
 * Bindings created by an upstream API server name only its controllers' service accounts, which Keelson does not use.
 */
async function addSubjects(
  parts: SystemObjectsParts,
  key: string,
  { role, subjects }: BootstrapBinding,
): Promise<void> {
  const missingIn = (object: KubeObject): readonly unknown[] => {
    const { roleRef, subjects: held = [] } = object as unknown as StoredBinding;
    if (object.metadata.annotations?.[autoUpdateAnnotation] === "false" || roleRef?.name !== role) return [];
    const named = ({ kind, name, namespace = "" }: Named): string => `${kind}/${namespace}/${name}`;
    const known = new Set(held.map(named));
    return subjects.filter((subject) => !known.has(named(subject)));
  };
  const existing = parts.objects.cached(key);
  if (existing === undefined || missingIn(existing.object).length === 0) return;
  await parts.objects.modify(key, systemWrite("binding"), ({ object }): Modification => {
    const missing = missingIn(object);
    const held = Array.isArray(object["subjects"]) ? (object["subjects"] as readonly unknown[]) : [];
    return missing.length === 0
      ? { kind: "keep" }
      : { kind: "write", object: withField(object, "subjects", [...held, ...missing]) };
  });
}

type Named = BootstrapBinding["subjects"][number];
type StoredBinding = { readonly roleRef?: { readonly name?: string }; readonly subjects?: readonly Named[] };

async function ensureRole(parts: SystemObjectsParts, role: BootstrapRole): Promise<void> {
  const { namespace, name } = role;
  const key = namespace === undefined ? `/registry/clusterroles/${name}` : `/registry/roles/${namespace}/${name}`;
  const rules = effectiveRules(role);
  const existing = parts.objects.cached(key);
  if (existing === undefined) {
    const aggregationRule =
      role.aggregates === undefined
        ? {}
        : { aggregationRule: { clusterRoleSelectors: [{ matchLabels: role.aggregates }] } };
    const object = rbacObject(namespace === undefined ? "ClusterRole" : "Role", name, role.labels ?? {});
    const metadata = namespace === undefined ? object.metadata : { ...object.metadata, namespace };
    return ensure(parts, key, { ...object, metadata, ...aggregationRule, rules });
  }
  if (existing.object.metadata.annotations?.[autoUpdateAnnotation] === "false") return;
  if (firstUncovered(rulesIn(existing.object), rules) === undefined) return;
  await parts.objects.modify(key, systemWrite("role"), (stored): Modification => {
    const held = rulesIn(stored.object);
    const missing = rules.filter((rule) => firstUncovered(held, [rule]) !== undefined);
    return missing.length === 0
      ? { kind: "keep" }
      : { kind: "write", object: withField(stored.object, "rules", [...rulesOf(stored.object), ...missing]) };
  });
}

function rulesOf(role: KubeObject): readonly unknown[] {
  return Array.isArray(role["rules"]) ? role["rules"] : [];
}

/** Aggregated roles start with the rules of everything they aggregate. */
function effectiveRules(role: BootstrapRole): PolicyRule[] {
  const { aggregates } = role;
  if (aggregates === undefined) return [...role.rules];
  const parts = bootstrapClusterRoles.filter(
    (part) => part !== role && Object.entries(aggregates).every(([key, value]) => part.labels?.[key] === value),
  );
  return [...role.rules, ...parts.flatMap(effectiveRules)];
}

function rbacObject(kind: string, name: string, labels: Readonly<Record<string, string>>): KubeObject {
  return {
    apiVersion: "rbac.authorization.k8s.io/v1",
    kind,
    metadata: { name, labels: { ...defaultsLabel, ...labels }, annotations: autoUpdate },
  };
}

const priorityClasses: readonly KubeObject[] = [
  priorityClass(
    "system-node-critical",
    2_000_001_000,
    "Used for system critical pods that must not be moved from their current node.",
  ),
  priorityClass(
    "system-cluster-critical",
    2_000_000_000,
    "Used for system critical pods that must run in the cluster, but can be moved to another node if necessary.",
  ),
];

function priorityClass(name: string, value: number, description: string): KubeObject {
  return {
    apiVersion: "scheduling.k8s.io/v1",
    kind: "PriorityClass",
    metadata: { name, generation: 1 },
    value,
    description,
    preemptionPolicy: "PreemptLowerPriority",
  };
}

function kubernetesService(parts: SystemObjectsParts): KubeObject {
  const ip = kubernetesIp(parts.config.serviceIpRanges);
  const port = Number(parts.config.advertiseAddress.split(":").at(-1));
  return {
    apiVersion: "v1",
    kind: "Service",
    metadata: { name: "kubernetes", namespace: "default", labels: { component: "apiserver", provider: "kubernetes" } },
    spec: {
      clusterIP: ip,
      clusterIPs: [ip],
      internalTrafficPolicy: "Cluster",
      ipFamilies: [`IPv${parts.config.serviceIpRanges[0].family}`],
      ipFamilyPolicy: "SingleStack",
      ports: [{ name: "https", port: 443, protocol: "TCP", targetPort: port }],
      sessionAffinity: "None",
      type: "ClusterIP",
    },
    status: { loadBalancer: {} },
  };
}
