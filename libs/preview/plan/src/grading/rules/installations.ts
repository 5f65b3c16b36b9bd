// Grades what an application's own programs do while it is installed or removed: a hook makes a Secret, and an operator acts on its
// custom resources. No program runs in a simulation. So these rules prove that nothing else in the cluster depends on the outcome.
import { childAt, type JsonObject, objectsAt, type Pod, resourceId, type ResourceType, stringAt } from "@keelson/api";
import { webhookResources } from "@keelson/findings";
import type { PolicyRule } from "@keelson/rest";
import { isBuiltIn } from "../../cluster/snapshot.ts";
import { nameOf } from "../../wording.ts";
import type { Moment } from "../moment.ts";
import type { Context, Difference, Rule } from "../rule.ts";
import { allows, isUsed, rightsOf, servicesOf } from "../users.ts";
import { guardsObjects } from "./extensions.ts";
import { isNewEmptyService } from "./findings.ts";
import { isNodeAgent } from "./workloads.ts";

/** Returns whether requests that work today would go to this new pod, and so would fail if it did not start. */
function isAwaitedByOthers(pod: Pod, { before, after }: Context): boolean {
  if (servicesOf(before, pod).length > 0) return true;
  const own = servicesOf(after, pod).map(({ metadata }) => `${metadata.namespace}/${metadata.name}`);
  const leadsToPod = (client: JsonObject | undefined): boolean =>
    own.includes(`${stringAt(client, "service", "namespace")}/${stringAt(client, "service", "name")}`);
  // An aggregated API that does not answer holds up discovery and the deletion of every namespace.
  const isApi = after.list("apiservices.apiregistration.k8s.io").some((api) => leadsToPod(childAt(api, "spec")));
  const isGuard = webhookResources
    .flatMap((resource) => after.list(resource))
    .filter((one) => objectsAt(one, "webhooks").some((webhook) => leadsToPod(childAt(webhook, "clientConfig"))))
    .some((configuration) => guardsObjects(configuration, before));
  return isApi || isGuard;
}

/** Returns whether only new objects, on which nothing else depends, would suffer if the object did not appear. */
function isNeededOnlyByNewcomers({ ref, users }: Difference<"generated">, context: Context): boolean {
  const { before, after, simulation } = context;
  // A new workload may take the place of one that the same change deletes.
  const deletes = simulation.replayed.some(({ write }) => write.wanted === undefined && write.isHook !== true);
  return (
    !deletes &&
    !isUsed(before, ref) &&
    users.every(({ resource, namespace, name }) => before.get(resource, namespace, name) === undefined) &&
    !after
      .podsAndTemplates(ref.namespace)
      .some((pod) => users.some(({ name }) => name === pod.metadata.name) && isAwaitedByOthers(pod, context))
  );
}

/** Write access to these resources affects every node, or the permissions of other programs. */
const farReaching = [
  { group: "", resource: "nodes" },
  { group: "apps", resource: "daemonsets" },
  { group: "networking.k8s.io", resource: "networkpolicies" },
  { group: "rbac.authorization.k8s.io", resource: "clusterrolebindings" },
  { group: "apiregistration.k8s.io", resource: "apiservices" },
  { group: "admissionregistration.k8s.io", resource: "mutatingwebhookconfigurations" },
  { group: "admissionregistration.k8s.io", resource: "validatingwebhookconfigurations" },
];

type Watcher = { readonly pod: Pod; readonly rights: readonly PolicyRule[] };

/** Returns the pods, in any namespace, that may watch a resource in this one. */
function watchersOf(moment: Moment, type: ResourceType, namespace: string): readonly Watcher[] {
  return moment
    .once(`rights in ${namespace}`, () =>
      moment.pods().map((pod) => ({ pod, rights: rightsOf(moment, pod, namespace) })),
    )
    .filter(({ rights }) => allows(rights, { ...type, verbs: ["watch", "list"] }));
}

/** Returns whether there are watchers, and all run in this namespace without a way to change the cluster as a whole. */
function areConfined(watchers: readonly Watcher[], namespace: string): boolean {
  const verbs = ["create", "update", "patch", "delete"];
  const isConfined = ({ pod, rights }: Watcher): boolean =>
    pod.metadata.namespace === namespace &&
    !isNodeAgent(pod) &&
    !farReaching.some((resource) => allows(rights, { ...resource, verbs }));
  return watchers.length > 0 && watchers.every(isConfined);
}

