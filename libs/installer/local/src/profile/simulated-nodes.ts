// Nodes without containers: real kubelets that share one simulated runtime or, in large clusters, processes that each
// simulate thousands of whole nodes.
import { join } from "node:path";
import { kubeletSpec, simulatedFleetSpec, simulatedRuntimeSpec } from "@keelson/components";
import type { ProcessSpec } from "@keelson/supervisor";
import { ports } from "../layout.ts";
import { forkNodesFile, hasKubelets, nodeProcesses, nodesPerProcess } from "../node-processes.ts";
import { loopback, numbered, onLoopback, type ProfileInput } from "./input.ts";
import { logStoreAccess } from "./log-store.ts";

export function simulatedNodes(input: ProfileInput): readonly ProcessSpec[] {
  const { options } = input.identity;
  if (!hasKubelets(options)) return numbered(nodeProcesses(options), (index) => fleet(input, index));
  const runtime = simulatedRuntimeSpec(onLoopback(input, "runtime-1", ports.runtimeHealth(options)), {
    sockets: numbered(options.nodes, (index) => socketOf(input, `node-${index}`)),
    podCidrs: numbered(options.nodes, podCidr),
    address: `unix://${socketOf(input, "node-N")}`,
  });
  return [runtime, ...numbered(options.nodes, (index) => kubelet(input, index))];
}

/** A reserved range, so that a request to a fork's pod cannot arrive at a pod of the original. */
const forkPodCidr = "240.0.0.0/8";

function fleet(input: ProfileInput, index: number): ProcessSpec {
  const { options } = input.identity;
  const before = (index - 1) * nodesPerProcess;
  return simulatedFleetSpec(onLoopback(input, `nodes-${index}`, ports.nodeHealth(options, index)), {
    kubeconfig: input.layout.run("nodes.kubeconfig"),
    firstNode: before + 1,
    nodes: Math.min(nodesPerProcess, options.nodes - before),
    ...(options.isFork === true ? { nodesFile: input.layout.data(forkNodesFile), clusterCidr: forkPodCidr } : {}),
  });
}

function kubelet(input: ProfileInput, index: number): ProcessSpec {
  const name = `node-${index}`;
  const instance = { ...onLoopback(input, name, ports.nodeHealth(input.identity.options, index)), node: name };
  return kubeletSpec(instance, {
    kubeconfig: input.layout.run(`${name}.kubeconfig`),
    nodeName: name,
    nodeIp: loopback,
    podCidr: podCidr(index),
    hasCloudProvider: input.identity.options.cloudProvider !== undefined,
    shipsLogs: logStoreAccess(input) !== undefined,
    runtimeSocket: socketOf(input, name),
    podLogsDir: input.layout.data(join("pod-logs", name)),
  });
}

function socketOf({ layout }: ProfileInput, node: string): string {
  return layout.socket(`${node}.sock`);
}

function podCidr(index: number): string {
  return `10.244.${index}.0/24`;
}
