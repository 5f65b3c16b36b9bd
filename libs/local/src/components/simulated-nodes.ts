// Nodes without containers: real kubelets in front of one process that plays the runtime of all of them; or, for clusters of
// many nodes, processes that play thousands of whole nodes each.
import { join } from "node:path";
import type { Layout, ProcessSpec } from "@keelson/supervisor";
import { ownProcess, render } from "@keelson/components";
import { nodeNames } from "../cluster-addresses.ts";
import { hasKubelets, nodeProcesses, nodesPerProcess } from "../node-processes.ts";
import { ports } from "../layout.ts";
import { type ComponentInput } from "./contract.ts";

export function simulatedNodes(input: ComponentInput): readonly ProcessSpec[] {
  const { options } = input.identity;
  const make = hasKubelets(options) ? simulatedNode : wholeNodes;
  const nodes = Array.from({ length: nodeProcesses(options) }, (_, i) => make(input, i + 1));
  return hasKubelets(options) ? [simulatedRuntime(input), ...nodes] : nodes;
}

/** Seconds. Renewed twice within the time after which a silent node counts as lost. */
const wholeNodeLease = 100;

function wholeNodes(input: ComponentInput, index: number): ProcessSpec {
  const { options } = input.identity;
  const before = (index - 1) * nodesPerProcess;
  const flags = {
    kubeconfig: input.layout.run("nodes.kubeconfig"),
    nodes: String(Math.min(nodesPerProcess, options.nodes - before)),
    "first-node": String(before + 1),
    "node-lease-duration": String(wholeNodeLease),
  };
  return ownProcess(input, {
    name: `nodes-${index}`,
    kind: "node",
    stage: 3,
    service: "hollow",
    flags: render(flags),
    address: `127.0.0.1:${ports.nodeHealth(options, index)}`,
    healthPort: ports.nodeHealth(options, index),
  });
}

function simulatedRuntime(input: ComponentInput): ProcessSpec {
  const { options } = input.identity;
  const flags = nodeNames(options).flatMap((name, i) => [
    `--listen=${runtimeSocket(input.layout, name)}`,
    `--pod-cidr=${podCidr(i + 1)}`,
  ]);
  return ownProcess(input, {
    name: "runtime-1",
    kind: "runtime",
    stage: 0,
    service: "hollow",
    flags,
    address: runtimeSocket(input.layout, "node-N"),
    healthPort: ports.runtimeHealth(options),
  });
}

function simulatedNode(input: ComponentInput, index: number): ProcessSpec {
  const { options } = input.identity;
  const name = `node-${index}`;
  const flags = {
    kubeconfig: input.layout.run(`${name}.kubeconfig`),
    "hostname-override": name,
    "node-ip": `127.0.0.1`,
    "pod-cidr": podCidr(index),
    "container-runtime-endpoint": runtimeSocket(input.layout, name),
    "pod-logs-dir": input.layout.data(join("pod-logs", name)),
  };
  return ownProcess(input, {
    name,
    kind: "node",
    node: name,
    stage: 3,
    service: "kubelet",
    flags: render(flags),
    address: `127.0.0.1:${ports.nodeHealth(options, index)}`,
    healthPort: ports.nodeHealth(options, index),
  });
}

function runtimeSocket(layout: Layout, name: string): string {
  return `unix://${layout.socket(`${name}.sock`)}`;
}

function podCidr(index: number): string {
  return `10.244.${index}.0/24`;
}
