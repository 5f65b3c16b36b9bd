// Grades what a chart's author has changed, where the user changes only the chart's version. A plan assumes that a new version of an
// image works. These rules assume no more than that of a chart: that what it adds fits its own programs. What it changes or takes away
// of a program's settings, and all that reaches others, stays not known.
import {
  controllerOf,
  fieldAt,
  type JsonObject,
  type KubeObject,
  listAt,
  objectsAt,
  type Pod,
  type Service,
  stringAt,
  stringsAt,
} from "@keelson/api";
import { declaredPortsOf, declaredTargetOf, denyingPolicies } from "@keelson/findings";
import { valueAt, withField } from "@keelson/history";
import { releaseAnnotations } from "../../cluster/tools/helm.ts";
import { type Moment, workloadResources } from "../moment.ts";
import type { Context, Difference, Rule } from "../rule.ts";
import { hasCustomResources, servicesOf } from "../users.ts";
import { imageRisk, settingFields } from "./containers.ts";
import { selectedPods } from "./policies.ts";
import { isExposed, servesApiServer } from "./services.ts";
import { workloadKinds } from "./workloads.ts";

/** Returns whether the arguments go on as they did, followed by or mixed with options of new names. */
function onlyAddsOptions(old: readonly string[], now: readonly string[]): boolean {
  const optionOf = (argument: string): string | undefined => /^--?([^=\s]+)(?:=|$)/.exec(argument)?.[1];
  const known = new Set(old.map(optionOf));
  const kept = now.filter((argument) => optionOf(argument) === undefined || known.has(optionOf(argument)));
  return kept.length === old.length && kept.every((argument, at) => argument === old[at]);
}

/** Returns whether a container gets another version of its image, and an option or a variable that it did not have. */
function addsToNewVersion(edit: Difference<"field">): boolean {
  const containerPath = edit.path.slice(0, edit.path.findIndex((step) => typeof step !== "string") + 1);
  const [old, now] = [edit.before, edit.after].map((workload) => valueAt(workload as JsonObject, containerPath));
  const images = { from: stringAt(old, "image"), to: stringAt(now, "image") };
  if (images.from === images.to || imageRisk({ ...edit, ...images }) !== undefined) return false;
  // The first argument of a container takes the place of all that its image gives.
  if (/\.args\b/.test(edit.pattern))
    return listAt(old, "args").length > 0 && onlyAddsOptions(stringsAt(old, "args"), stringsAt(now, "args"));
  // A variable hides one of the same name from a ConfigMap or Secret.
  return /\.env(?:\[\])?$/.test(edit.pattern) && edit.from === undefined && listAt(old, "envFrom").length === 0;
}

/** Returns whether all that runs in a namespace belongs to the release of an object. */
function hasNamespaceToItself(moment: Moment, { metadata }: KubeObject): boolean {
  const release = metadata.annotations?.[releaseAnnotations.name];
  // Helm does not mark a hook with its release.
  const isOwn = ({ metadata: { annotations = {} } }: KubeObject): boolean =>
    annotations[releaseAnnotations.name] === release || annotations["helm.sh/hook"] !== undefined;
  const isOfWorkload = (pod: Pod): boolean => /^(?:apps|batch)\//.test(controllerOf(pod)?.apiVersion ?? "");
  return (
    workloadResources.every((resource) => moment.list(resource, metadata.namespace).every(isOwn)) &&
    moment.pods(metadata.namespace).every(isOfWorkload) &&
    !hasCustomResources(moment, metadata.namespace ?? "")
  );
}

/**
 * Returns whether a port stays open to all callers that the model cannot find by their settings. Those are the clients of a route, a
 * load balancer or the API server, and monitors, which discover their targets and so need no Service.
 */
