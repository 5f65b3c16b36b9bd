// The typed references: those whose meaning Kubernetes defines, and the Services that a workload's settings call.
import { classOfClaim, fieldAt, type PersistentVolumeClaim, textAt } from "@keelson/api";
import { Cluster } from "../cluster/cluster.ts";
import { builtinRef, type Found, isCustom, type ObjectRef, resourceName } from "../cluster/object-ref.ts";
import { accountsOf, grantsIn } from "../cluster/rbac.ts";
import { admissionNeedsOf, pullSecretsOf, referencesOf } from "../cluster/references.ts";
import { backendsOfRoute, gatewayGroup, routeResources, supportsOfRoute } from "../cluster/routes.ts";
import { workloadsBehind } from "../cluster/services.ts";
import { serviceRefAt, webhookResources, webhooksIn } from "../cluster/webhooks.ts";
import { podsOf, templateOf, topWorkloadsIn } from "../cluster/workloads.ts";
import type { Input } from "../input.ts";
import { metricApisOf, scaleTargetOf } from "../needs/autoscaler.ts";
import { callsOf } from "../needs/calls.ts";
import { operatorsOf } from "../needs/operator.ts";

/** One object needs another, which may not exist. A pod's needs are those of its topmost workload. */
export type Edge = {
  readonly from: ObjectRef;
  readonly to: ObjectRef;
  readonly why: "uses" | "pulls-with" | "calls" | "selects" | "routes-to" | "scales" | "is-bound-by" | "is-operated-by";
};

/** The needs that the objects state. A program can have others, such as a host that is written into its image. */
export function needsOf(input: Input): readonly Edge[] {
  return typedEdges(new Cluster(input));
}

/** The typed references of all objects of a cluster. */
export function typedEdges(cluster: Cluster): readonly Edge[] {
  const workloads = topWorkloadsIn(cluster, "").flatMap((workload) => workloadEdges(cluster, workload));
  const others = cluster
    .resources()
    .flatMap((resource) => cluster.atHand(resource, "").flatMap((found) => edgesOf(cluster, found)));
  const grants = (grantsIn(cluster, "") ?? []).flatMap(({ binding, role }) => [
    ...edges(binding.ref, "uses", [role]),
    ...accountsOf(binding).flatMap((account) => edges(account, "is-bound-by", [binding.ref])),
  ]);
  return [...workloads, ...others, ...grants];
}

function edges(from: ObjectRef, why: Edge["why"], targets: readonly (ObjectRef | undefined)[]): readonly Edge[] {
  return targets.flatMap((to) => (to === undefined || to.name === "" ? [] : { from, to, why }));
}

function refsOf(some: readonly { readonly ref: ObjectRef }[]): readonly ObjectRef[] {
  return some.map(({ ref }) => ref);
}

function workloadEdges(cluster: Cluster, workload: Found): readonly Edge[] {
  const { ref } = workload;
  const pod = templateOf(workload);
  // The claims of a StatefulSet are named only by its pods.
  const pods = ref.resource === "statefulsets" ? podsOf(cluster, workload).map(({ object }) => object) : [];
  const claims = pods.flatMap(referencesOf).filter((one) => one.ref.resource === "persistentvolumeclaims");
  const headless = builtinRef("services", ref.namespace, textAt(workload.object, "spec", "serviceName"));
  return [
    ...edges(ref, "uses", [...refsOf([...referencesOf(pod), ...claims, ...admissionNeedsOf(pod)]), headless]),
    ...edges(ref, "pulls-with", pullSecretsOf(pod)),
    ...edges(
      ref,
      "calls",
      callsOf({ cluster }, workload).map(({ service }) => service),
    ),
  ];
}

function edgesOf(cluster: Cluster, found: Found): readonly Edge[] {
  const { ref, object } = found;
  const resource = resourceName(ref);
  if (routeResources.includes(resource) || resource === `gateways.${gatewayGroup}`) {
    const services = backendsOfRoute(found).map(({ service }) => service);
    return [...edges(ref, "routes-to", services), ...edges(ref, "uses", refsOf(supportsOfRoute(found)))];
  }
  if (webhookResources.includes(resource))
    return edges(
      ref,
      "calls",
      webhooksIn([found]).map(({ service }) => service),
    );
  switch (resource) {
    case "services":
      return edges(ref, "selects", refsOf(workloadsBehind(cluster, found)));
    case "apiservices.apiregistration.k8s.io":
      return edges(ref, "calls", [serviceRefAt(object, "spec", "service")]);
    case "customresourcedefinitions.apiextensions.k8s.io":
      return edges(ref, "calls", [serviceRefAt(object, "spec", "conversion", "webhook", "clientConfig", "service")]);
    case "horizontalpodautoscalers.autoscaling":
      return [...edges(ref, "scales", [scaleTargetOf(cluster, found)]), ...edges(ref, "calls", metricApisOf(found))];
    case "persistentvolumeclaims":
      return edges(ref, "uses", [
        builtinRef("persistentvolumes", "", textAt(object, "spec", "volumeName")),
        builtinRef("storageclasses.storage.k8s.io", "", classOfClaim(object as PersistentVolumeClaim) ?? ""),
      ]);
    case "serviceaccounts":
      return edges(
        ref,
        "pulls-with",
        pullSecretsOf({
          metadata: { namespace: ref.namespace },
          spec: { imagePullSecrets: fieldAt(object, "imagePullSecrets") ?? [] },
        }),
      );
    default:
      return isCustom(ref)
        ? edges(ref, "is-operated-by", refsOf(operatorsOf(cluster, ref, ref.namespace).workloads))
        : [];
  }
}
