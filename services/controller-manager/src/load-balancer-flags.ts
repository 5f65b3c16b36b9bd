// Flags of the built-in load balancer, and upstream's flag that leaves load balancers to a cloud controller manager.
import { builtInLoadBalancerClass, ipFamily, parseAddressPool } from "@keelson/api";
import type { LoadBalancerOptions } from "@keelson/controllers";
import type { FlagSpec, FlagValues } from "@keelson/process";

export const loadBalancerFlags = {
  "load-balancer-addresses": {
    kind: "list",
    default: [],
    help: "addresses for LoadBalancer Services: nodes, or a pool of addresses, CIDRs and ranges (FIRST-LAST); without it none are assigned",
  },
  "load-balancer-floating-ip": {
    kind: "string",
    default: undefined,
    help: "IPv4 address that one node holds at a time; for Services that request it and, with the nodes' addresses, for Gateways",
  },
  "load-balancer-reserved-ports": {
    kind: "list",
    default: ["22"],
    help: "ports that no LoadBalancer Service gets on the nodes' addresses",
  },
  "cloud-provider": {
    kind: "string",
    default: "",
    oneOf: ["", "external"],
    help: `external: a cloud controller manager serves LoadBalancer Services, except those of the class ${builtInLoadBalancerClass}`,
  },
} as const satisfies FlagSpec;

/** Appends validation errors to `problems`. */
export function readLoadBalancerFlags(
  values: FlagValues<typeof loadBalancerFlags>,
  problems: string[],
): LoadBalancerOptions {
  const ports = values["load-balancer-reserved-ports"];
  for (const port of ports.filter((text) => !/^[1-9]\d{0,4}$/.test(text) || Number(text) > 65_535))
    problems.push(`--load-balancer-reserved-ports: "${port}" is not a port`);
  const floatingIp = values["load-balancer-floating-ip"];
  if (floatingIp !== undefined && ipFamily(floatingIp) !== 4)
    problems.push(`--load-balancer-floating-ip: "${floatingIp}" is not an IPv4 address`);
  const options = {
    floatingIp,
    reservedPorts: ports.map(Number),
    hasCloudProvider: values["cloud-provider"] === "external",
  };
  const items = values["load-balancer-addresses"];
  if (items.length === 0) return { ...options, addresses: undefined };
  if (items.join(",") === "nodes") return { ...options, addresses: "nodes" };
  const pool = parseAddressPool(items);
  if (typeof pool !== "string") return { ...options, addresses: pool };
  problems.push(`--load-balancer-addresses: ${pool}`);
  return { ...options, addresses: undefined };
}
