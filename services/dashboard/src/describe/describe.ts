// What `kubectl describe` says of an object. Common kinds have sections of their own. Every field that those leave out
// is listed as it is, so other kinds and custom resources need no code.
import { objectAt, textAt } from "@keelson/api";
import { withoutFields } from "@keelson/history";
import { configMap, limitRange, resourceQuota, role, roleBinding, secret } from "./configuration.ts";
import { type Described, type Describer, type Detail, facts, flatten, textOf } from "./detail.ts";
import { endpointSlice, ingress, networkPolicy, service } from "./network.ts";
import { node } from "./node.ts";
import { claim, volume } from "./storage.ts";
import { autoscaler, cronJob, pod, workload } from "./workload.ts";

const workloads = [
  "deployments.apps",
  "statefulsets.apps",
  "daemonsets.apps",
  "replicasets.apps",
  "replicationcontrollers",
  "jobs.batch",
];

/** By resource. */
export const describers: ReadonlyMap<string, Describer> = new Map([
  ["pods", pod],
  ...workloads.map((resource) => [resource, workload] as const),
  ["cronjobs.batch", cronJob],
  ["horizontalpodautoscalers.autoscaling", autoscaler],
  ["nodes", node],
  ["configmaps", configMap],
  ["secrets", secret],
  ["resourcequotas", resourceQuota],
  ["limitranges", limitRange],
  ["roles.rbac.authorization.k8s.io", role],
  ["clusterroles.rbac.authorization.k8s.io", role],
  ["rolebindings.rbac.authorization.k8s.io", roleBinding],
  ["clusterrolebindings.rbac.authorization.k8s.io", roleBinding],
  ["services", service],
  ["endpointslices.discovery.k8s.io", endpointSlice],
  ["ingresses.networking.k8s.io", ingress],
  ["networkpolicies.networking.k8s.io", networkPolicy],
  ["persistentvolumeclaims", claim],
  ["persistentvolumes", volume],
]);

/** The summary shows these by itself. */
const common = ["apiVersion", "kind", "metadata", "status.conditions"];

export function describeObject(resource: string, described: Described): readonly Detail[] {
  const describer = describers.get(resource);
  const covered = [...common, ...(describer?.covers ?? [])].map((path) => path.split("."));
  const rest = withoutFields(described.object, covered);
  const metadata = objectAt(described.object, "metadata");
  return [
    ...(describer?.describe(described) ?? []),
    ...facts("Spec", flatten(objectAt(rest, "spec"))),
    ...facts("Fields", flatten(withoutFields(rest, [["spec"], ["status"]]))),
    ...facts("Status", flatten(objectAt(rest, "status"))),
    ...facts(
      "Deletion",
      textAt(metadata, "deletionTimestamp") === ""
        ? []
        : [
            ["Requested for", textAt(metadata, "deletionTimestamp")],
            ["Finalizers", textOf(metadata["finalizers"])],
          ],
    ),
  ];
}
