// The DNS server of a machine. Control planes always run one; a worker does while it is chosen (../dns/).
import { dnsSpec } from "@keelson/components";
import type { ProcessSpec } from "@keelson/supervisor";
import { machinePorts, nodeProxyAddress } from "../listeners.ts";
import { dnsAddress, nodeIps } from "../settings/subnets.ts";
import { instanceOf, type MachineInput } from "./home.ts";

export function dnsServer(input: MachineInput): ProcessSpec {
  const { cluster, role } = input.settings;
  const isWorker = role === "worker";
  // The proxy's credential reads Services, EndpointSlices and Nodes, which is all that an unpublished server needs.
  const kubeconfig = input.files.kubeconfig(isWorker ? "kube-proxy" : "dns");
  // The pod network's credential sees the addresses of pods, but not their environment.
  const podsKubeconfig = input.files.kubeconfig("pod-network");
  const spec = dnsSpec(instanceOf(input, "dns", machinePorts.dnsHealth), {
    kubeconfig,
    address: nodeIps(input.settings)[0],
    port: machinePorts.dns,
    serviceAddress: dnsAddress(cluster.serviceSubnet),
    domain: cluster.dnsDomain,
    clusterCidr: cluster.podSubnet,
    podsKubeconfig,
    isUnpublished: isWorker,
    nodeProxyAddress: nodeProxyAddress(input.settings),
  });
  return isWorker ? { ...spec, isOnDemand: true, requiredFiles: [kubeconfig, podsKubeconfig] } : spec;
}
