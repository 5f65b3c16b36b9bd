// What is behind a Service: the pods that it selects, and the workloads that want such pods.
import { controllerReference, hasLabels, isTerminating, type JsonObject, type Labels, objectAt } from "@keelson/api";
import type { Cluster } from "./cluster.ts";
import type { Found } from "./object-ref.ts";
import { isActive, labelsOf } from "./pods.ts";
import { addTo, templateOf } from "./workloads.ts";

const backendResources = ["deployments.apps", "statefulsets.apps", "daemonsets.apps"];

/** A Service's selector. It is empty if something else keeps the Service's endpoints. */
export function selectorOfService(service: JsonObject | undefined): Labels {
  return objectAt(service, "spec", "selector") as Labels;
}

/** Whether a Service selects a pod, or the pods of a template. */
export function selects(service: JsonObject | undefined, pod: JsonObject): boolean {
  const selector = selectorOfService(service);
  return Object.keys(selector).length > 0 && hasLabels(labelsOf(pod), selector);
}

/** The pods of a namespace that have all these labels, and that have neither finished nor are being deleted. */
export function podsWithLabels(cluster: Cluster, namespace: string, labels: Labels): readonly Found[] {
  const search = cluster.once(podsWithLabels, namespace, () =>
    labelSearch(cluster.list("pods", namespace).filter(({ object }) => isActive(object))),
  );
  return search(labels);
}

/** Indexes pods or workloads by their pods' labels. The search finds nothing for an empty set of labels. */
function labelSearch(objects: readonly Found[]): (labels: Labels) => readonly Found[] {
  const byLabel = new Map<string, Found[]>();
  for (const found of objects) {
    const labels = labelsOf(templateOf(found));
    for (const key in labels) addTo(byLabel, `${key}=${labels[key]}`, found);
  }
  return (labels) => {
    const lists = Object.entries(labels).map(([key, value]) => byLabel.get(`${key}=${value}`) ?? []);
    const [shortest = []] = lists.sort((a, b) => a.length - b.length);
    return shortest.filter((found) => hasLabels(labelsOf(templateOf(found)), labels));
  };
}

/** The active pods that a Service selects, ready or not. */
export function podsBehind(cluster: Cluster, { ref, object }: Found): readonly Found[] {
  return cluster.once(podsBehind, `${ref.namespace}/${ref.name}`, () =>
    podsWithLabels(cluster, ref.namespace, selectorOfService(object)),
  );
}

/** The Deployments, StatefulSets and DaemonSets of a namespace, and the pods that no controller would replace. */
export function serversIn(cluster: Cluster, namespace: string): readonly Found[] {
  return cluster.once(serversIn, namespace, () => {
    const pods = cluster.list("pods", namespace);
    const bare = pods.filter(({ object }) => controllerReference(object) === undefined && isActive(object));
    const workloads = backendResources.flatMap((resource) => cluster.list(resource, namespace));
    return [...workloads.filter(({ object }) => !isTerminating(object)), ...bare];
  });
}

/** The workloads whose template a Service selects, also those that are scaled to zero. */
export function workloadsBehind(cluster: Cluster, service: Found): readonly Found[] {
  const { namespace } = service.ref;
  const search = cluster.once(workloadsBehind, namespace, () => labelSearch(serversIn(cluster, namespace)));
  return search(selectorOfService(service.object));
}

/** Whether a Service selects the pods of this workload. */
export function hasService(cluster: Cluster, workload: Found): boolean {
  const { namespace } = workload.ref;
  const served = cluster.once(
    hasService,
    namespace,
    () => new Set(cluster.list("services", namespace).flatMap((service) => workloadsBehind(cluster, service))),
  );
  return served.has(workload);
}
