// What the load balancer controllers and the proxies agree on: who assigned a Service's addresses, and which nodes may
// receive its traffic.
import type { EndpointSlice, Node, Service } from "../../../gen/objects.ts";

/** Services of this `loadBalancerClass` are served by the built-in load balancer, even if there is a cloud provider. */
export const builtInLoadBalancerClass = "keelson.dev/load-balancer";

/** The condition that marks `status.loadBalancer` as Keelson's. Unlike an annotation, a Service's author cannot set it. */
export const loadBalancerCondition = "keelson.dev/LoadBalancerReady";

/** The reason of that condition. Nodes announce the addresses of both kinds of pool. */
export type AddressSource = "AddressPool" | "NodeAddresses" | "CloudAddressPool";

/** Undefined if the Service has no addresses, or another controller assigned them. */
export function addressSourceOf({ status }: Service): AddressSource | undefined {
  return status?.conditions?.find(({ type }) => type === loadBalancerCondition)?.reason as AddressSource | undefined;
}

export function loadBalancerIpsOf({ status }: Service): readonly string[] {
  return (status?.loadBalancer?.ingress ?? []).flatMap(({ ip }) => ip ?? []);
}

export const sourceRangesAnnotation = "service.beta.kubernetes.io/load-balancer-source-ranges";

/** The clients that may use the load balancer; empty means all. The field takes precedence over the annotation. */
export function loadBalancerSourceRangesOf({ metadata, spec }: Service): readonly string[] {
  const ranges = spec?.loadBalancerSourceRanges ?? [];
  const annotated = metadata.annotations?.[sourceRangesAnnotation]?.trim() ?? "";
  return (ranges.length > 0 || annotated === "" ? ranges : annotated.split(",")).map((range) => range.trim());
}

/** Whether the node is ready, is not being removed, and has not opted out. */
export function takesLoadBalancerTraffic({ metadata, spec, status }: Node): boolean {
  const excluded = metadata.labels?.["node.kubernetes.io/exclude-from-external-load-balancers"];
  return (
    (excluded === undefined || excluded === "false") &&
    (metadata.deletionTimestamp ?? null) === null &&
    spec?.taints?.some(({ key }) => key === "ToBeDeletedByClusterAutoscaler") !== true &&
    status?.conditions?.some(({ type, status: value }) => type === "Ready" && value === "True") === true
  );
}

/** With `externalTrafficPolicy: Local`, the names of the nodes that have a ready endpoint; otherwise undefined. */
export function localTrafficNodes(
  { spec }: Service,
  slices: readonly EndpointSlice[],
): ReadonlySet<string> | undefined {
  if (spec?.externalTrafficPolicy !== "Local") return undefined;
  const ready = slices
    .flatMap(({ endpoints }) => endpoints ?? [])
    .filter(({ conditions }) => conditions?.ready !== false);
  return new Set(ready.flatMap(({ nodeName }) => nodeName ?? []));
}
