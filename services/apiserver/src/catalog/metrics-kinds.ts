// The kinds of the Metrics API, which are computed on request and never stored.
import type { Kind } from "@keelson/api";

const shared = {
  group: "metrics.k8s.io",
  version: "v1beta1",
  shortNames: [],
  categories: [],
  singular: "",
  verbs: ["get", "list"],
  subresources: [],
  definition: undefined,
  keyPrefix: "",
} as const;

export const metricsKinds: readonly Kind[] = [
  { ...shared, resource: "nodes", kind: "NodeMetrics", listKind: "NodeMetricsList", namespaced: false },
  { ...shared, resource: "pods", kind: "PodMetrics", listKind: "PodMetricsList", namespaced: true },
];

export function isMetrics(kind: Kind): boolean {
  return kind.group === shared.group;
}
