// Who uses an object: what the graph of references says, and the pods whose rights let them reach it through the API.
import {
  type JsonObject,
  type KubeObject,
  objectsAt,
  type Pod,
  resourceId,
  type ResourceType,
  type Service,
  stringAt,
  stringsAt,
} from "@keelson/api";
import {
  accountOf,
  containersOf,
  displayName,
  type ResourceRef,
  rulesOfRole,
  selects,
  type Use,
} from "@keelson/findings";
import { type Binding, type PolicyRule, type RbacSource, ruleAllows, rulesFor, type Subject } from "@keelson/rest";
import { isBuiltIn } from "../cluster/snapshot.ts";
import type { ObjectRef } from "../report.ts";
import type { Moment } from "./moment.ts";

const rbac = "rbac.authorization.k8s.io";

/** Kubernetes' own components read objects in these namespaces by name. */
export function isSystemNamespace(namespace: string): boolean {
  return ["kube-system", "kube-public", "kube-node-lease"].includes(namespace);
}

/** Returns whether a pod or a workload's template names the object. */
export function isUsed(moment: Moment, ref: ObjectRef): boolean {
  return moment.podUsersOf(ref).length > 0;
}

/** Returns an object that names this one. A binding only grants something to it, and a retained volume only remembers its claim. */
export function userOf(moment: Moment, ref: ObjectRef): Use | undefined {
  const isLeftover = ({ from }: Use): boolean =>
    from.group === rbac || (from.resource === "persistentvolumes" && ref.kind === "PersistentVolumeClaim");
  return moment.usersOf(ref).find((use) => !isLeftover(use));
}

/** Says who names an object, and where. */
export function useText({ from, path }: Use): string {
  return `${displayName(from)}${from.namespace === "" ? "" : ` -n ${from.namespace}`} names it${path === "" ? "" : ` in ${path}`}`;
}

/** Returns the words in the commands, arguments and variables of a pod. A word is what could be the name of an object or a host. */
export function wordsInSettings(pod: Pod): readonly string[] {
  return containersOf(pod as JsonObject)
    .flatMap((container) => [
      ...stringsAt(container, "command"),
      ...stringsAt(container, "args"),
      ...objectsAt(container, "env").map((variable) => stringAt(variable, "value")),
    ])
    .flatMap((setting) => setting.split(/[^\w.-]+/));
}

/** Returns the Services that select a pod or template. */
export function servicesOf(moment: Moment, pod: Pod): readonly Service[] {
  return moment
    .list<Service>("services", pod.metadata.namespace)
    .filter((service) => selects(service as JsonObject, pod as JsonObject));
}

/** Returns the running pods that a Service selects, with one for each template. */
export function podsBehind(moment: Moment, service: Service): readonly Pod[] {
  return moment.pods(service.metadata.namespace).filter((pod) => selects(service as JsonObject, pod as JsonObject));
}

/** Returns the rules that RBAC grants to a pod's account in a namespace, without those that every account has. */
export function rightsOf(moment: Pick<Moment, "get" | "list">, pod: Pod, namespace: string): readonly PolicyRule[] {
  const account = accountOf(pod as JsonObject);
  const name = `system:serviceaccount:${account.namespace}:${account.name}`;
  const source: RbacSource = {
    clusterBindings: () => moment.list(`clusterrolebindings.${rbac}`).map(bindingOf),
    bindings: (where) => moment.list(`rolebindings.${rbac}`, where).map(bindingOf),
    rulesOf: (role, where) =>
      rulesOfRole(moment.get(`${role.kind.toLowerCase()}s.${rbac}`, where, role.name) as JsonObject | undefined),
  };
  return rulesFor(
    { name, uid: "", groups: [`system:serviceaccounts:${account.namespace}`], extra: {} },
    namespace,
    source,
  );
}

/** Returns a RoleBinding or ClusterRoleBinding as the authorizer sees it. */
export function bindingOf(object: KubeObject): Binding {
  return {
    name: object.metadata.name ?? "",
    namespace: object.metadata.namespace ?? "",
    subjects: objectsAt(object, "subjects") as unknown as readonly Subject[],
    roleRef: { kind: stringAt(object, "roleRef", "kind"), name: stringAt(object, "roleRef", "name") },
  };
}

/** Returns whether one of the rules allows one of the verbs on a resource such as `ingresses/status`, for any name or for `name`. */
export function allows(
  rules: readonly PolicyRule[],
  request: {
    readonly verbs: readonly string[];
    readonly group: string;
    readonly resource: string;
    readonly name?: string;
  },
): boolean {
  const [resource = "", subresource = ""] = request.resource.split("/");
  const { group, name = "" } = request;
  const attributes = { isResource: true, group, version: "", resource, subresource, namespace: "", name, path: "" };
  return request.verbs.some((verb) => rules.some((rule) => ruleAllows(rule, { ...attributes, verb })));
}

/** The controller of a resource has an RBAC rule that names its status. A wildcard rule does not identify a controller. */
export function controls(rights: readonly PolicyRule[], { group, resource }: ResourceRef): boolean {
  const named = rights.filter(({ apiGroups = [] }) => apiGroups.includes(group));
  return allows(named, { verbs: ["update", "patch"], group, resource: `${resource}/status` });
}

/** Returns the resources whose objects tell a program with these rights what to do: Ingresses, and custom resources. */
export function instructingTypes(moment: Moment, rights: readonly PolicyRule[]): readonly ResourceType[] {
  return moment
    .types()
    .filter((type) =>
      isBuiltIn(type)
        ? type.kind === "Ingress" && controls(rights, type)
        : controls(rights, type) || allows(rights, { ...type, verbs: ["watch"] }),
    );
}

/** Returns the name of a bound claim that one of the pods mounted, and that stays while nothing mounts it any more. */
export function abandonedClaim(pods: readonly Pod[], { after }: { readonly after: Moment }): string | undefined {
  const namespace = pods[0]?.metadata.namespace ?? "";
  const later = after.list<Pod>("pods", namespace);
  const mounts = (some: readonly Pod[], name: string) => some.some((pod) => mountedClaimsOf(pod).includes(name));
  const lists = (name: string) => later.some((pod) => claimsOf(pod.spec?.volumes).includes(name));
  const claims = pods.flatMap((pod) => claimsOf(pod.spec?.volumes));
  return claims.find((name) => {
    const ref = { resource: "persistentvolumeclaims", kind: "PersistentVolumeClaim", namespace, name };
    const isBound = stringAt(after.get(ref.resource, namespace, name), "spec", "volumeName") !== "";
    const isOnlyListed = mounts(pods, name) && !mounts(later, name) && lists(name);
    return isBound && (isOnlyListed || !isUsed(after, ref));
  });
}

function claimsOf(volumes: NonNullable<Pod["spec"]>["volumes"] = []): readonly string[] {
  return volumes.flatMap(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName ?? []);
}

function mountedClaimsOf(pod: Pod): readonly string[] {
  const usesOf = (one: JsonObject) => [...objectsAt(one, "volumeMounts"), ...objectsAt(one, "volumeDevices")];
  const uses = containersOf(pod as JsonObject).flatMap(usesOf);
  return claimsOf(pod.spec?.volumes?.filter(({ name }) => uses.some((use) => use["name"] === name)));
}

/** Returns whether a namespace has custom resources. Their operators may find any object there by a label or a convention. */
export function hasCustomResources(moment: Moment, namespace: string): boolean {
  return moment
    .types()
    .some((type) => type.namespaced && !isBuiltIn(type) && moment.list(resourceId(type), namespace).length > 0);
}
