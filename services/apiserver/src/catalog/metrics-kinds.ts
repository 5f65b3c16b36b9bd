// The kinds of the Metrics API, which are computed on request and never stored.
import type { Kind } from "@keelson/api";

export const metricsGroup = "metrics.k8s.io";

const shared = {
  group: metricsGroup,
  shortNames: [],
  categories: [],
  singular: "",
  verbs: ["get", "list"],
  subresources: [],
  definition: undefined,
  keyPrefix: "",
} as const;

export const metricsKinds: readonly Kind[] = ["v1", "v1beta1"].flatMap((version) => [
  { ...shared, version, resource: "nodes", kind: "NodeMetrics", listKind: "NodeMetricsList", namespaced: false },
  { ...shared, version, resource: "pods", kind: "PodMetrics", listKind: "PodMetricsList", namespaced: true },
]);
