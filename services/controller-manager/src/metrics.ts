// Upstream's metrics of single controllers. Plans are pure, so counters come from the control loop, and gauges are
// computed from the informers when they are scraped.
import {
  isExtendedResourceClaim,
  type ResourceResourceClaim as ResourceClaim,
  resources,
  scaledValue,
} from "@keelson/api";
import type { ControlLoopObserver, Informers } from "@keelson/control";
import { podClaimAnnotation } from "@keelson/controllers";
import type { Gauge, Metrics } from "@keelson/ports";

const countingSkips = ["daemonset", "horizontal-pod-autoscaler", "job", "replicaset", "statefulset"];

export function createLoopObserver(metrics: Metrics): ControlLoopObserver {
  const skips = new Map(
    countingSkips.map((name) => {
      const metric = `${name.replaceAll("-", "_")}_controller_stale_sync_skips_total`;
      return [name, metrics.counter(metric, "Number of reconciles put off until the cache has the last writes.")];
    }),
  );
  const creates = metrics.counter(
    "dynamic_resource_allocation_resourceclaim_creates_total",
    "Number of requests to create a ResourceClaim, by outcome.",
  );
  return {
    skipped: (controller, { group, resource }) => skips.get(controller)?.add(1, { group, resource }),
    wrote: (controller, action, isDone) => {
      if (controller !== "resourceclaim" || action.verb !== "create") return;
      creates.add(1, {
        status: isDone ? "success" : "failure",
        admin_access: String(hasAdminAccess(action.object as ResourceClaim)),
        owner_api_group: "",
        owner_api_kind: "Pod",
      });
    },
  };
}

/** Reports about the objects of the controllers that run. Returns the function that ends the reports. */
export function reportObjects(metrics: Metrics, informers: Informers, controllers: readonly string[]): () => void {
  const claims = metrics.gauge("dynamic_resource_allocation_resource_claims", "Number of ResourceClaims.");
  const allowed = metrics.gauge(
    "statefulset_controller_statefulset_max_unavailable",
    "Pods of a StatefulSet that may be unavailable during a rolling update.",
  );
  const unavailable = metrics.gauge(
    "statefulset_controller_statefulset_unavailable_replicas",
    "Pods of a StatefulSet that are missing or not available.",
  );
  const desired = metrics.gauge(
    "horizontal_pod_autoscaler_controller_desired_replicas",
    "Replicas that a HorizontalPodAutoscaler wants.",
  );
  const autoscalers = metrics.gauge(
    "horizontal_pod_autoscaler_controller_num_horizontal_pod_autoscalers",
    "Number of HorizontalPodAutoscalers.",
  );
  const clear = (): void => {
    for (const gauge of [claims, allowed, unavailable, desired, autoscalers]) gauge.clear();
  };
  const forget = metrics.onCollect(() => {
    clear();
    if (controllers.includes("resourceclaim")) reportClaims(informers, claims);
    if (controllers.includes("statefulset")) reportStatefulSets(informers, { allowed, unavailable });
    if (!controllers.includes("horizontal-pod-autoscaler")) return;
    const all = informers.list(resources.horizontalpodautoscalers);
    autoscalers.set(all.length);
    for (const { metadata, status } of all)
      desired.set(status?.desiredReplicas ?? 0, { namespace: metadata.namespace ?? "", hpa_name: metadata.name ?? "" });
  });
  return () => {
    forget();
    clear();
  };
}

function reportClaims(informers: Informers, gauge: Gauge): void {
  const labelled = informers.list(resources.resourceclaims).map((claim) => ({
    allocated: String(claim.status?.allocation !== undefined),
    admin_access: String(hasAdminAccess(claim)),
    source: sourceOf(claim),
  }));
  for (const same of Map.groupBy(labelled, (labels) => JSON.stringify(labels)).values())
    gauge.set(same.length, same[0]);
}

function sourceOf(claim: ResourceClaim): string {
  if (isExtendedResourceClaim(claim)) return "extended_resource";
  return claim.metadata.annotations?.[podClaimAnnotation] === undefined ? "" : "resource_claim_template";
}

function hasAdminAccess({ spec }: ResourceClaim): boolean {
  return (spec.devices.requests ?? []).some(({ exactly }) => exactly?.adminAccess === true);
}

function reportStatefulSets(informers: Informers, gauges: Readonly<Record<"allowed" | "unavailable", Gauge>>): void {
  for (const { metadata, spec, status } of informers.list(resources.statefulsets)) {
    const { replicas = 1, podManagementPolicy = "OrderedReady", updateStrategy } = spec ?? {};
    const labels = {
      statefulset_namespace: metadata.namespace ?? "",
      statefulset_name: metadata.name ?? "",
      pod_management_policy: podManagementPolicy,
    };
    const allowed = scaledValue(updateStrategy?.rollingUpdate?.maxUnavailable ?? 1, replicas, "down") ?? 1;
    gauges.allowed.set(Math.max(1, allowed), labels);
    gauges.unavailable.set(Math.max(0, replicas - (status?.availableReplicas ?? 0)), labels);
  }
}