function staysReachable(pod: Pod, declared: JsonObject, { after }: Context): boolean {
  const { namespace = "" } = pod.metadata;
  const policies = after.list("networkpolicies.networking.k8s.io", namespace) as readonly JsonObject[];
  const port = { port: declared["containerPort"] ?? 0, protocol: stringAt(declared, "protocol") };
  const admits = (from: Pod, given = policies): boolean =>
    denyingPolicies(
      { from: from as JsonObject, to: pod as JsonObject, port },
      { direction: "Ingress", policies: given.map(withoutAddressBlocks), otherNamespaceLabels: () => ({}) },
    ).length === 0;
  const services = servicesOf(after, pod).filter((service) =>
    objectsAt(service, "spec", "ports").some((one) => declaredTargetOf(pod as JsonObject, one) === declared),
  );
  const isCalledFromOutside = (service: Service): boolean =>
    isExposed(service) || servesApiServer(after, { namespace, name: service.metadata.name ?? "" });
  const stranger = { metadata: {} } as Pod;
  if (pod.spec?.hostNetwork === true || declared["hostPort"] !== undefined || services.some(isCalledFromOutside))
    return admits(stranger, policies.map(withRulesForAllOnly));
  const hasRoutes = after.list("ingresses.networking.k8s.io", namespace).length > 0;
  const isInternal = services.length > 0 && !hasRoutes && !/metric|prom/.test(stringAt(declared, "name"));
  return admits(stranger) || (isInternal && after.pods(namespace).some((neighbour) => admits(neighbour)));
}

/** The model takes an address block for a match, which proves nothing here. */
function withoutAddressBlocks(policy: JsonObject): JsonObject {
  return withIngressRules(policy, (peers) => peers.every((peer) => fieldAt(peer, "ipBlock") === undefined));
}

/** A client that is no pod is admitted only by a rule that names no peers. */
function withRulesForAllOnly(policy: JsonObject): JsonObject {
  return withIngressRules(policy, (peers) => peers.length === 0);
}

function withIngressRules(policy: JsonObject, isKept: (peers: readonly JsonObject[]) => boolean): JsonObject {
  const rules = objectsAt(policy, "spec", "ingress").filter((rule) => isKept(objectsAt(rule, "from")));
  return withField(policy, ["spec", "ingress"], rules);
}

/** Returns whether a new policy closes only ports that the release's own pods call by a Service's name, and only to others. */
function guardsOwnPorts({ object }: Difference<"created">, context: Context): boolean {
  const keepsPorts = (pod: Pod): boolean => {
    const ports = declaredPortsOf(pod as JsonObject);
    // A Service may also lead to a port that the pod does not declare.
    const isDeclared = servicesOf(context.after, pod)
      .flatMap((service) => objectsAt(service, "spec", "ports"))
      .every((port) => declaredTargetOf(pod as JsonObject, port) !== undefined);
    return isDeclared && ports.length > 0 && ports.every((port) => staysReachable(pod, port, context));
  };
  return (
    !stringsAt(object, "spec", "policyTypes").includes("Egress") &&
    hasNamespaceToItself(context.after, object) &&
    selectedPods(context.after, object).every(keepsPorts)
  );
}

/** The rules about another version of a chart. `access.ts` has those about its rights. */
export const chartVersionRules: readonly Rule[] = [
  {
    name: "setting-of-new-version",
    grade: "harmless",
    type: "field",
    kinds: workloadKinds,
    pattern: settingFields,
    assumption: "The settings that the chart's new version adds are assumed to fit the new images of these",
    claim: (one, { simulation }) =>
      simulation.scenario.isChartVersionOnly && addsToNewVersion(one) && "gets further settings with its new image",
  },
  {
    name: "policy-of-new-version",
    grade: "harmless",
    type: "created",
    kinds: ["NetworkPolicy"],
    assumption: "The chart's new version is assumed to admit the connections among its own pods in these",
    claim: (one, context) =>
      context.simulation.scenario.isChartVersionOnly &&
      guardsOwnPorts(one, context) &&
      "is created, and closes only ports that the release uses within itself",
  },
];
