// The Service proxy of a node.
import type { ProcessSpec } from "@keelson/supervisor";
import { type Instance, serviceProcess } from "./instance.ts";

export type ProxyOptions = { readonly kubeconfig: string; readonly nodeName: string; readonly clusterCidr: string };

export function proxySpec(instance: Instance, { kubeconfig, nodeName, clusterCidr }: ProxyOptions): ProcessSpec {
  const flags = { kubeconfig, "hostname-override": nodeName, "cluster-cidr": clusterCidr };
  return serviceProcess(instance, { service: "kube-proxy", kind: "proxy", stage: 3, flags });
}
