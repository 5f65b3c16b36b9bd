// The pod network agent of a node.
import type { ProcessSpec } from "@keelson/supervisor";
import { type Instance, serviceProcess } from "./instance.ts";

export type PodNetworkOptions = {
  readonly kubeconfig: string;
  readonly nodeName: string;
  readonly nodeIp: string;
  /** Left out where the controller manager allocates it. */
  readonly podCidr?: string;
  readonly clusterCidr: string;
  readonly encryption?: "wireguard" | undefined;
};

export function podNetworkSpec(instance: Instance, options: PodNetworkOptions): ProcessSpec {
  const flags = {
    kubeconfig: options.kubeconfig,
    "node-name": options.nodeName,
    "node-ip": options.nodeIp,
    "pod-cidr": options.podCidr,
    "cluster-cidr": options.clusterCidr,
    encryption: options.encryption,
  };
  return serviceProcess(instance, { service: "pod-network", kind: "network", stage: 3, flags });
}
