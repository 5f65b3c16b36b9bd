// Releases a Lease as soon as the pod that holds it has certainly stopped, so that its successor need not wait for the Lease
// to expire. The API server takes no write from a finished pod, so none of the former holder can follow the release.
//
// A pod that is merely gone may still run, as after `kubectl delete --force`. Its Lease is left to expire. The proof that a
// pod has stopped is often deleted a moment later, with the pod, so it is carried in the key: `POD_UID LEASE_KEY`.
import {
  changed,
  type ControllerSpec,
  formatMicroTime,
  holderPodOf,
  idlePlan,
  keyOf,
  type Lease,
  type ObjectView,
  type Plan,
  type PlanContext,
  type Pod,
  resources,
  trigger,
  viewIndex,
} from "@keelson/api";
import { fencedReason } from "../failover/fenced-pods.ts";
import { eventAbout } from "../shared/events.ts";
import { isFinished, podCondition } from "../shared/pods.ts";
import { updateOf } from "../shared/update.ts";

export const leaseReleaseController: ControllerSpec = {
  name: "lease-release",
  component: "lease-release-controller",
  indexes: [viewIndex(resources.leases, "holder", (lease) => [holderPodOf(lease)?.uid ?? []].flat())],
  triggers: [
    trigger(resources.pods, (change, view) => {
      const pod = changed(change);
      const { uid = "" } = pod.metadata;
      return hasStopped(pod) ? view.by(resources.leases, "holder", uid).map((lease) => `${uid} ${keyOf(lease)}`) : [];
    }),
    // The view may show the pod's end before its last write of the Lease.
    trigger(resources.leases, ({ key, object }, view) => {
      const holder = object && holderPodOf(object);
      const pod = holder && view.get(resources.pods, `${holder.namespace}/${holder.name}`);
      return pod !== undefined && hasStopped(pod) ? [`${pod.metadata.uid} ${key}`] : [];
    }),
  ],
  plan: planRelease,
};

/** The pod garbage collector also fails pods, of nodes that are deleted or out of service, without knowing that. */
function hasStopped(pod: Pod): boolean {
  if (!isFinished(pod)) return false;
  const reason = podCondition(pod, "DisruptionTarget")?.reason;
  if (reason === fencedReason) return true;
  const { containerStatuses = [], initContainerStatuses = [] } = pod.status ?? {};
  const containers = [...initContainerStatuses, ...containerStatuses];
  const hasEnded = containers.some(({ state }) => state?.terminated !== undefined);
  return reason !== "DeletionByPodGC" && hasEnded && containers.every(({ state }) => state?.running === undefined);
}

function planRelease(view: ObjectView, key: string, { nowMs }: PlanContext): Plan {
  const [uid, leaseKey = ""] = key.split(" ");
  const lease = view.get(resources.leases, leaseKey);
  const holder = lease && holderPodOf(lease);
  if (lease === undefined || holder === undefined || holder.uid !== uid) return idlePlan();
  // As client-go releases a Lease. Other libraries ignore an empty holder, and go by the duration.
  const spec = { ...lease.spec, holderIdentity: "", leaseDurationSeconds: 1, renewTime: formatMicroTime(nowMs) };
  const message = `Released, because its holder, pod ${holder.namespace}/${holder.name}, has stopped`;
  const event = eventAbout(resources.leases, lease, { reason: "LeaseReleased", message });
  return { steps: [[{ ...updateOf<Lease>(resources.leases, { ...lease, spec }), event }]], why: message };
}
