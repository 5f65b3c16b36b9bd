// Pods need a scheduler and workloads need their controllers. Each holds a Lease while it runs. Managed clusters hide
// these components, so they are looked at only to explain an object to which nothing has reacted.
import { numberAt, textAt } from "@keelson/api";
import { builtinRef, type Found } from "../cluster/object-ref.ts";
import { isPodHealthy, isReady } from "../cluster/pods.ts";
import { podsWithLabels } from "../cluster/services.ts";
import { timeAt } from "../cluster/times.ts";
import { reactionGraceMs } from "../limits.ts";
import { type Context, type Problem, problemsOf } from "../rule.ts";
import { isControlPlane } from "./placement.ts";

const components = {
  "kube-scheduler": { reason: "SchedulerStopped", noun: "scheduler" },
  "kube-controller-manager": { reason: "ControllerStopped", noun: "controller manager" },
} as const;

/**
 * The problem of a component that should have reacted to something and has not. There is none if its Lease is held, or
 * may not be read. Without a Lease, as in most dumps, it is inferred.
 */
export function stoppedComponent(context: Context, name: keyof typeof components): readonly Problem[] {
  const { cluster } = context;
  const { reason, noun } = components[name];
  const leaseRef = builtinRef("leases.coordination.k8s.io", "kube-system", name);
  const lease = cluster.get(leaseRef);
  const hasExpired = lease !== undefined && isExpired(context, lease);
  if (!hasExpired && (lease !== undefined || cluster.isRefused(leaseRef))) return [];
  const pods = podsWithLabels(cluster, "kube-system", { component: name });
  if (!hasExpired && pods.some(({ object }) => isPodHealthy(object) && isReady(nodeOf(context, object)?.object)))
    return [];
  const [holder = ""] = textAt(lease?.object, "spec", "holderIdentity").split("_");
  const hosts = cluster.list("nodes", "").filter(isControlPlane);
  const host = cluster.get(builtinRef("nodes", "", holder)) ?? (hosts.length === 1 ? hosts[0] : undefined);
  // With no Lease and no host to point at, "it has stopped" would only repeat the symptom.
  if (host === undefined && lease === undefined) return problemsOf(context, pods);
  const renewed = textAt(lease?.object, "spec", "renewTime");
  return [
    {
      ref: host?.ref ?? leaseRef,
      reason,
      summary: host === undefined ? `is not renewed: no ${noun} runs` : `runs no working ${noun} (${name})`,
      severity: "failing",
      detail: hasExpired ? `its Lease was last renewed at ${renewed}` : "",
      isInferred: !hasExpired,
      sinceMs: Date.parse(renewed) || undefined,
      causes: problemsOf(context, [...pods, ...(host === undefined || isReady(host.object) ? [] : [host])]),
      next: ["get", "lease", name, "-n", "kube-system", "-o", "yaml"],
    },
  ];
}

/** Whether the holder of a Lease has missed its renewal by more than a hiccup. */
export function isExpired({ cluster }: Context, { object }: Found): boolean {
  const durationMs = 1_000 * (numberAt(object, "spec", "leaseDurationSeconds") ?? 0);
  return cluster.nowMs - (timeAt(object, "spec", "renewTime") ?? 0) > durationMs + reactionGraceMs;
}

function nodeOf({ cluster }: Context, pod: Found["object"]): Found | undefined {
  return cluster.get(builtinRef("nodes", "", textAt(pod, "spec", "nodeName")));
}
