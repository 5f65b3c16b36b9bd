// The Service proxy of a node.
import type { ProcessSpec } from "@keelson/supervisor";
import { type Instance, serviceProcess } from "./instance.ts";

export type ProxyOptions = {
  readonly kubeconfig: string;
  readonly nodeName: string;
  readonly clusterCidr: string;
  /** `host:port`; by default on loopback. */
  readonly metricsAddress?: string;
  /** Ports of the machines that no Service may take over. */
  readonly reservedPorts?: readonly number[];
  /** Where it keeps what it knows of the other nodes. */
  readonly reachabilityStateFile?: string;
};

export function proxySpec(instance: Instance, options: ProxyOptions): ProcessSpec {
  const { kubeconfig, nodeName, clusterCidr, reservedPorts } = options;
  const flags = {
    kubeconfig,
    "hostname-override": nodeName,
    "metrics-bind-address": options.metricsAddress,
    "cluster-cidr": clusterCidr,
    "reserved-ports": reservedPorts?.join(","),
    "reachability-state-file": options.reachabilityStateFile,
  };
  return serviceProcess(instance, { service: "kube-proxy", kind: "proxy", stage: 3, flags });
}
