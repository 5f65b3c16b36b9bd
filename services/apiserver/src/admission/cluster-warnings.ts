// Warnings about objects that are valid, but cannot do their job in this particular cluster.
import { isHelmTest, isScripted, isSimulatedNode, type KubeObject, realContainersHint, stringAt } from "@keelson/api";
import type { Lookup } from "../storage/lookup.ts";

export function clusterWarnings(lookup: Lookup, object: KubeObject, definition: string): readonly string[] {
  if (definition === "networking.v1.Ingress") return ingressClassWarnings(lookup, object);
  const limit = simulationLimit(object, definition);
  return limit === undefined ? [] : ifSimulated(lookup, limit);
}

const workloads: ReadonlySet<string> = new Set([
  "core.v1.Pod",
  "core.v1.ReplicationController",
  "apps.v1.DaemonSet",
  "apps.v1.Deployment",
  "apps.v1.ReplicaSet",
  "apps.v1.StatefulSet",
  "batch.v1.CronJob",
  "batch.v1.Job",
]);

/** For the user who creates a workload. One that scripts its containers knows, and a Helm test has its own warning. */
export function workloadWarnings(lookup: Lookup, object: KubeObject, definition: string): readonly string[] {
  if (!workloads.has(definition) || isScripted(object) || isHelmTest(object.metadata.annotations)) return [];
  const outcome = definition.startsWith("batch.") ? "the Job can become Complete" : "pods become Running";
  return ifSimulated(lookup, `${outcome}, but no program runs`);
}

/** What the object needs real containers for. */
function simulationLimit(object: KubeObject, definition: string): string | undefined {
  if (definition === "core.v1.Service") {
    const type = stringAt(object, "spec", "type");
    if (type === "NodePort") return "spec.type: nothing answers on the node ports";
    if (type === "LoadBalancer") return "spec.type: the Service gets no address that answers";
  }
  const isTest =
    (definition === "core.v1.Pod" || definition === "batch.v1.Job") && isHelmTest(object.metadata.annotations);
  return isTest ? "this Helm test runs no program and proves nothing" : undefined;
}

function ifSimulated(lookup: Lookup, limit: string): readonly string[] {
  // In a real cluster the first node settles it.
  const first = lookup.first("minions");
  if (first === undefined || !isSimulatedNode(first) || !lookup.all("minions").every(isSimulatedNode)) return [];
  return [`${limit}, because this cluster's containers are simulated; ${realContainersHint}`];
}

const builtInController = "keelson.dev/ingress";

function ingressClassWarnings(lookup: Lookup, ingress: KubeObject): readonly string[] {
  const inSpec = stringAt(ingress, "spec", "ingressClassName");
  const name = inSpec || (ingress.metadata.annotations?.["kubernetes.io/ingress.class"] ?? "");
  const classes = lookup.all("ingressclasses");
  const builtIn = classes.find((known) => stringAt(known, "spec", "controller") === builtInController)?.metadata.name;
  if (builtIn === undefined)
    return ifSimulated(lookup, 'nothing serves this Ingress, not even the built-in class "keelson"');
  if (name === "" || classes.some(({ metadata }) => metadata.name === name)) return [];
  const field = inSpec === "" ? "metadata.annotations[kubernetes.io/ingress.class]" : "spec.ingressClassName";
  return [
    `${field}: there is no IngressClass "${name}", so nothing may serve this Ingress; the built-in class is "${builtIn}"`,
  ];
}