/** Returns the operators of a custom resource, if they come with its definition into a namespace where nothing ran. */
function newOperatorsOf(type: ResourceType, namespace: string, { before, after }: Context): readonly Watcher[] {
  if (isBuiltIn(type) || !type.namespaced || before.podsAndTemplates(namespace).length > 0) return [];
  if (before.get("customresourcedefinitions.apiextensions.k8s.io", "", resourceId(type)) !== undefined) return [];
  // A program that was there before the kind, and may watch everything, is not its operator.
  const watchers = watchersOf(after, type, namespace).filter(
    ({ pod, rights }) =>
      pod.metadata.namespace === namespace || rights.some(({ apiGroups = [] }) => apiGroups.includes(type.group)),
  );
  return areConfined(watchers, namespace) ? watchers : [];
}

/** Returns whether a new operator in the Service's namespace has an object to work on, and may start pods for it. */
function awaitsOperator({ ref: { namespace } }: Difference<"finding">, context: Context): boolean {
  const startsPods = ({ rights }: Watcher): boolean =>
    ["deployments", "statefulsets"].some((resource) => allows(rights, { group: "apps", resource, verbs: ["create"] }));
  return context.simulation.replayed.some(
    ({ write }) => write.namespace === namespace && newOperatorsOf(write.type, namespace, context).some(startsPods),
  );
}

/**
 * Returns whether a custom resource goes together with every program that may watch it, and with all that ran in its namespace.
 * The operator may still see the deletion before it stops. So the object must have no finalizer, which would stand for something
 * outside the cluster, and the namespace no claim that the operator could clean up.
 */
function goesWithOperator(
  { ref, object, resourceType: type, isDirect }: Difference<"deleted">,
  context: Context,
): boolean {
  const { before, after } = context;
  const { namespace } = ref;
  return (
    isDirect &&
    !isBuiltIn(type) &&
    type.namespaced &&
    (object.metadata.finalizers ?? []).length === 0 &&
    after.podsAndTemplates(namespace).length === 0 &&
    before.list("persistentvolumeclaims", namespace).length === 0 &&
    areConfined(watchersOf(before, type, namespace), namespace)
  );
}

const ownNamespace = "The operator of these is assumed to act on them only within its own namespace";

/** The rules about applications that come or go as a whole. */
export const installationRules: readonly Rule[] = [
  {
    name: "made-by-hook",
    grade: "harmless",
    type: "generated",
    assumption: "A hook that names these is assumed to create them. Otherwise the new pods do not start",
    claim: (one, context) =>
      one.isAwaited &&
      isNeededOnlyByNewcomers(one, context) &&
      `is left to the hook ${nameOf(one.by)}, and only new workloads need it`,
  },
  {
    name: "object-may-be-generated",
    grade: "unknown",
    type: "generated",
    claim: ({ by }) =>
      `does not exist, and pods or routes need it. It is assumed to be created by ${nameOf(by)}, whose program did not run`,
  },
  {
    name: "installed-with-operator",
    grade: "harmless",
    type: "created",
    assumption: ownNamespace,
    claim: ({ ref, resourceType }, context) =>
      newOperatorsOf(resourceType, ref.namespace, context).length > 0 &&
      "is created with its definition and its operator, in a namespace where nothing ran",
  },
  {
    name: "service-awaits-operator",
    grade: "harmless",
    type: "finding",
    assumption: "A new operator is assumed to start the pods of these",
    claim: (one, context) =>
      isNewEmptyService(one, context) &&
      // The finding is worse than latent if the selector looks like a mistake for a workload that is there.
      one.finding.severity === "latent" &&
      one.finding.effects.length === 0 &&
      awaitsOperator(one, context) &&
      "is new, and has no pods until a new operator starts them",
  },
  {
    name: "removed-with-operator",
    grade: "harmless",
    type: "deleted",
    assumption: ownNamespace,
    claim: (one, context) => goesWithOperator(one, context) && "is deleted with its operator, and has no finalizer",
  },
];
