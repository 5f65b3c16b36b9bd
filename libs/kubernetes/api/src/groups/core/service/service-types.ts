// What follows from the type of a Service.
import type { ServiceSpec } from "../../../gen/core-v1.ts";

export function isHeadless({ clusterIP }: ServiceSpec): boolean {
  return clusterIP === "None";
}

/** Whether the Service is accessible from outside the cluster. */
export function isExternallyAccessible({ externalIPs, type }: ServiceSpec): boolean {
  return type === "NodePort" || type === "LoadBalancer" || (type === "ClusterIP" && (externalIPs ?? []).length > 0);
}

/** Whether a port that asks for no node port gets one. */
export function needsNodePorts({ type, allocateLoadBalancerNodePorts }: ServiceSpec): boolean {
  return type === "NodePort" || (type === "LoadBalancer" && allocateLoadBalancerNodePorts !== false);
}

/** Whether the Service needs a health check node port, by which load balancers find the nodes with endpoints. */
export function hasHealthCheck({ type, externalTrafficPolicy }: ServiceSpec): boolean {
  return type === "LoadBalancer" && externalTrafficPolicy === "Local";
}
