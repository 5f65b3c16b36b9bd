// The `hollow` service: a container runtime that runs no containers, or a whole fleet of simulated nodes.
import type { ProcessSpec } from "@keelson/supervisor";
import { type Instance, serviceProcess } from "./instance.ts";

export type SimulatedRuntimeOptions = {
  /** One CRI socket for each kubelet. */
  readonly sockets: readonly string[];
  /** One for each socket; left out: the runtime chooses. */
  readonly podCidrs?: readonly string[];
  /** What `keelson status` shows. */
  readonly address: string;
};

export function simulatedRuntimeSpec(instance: Instance, options: SimulatedRuntimeOptions): ProcessSpec {
  const { sockets, podCidrs, address } = options;
  const flags = { listen: sockets.map((socket) => `unix://${socket}`), "pod-cidr": podCidrs };
  return serviceProcess(instance, { service: "hollow", kind: "runtime", stage: 0, flags, address });
}

export type SimulatedFleetOptions = {
  readonly kubeconfig: string;
  readonly firstNode: number;
  readonly nodes: number;
  readonly nodesFile?: string;
  readonly clusterCidr?: string;
};

/** Renewed twice within the time after which a silent node counts as lost. */
const fleetLeaseSeconds = 100;

export function simulatedFleetSpec(instance: Instance, options: SimulatedFleetOptions): ProcessSpec {
  const { kubeconfig, nodes, firstNode } = options;
  const flags = {
    kubeconfig,
    nodes,
    "first-node": firstNode,
    "nodes-file": options.nodesFile,
    "cluster-cidr": options.clusterCidr,
    "node-lease-duration": fleetLeaseSeconds,
  };
  return serviceProcess(instance, { service: "hollow", kind: "node", stage: 3, flags });
}
