// Grades changes of Services. The model finds the callers, routes and webhooks that name one. Clients outside the cluster, and
// names that are compiled into a program or kept in a Secret, are seen by nobody.
import {
  childAt,
  type EndpointSlice,
  jsonEqual,
  type JsonObject,
  type KubeObject,
  listAt,
  numberAt,
  objectsAt,
  type Pod,
  resourceId,
  resources,
  type Service,
  stringAt,
} from "@keelson/api";
import { declaredTargetOf, referencesOf } from "@keelson/findings";
import type { ObjectRef } from "../../report.ts";
import { assumptions } from "../assumptions.ts";
import type { Moment } from "../moment.ts";
import type { Context, Difference, Rule } from "../rule.ts";
import {
  controls,
  hasCustomResources,
  instructingTypes,
  isSystemNamespace,
  podsBehind,
  rightsOf,
  userOf,
  wordsInSettings,
} from "../users.ts";

const kinds = ["Service"];

/** Returns the ready endpoints of a Service. */
export function readyEndpoints(moment: Moment, { namespace, name }: Pick<ObjectRef, "namespace" | "name">) {
  return moment
    .list<EndpointSlice>("endpointslices.discovery.k8s.io", namespace)
    .filter(({ metadata }) => metadata.labels?.["kubernetes.io/service-name"] === name)
    .flatMap(({ endpoints }) => endpoints ?? [])
    .filter(({ conditions }) => conditions?.ready !== false);
}

/** Returns whether clients outside the cluster can reach a Service. */
export function isExposed(service: KubeObject): boolean {
  return (
    /^(?:LoadBalancer|NodePort)$/.test(stringAt(service, "spec", "type")) ||
    listAt(service, "spec", "externalIPs").length > 0
  );
}

function servesOutside(service: KubeObject, ref: ObjectRef, { before }: Context): boolean {
  return isExposed(service) && readyEndpoints(before, ref).length > 0;
}

/** Returns whether the field takes away an address or a port that clients outside the cluster use. */
function closesWayIn({ pattern, before, after, from }: Difference<"field">): boolean {
  const [old, now] = [before as Service, after as Service];
  if (pattern === "spec.type") return !isExposed(after) || from === "LoadBalancer";
  if (pattern === "spec.loadBalancerIP") return from !== undefined;
  const field = old.spec?.type === "NodePort" ? "nodePort" : "port";
  const isKept = (port: NonNullable<NonNullable<Service["spec"]>["ports"]>[number]): boolean =>
    now.spec?.ports?.some((one) => one[field] === port[field] && one.protocol === port.protocol) === true;
  return pattern.startsWith("spec.ports") && !(old.spec?.ports ?? []).every(isKept);
}

/** Returns whether a Service stands behind a webhook or an aggregated API, so that the API server is its caller. */
export function servesApiServer(moment: Moment, { namespace, name }: Pick<ObjectRef, "namespace" | "name">): boolean {
  const callers = ["admissionregistration.k8s.io", "apiregistration.k8s.io"];
  return moment.certainUsersOf({ resource: "services", kind: "Service", namespace, name }, callers).length > 0;
}

function hasSamePorts({ before, after }: Difference<"field">, ...ignored: readonly string[]): boolean {
  const blanks = Object.fromEntries(ignored.map((field) => [field, ""]));
  const [old, now] = [before, after].map((service) =>
    objectsAt(service, "spec", "ports").map((port) => ({ ...port, ...blanks })),
  );
  return jsonEqual(old, now);
}

/** A target may be written as a name or as a number. During a rollout, either must lead to the same port of old and new pods. */
function hasSameTargets(edit: Difference<"field">, { before, after }: Context): boolean {
  if (hasSamePorts(edit, "name")) return true;
  const pods = [...podsBehind(before, edit.before as Service), ...podsBehind(after, edit.after as Service)];
  const targetsIn = (pod: Pod, service: KubeObject): readonly (number | undefined)[] =>
    objectsAt(service, "spec", "ports").map(
      (port) => numberAt(port, "targetPort") ?? numberAt(declaredTargetOf(pod as JsonObject, port), "containerPort"),
    );
  const isSameIn = (pod: Pod): boolean => {
    const [old, now] = [targetsIn(pod, edit.before), targetsIn(pod, edit.after)];
    return old.every((target, at) => target !== undefined && target === now[at]);
  };
  return hasSamePorts(edit, "name", "targetPort") && pods.length > 0 && pods.every(isSameIn);
}

/**
 * An ingress controller answers on the ports of HTTP with what routes tell it. If there is no route, and it has no file or setting
 * that could be one, then its address serves nothing, and may go with its pods.
 */
function isIdleProxy({ object }: Difference<"deleted">, { before, after }: Context): boolean {
  const service = object as Service;
  if (!objectsAt(object, "spec", "ports").every(({ port }) => port === 80 || port === 443)) return false;
  const isIdle = (pod: Pod): boolean => {
    const rights = rightsOf(before, pod, service.metadata.namespace ?? "");
    const hasRoutes = instructingTypes(before, rights).some((type) => before.list(resourceId(type)).length > 0);
    return controls(rights, resources.ingresses) && !hasRoutes && !mayHaveOwnRoutes(pod, after);
  };
  const pods = podsBehind(before, service);
  return pods.length > 0 && podsBehind(after, service).length === 0 && pods.every(isIdle);
}

