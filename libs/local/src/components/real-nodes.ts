// What runs on a node with real containers: containerd, the kubelet, the network of its pods, the proxy of Services.
import { join } from "node:path";
import type { ProcessSpec } from "@keelson/supervisor";
import { environment, ownProcess, render } from "@keelson/components";
import { onNode } from "../machines/node-machine.ts";
import type { RealNodes } from "../machines/real-nodes.ts";
import { type ComponentInput } from "./contract.ts";

const socket = "/run/containerd/containerd.sock";

export function realNode(input: ComponentInput, nodes: RealNodes, index: number): readonly ProcessSpec[] {
  return [
    containerd(input, nodes, index),
    podNetwork(input, nodes, index),
    proxy(input, nodes, index),
    kubelet(input, nodes, index),
  ];
}

function containerd(input: ComponentInput, { machines, images }: RealNodes, index: number): ProcessSpec {
  const machine = machineAt(machines, index);
  const name = `containerd-${index}`;
  const [command = "", ...prefix] = onNode(machine);
  const load = images.map(({ archive }) => [...prefix, "ctr", "-n", "k8s.io", "images", "import", archive]);
  return {
    name,
    kind: "runtime",
    node: machine.name,
    stage: 0,
    command,
    args: [...prefix, "containerd", "--config", "/etc/containerd/config.toml"],
    env: environment(input),
    address: join(machine.runDirectory, "containerd/containerd.sock"),
    logFile: input.layout.log(name),
    probe: { kind: "socket", path: join(machine.runDirectory, "containerd/containerd.sock") },
    metricsPort: undefined,
    furnish: load.map((args) => ({ command, args })),
  };
}

function podNetwork(input: ComponentInput, { machines, network }: RealNodes, index: number): ProcessSpec {
  const machine = machineAt(machines, index);
  const flags = {
    kubeconfig: input.layout.run("pod-network.kubeconfig"),
    "node-name": machine.name,
    "node-ip": machine.network.address,
    "pod-cidr": machine.network.podCidr,
    "cluster-cidr": network.podCidr,
  };
  return ownProcess(input, {
    name: `network-${index}`,
    kind: "network",
    stage: 3,
    service: "pod-network",
    flags: render(flags),
    prefix: onNode(machine),
    address: `${machine.network.address}:${nodePorts.network}`,
    healthPort: nodePorts.network,
    host: machine.network.address,
    node: machine.name,
  });
}

function proxy(input: ComponentInput, { machines, network }: RealNodes, index: number): ProcessSpec {
  const machine = machineAt(machines, index);
  const flags = {
    kubeconfig: input.layout.run("proxy.kubeconfig"),
    "hostname-override": machine.name,
    "cluster-cidr": network.podCidr,
  };
  return ownProcess(input, {
    name: `proxy-${index}`,
    kind: "proxy",
    stage: 3,
    service: "kube-proxy",
    flags: render(flags),
    prefix: onNode(machine),
    address: `${machine.network.address}:${nodePorts.proxy}`,
    healthPort: nodePorts.proxy,
    host: machine.network.address,
    node: machine.name,
  });
}

function kubelet(input: ComponentInput, { machines, network }: RealNodes, index: number): ProcessSpec {
  const machine = machineAt(machines, index);
  const flags = {
    kubeconfig: input.layout.run(`${machine.name}.kubeconfig`),
    "hostname-override": machine.name,
    "node-ip": machine.network.address,
    "pod-cidr": machine.network.podCidr,
    "container-runtime-endpoint": `unix://${socket}`,
    port: "10250",
    "cgroup-root": machine.cgroupRoot,
    "cluster-dns": network.dnsAddress,
    "pod-manifest-path": "/etc/kubernetes/manifests",
  };
  return ownProcess(input, {
    name: machine.name,
    kind: "node",
    stage: 3,
    service: "kubelet",
    flags: render(flags),
    prefix: onNode(machine),
    address: `${machine.network.address}:${nodePorts.kubelet}`,
    healthPort: nodePorts.kubelet,
    host: machine.network.address,
    node: machine.name,
    after: [`containerd-${index}`],
  });
}

/** Health and metrics of each part, on the node's own address; 10256 is where the proxy answers load balancers. */
const nodePorts = { kubelet: 10_247, proxy: 10_246, network: 10_259 } as const;

function machineAt(machines: RealNodes["machines"], index: number): RealNodes["machines"][number] {
  const machine = machines[index - 1];
  if (machine === undefined) throw new RangeError(`there is no node ${index}`);
  return machine;
}