/** Routes can also come from a mounted file, or from a setting that names a Service as the default backend. */
function mayHaveOwnRoutes(pod: Pod, moment: Moment): boolean {
  const hasFiles =
    pod.spec?.volumes?.some(({ hostPath }) => hostPath !== undefined) === true ||
    referencesOf(pod as JsonObject).some(({ ref }) => ref.resource !== "secrets" && ref.name !== "kube-root-ca.crt");
  const named = new Set(wordsInSettings(pod).map((word) => word.split(".")[0]));
  return hasFiles || moment.list("services").some(({ metadata }) => named.has(metadata.name));
}

/** A port's name counts in the DNS records of a headless Service, in an Ingress, and for the operators of monitors and meshes. */
function mayUsePortNames(moment: Moment, service: KubeObject): boolean {
  const { namespace = "" } = service.metadata;
  const hasIngress = moment.list("ingresses.networking.k8s.io", namespace).length > 0;
  return stringAt(service, "spec", "clusterIP") === "None" || hasIngress || hasCustomResources(moment, namespace);
}

function servesDns({ ref, object }: Difference<"deleted">, { before }: Context): boolean {
  const hasDnsPort = objectsAt(object, "spec", "ports").some(({ port }) => port === 53);
  return isSystemNamespace(ref.namespace) && hasDnsPort && readyEndpoints(before, ref).length > 0;
}

/** A Service may go with its pods, if no neighbour stays behind that could call it by its short name. */
function hasNoCallerLeft({ ref, object }: Difference<"deleted">, { before, after }: Context): boolean {
  if (userOf(after, ref) !== undefined) return false;
  if (
    stringAt(object, "spec", "type") !== "ExternalName" &&
    childAt(object, "spec", "selector") &&
    readyEndpoints(before, ref).length === 0
  )
    return true;
  if (isExposed(object)) return false;
  if (servesApiServer(before, ref)) return true;
  return after.pods(ref.namespace).length === 0 && !isSystemNamespace(ref.namespace);
}

/** The rules about Services. */
export const serviceRules: readonly Rule[] = [
  {
    name: "service-created",
    grade: "harmless",
    assumption: assumptions.intendedExposure,
    type: "created",
    kinds,
    claim: ({ ref, object }, { before, after }) => {
      const old = new Set(before.list("pods", ref.namespace).map(({ metadata }) => metadata.uid));
      const opensOldPods =
        isExposed(object) && readyEndpoints(after, ref).some(({ targetRef }) => old.has(targetRef?.uid));
      return !opensOldPods && listAt(object, "spec", "externalIPs").length === 0 && "is created";
    },
  },
  {
    name: "exposed-service-deleted",
    grade: "outage",
    type: "deleted",
    kinds,
    claim: (one, context) =>
      servesOutside(one.object, one.ref, context) &&
      !isIdleProxy(one, context) &&
      `is a ${stringAt(one.object, "spec", "type")} with ready endpoints, and its clients outside the cluster lose it`,
  },
  {
    name: "idle-proxy-deleted",
    grade: "harmless",
    type: "deleted",
    kinds,
    assumption: "These lead to an ingress controller, which is assumed to serve nothing, because no route exists",
    claim: (one, context) =>
      isExposed(one.object) && isIdleProxy(one, context) && "is deleted with an ingress controller that has no route",
  },
  {
    name: "dns-service-deleted",
    grade: "outage",
    type: "deleted",
    kinds,
    claim: (one, context) => servesDns(one, context) && "is the cluster's DNS, whose address every pod has been given",
  },
  {
    name: "unused-service-deleted",
    grade: "harmless",
    assumption: assumptions.noHiddenUser,
    type: "deleted",
    kinds,
    claim: (one, context) => hasNoCallerLeft(one, context) && "is deleted, and no caller is seen to remain",
  },
  {
    name: "service-may-be-called",
    grade: "unknown",
    type: "deleted",
    kinds,
    claim: () => "is deleted, and a pod that remains may call it by a name in its image or in a Secret",
  },
  {
    name: "way-in-closed",
    grade: "outage",
    type: "field",
    kinds,
    pattern: /^spec\.(?:type|loadBalancerIP|ports)\b/,
    claim: (one, context) =>
      servesOutside(one.before, one.ref, context) &&
      closesWayIn(one) &&
      "gives up an address or port that clients outside the cluster use",
  },
  {
    name: "port-added",
    grade: "harmless",
    assumption: assumptions.intendedExposure,
    type: "field",
    kinds,
    pattern: /^spec\.ports\[\]$/,
    claim: (one) =>
      one.from === undefined && !closesWayIn(one) && !hasSamePorts(one, "name", "targetPort") && "has another port",
  },
  {
    name: "port-renamed",
    grade: "harmless",
    assumption: assumptions.unusedPortNames,
    type: "field",
    kinds,
    pattern: /^spec\.ports\b/,
    claim: (one, context) =>
      hasSameTargets(one, context) &&
      (hasSamePorts(one, "targetPort") || !mayUsePortNames(context.after, one.after)) &&
      "keeps the numbers and targets of its ports, and any name by which they are called",
  },
];
