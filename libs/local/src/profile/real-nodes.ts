// Nodes with real containers, each in its own kernel namespaces, and the add-ons that serve them from the bridge's address.
import { join } from "node:path";
import {
  containerdSpec,
  dnsSpec,
  ingressSpec,
  type Instance,
  kubeletSpec,
  podNetworkSpec,
  proxySpec,
} from "@keelson/components";
import type { ProcessSpec } from "@keelson/supervisor";
import { localDnsDomain } from "../cluster-addresses.ts";
import { addOnReplicas, ports } from "../layout.ts";
import { onNode } from "../machines/node-machine.ts";
import type { RealNodes } from "../machines/real-nodes.ts";
import { numbered, onLoopback, type ProfileInput } from "./input.ts";

const socket = "/run/containerd/containerd.sock";

/** On the node's own address. 10256 is where the proxy answers load balancers. */
const healthPorts = { kubelet: 10_247, proxy: 10_246, network: 10_259 } as const;

export function addOns(input: ProfileInput, { network }: RealNodes): readonly ProcessSpec[] {
  const { options } = input.identity;
  const dns = (index: number): ProcessSpec =>
    dnsSpec(onLoopback(input, `dns-${index}`, ports.dnsHealth(options, index)), {
      kubeconfig: input.layout.run("dns.kubeconfig"),
      address: network.gateway,
      port: ports.dns(options, index),
      serviceAddress: network.dnsAddress,
      domain: localDnsDomain,
    });
  const ingress = (index: number): ProcessSpec =>
    ingressSpec(onLoopback(input, `ingress-${index}`, ports.ingressHealth(options, index)), {
      kubeconfig: input.layout.run("ingress.kubeconfig"),
      address: network.gateway,
      httpPort: ports.ingressHttp(options, index),
      httpsPort: ports.ingressHttps(options, index),
      externalIps: numbered(options.nodes, (i) => network.nodeAddress(i)),
    });
  return [...numbered(addOnReplicas, dns), ...numbered(addOnReplicas, ingress)];
}

export function realNodes(
  input: ProfileInput,
  { machines, network, images, otlpEndpoint }: RealNodes,
): readonly ProcessSpec[] {
  return machines.flatMap((machine, i) => {
    const { name: nodeName, cgroupRoot } = machine;
    const { address: nodeIp, podCidr } = machine.network;
    const onThisNode = { home: { layout: input.layout, otlpEndpoint }, node: nodeName, prefix: onNode(machine) };
    const instance = (name: string, port: number): Instance => ({
      ...onThisNode,
      name,
      health: { host: nodeIp, port },
    });
    const containerd = containerdSpec(
      { ...onThisNode, name: `containerd-${i + 1}` },
      {
        configFile: "/etc/containerd/config.toml",
        socket,
        hostSocket: join(machine.runDirectory, "containerd/containerd.sock"),
        imageArchives: images.map(({ archive }) => archive),
        containersOutliveSupervisor: false,
      },
    );
    return [
      containerd,
      podNetworkSpec(instance(`network-${i + 1}`, healthPorts.network), {
        kubeconfig: input.layout.run("pod-network.kubeconfig"),
        nodeName,
        nodeIp,
        podCidr,
        clusterCidr: network.podCidr,
      }),
      proxySpec(instance(`proxy-${i + 1}`, healthPorts.proxy), {
        kubeconfig: input.layout.run("proxy.kubeconfig"),
        nodeName,
        clusterCidr: network.podCidr,
      }),
      kubeletSpec(
        { ...instance(nodeName, healthPorts.kubelet), after: [containerd.name] },
        {
          kubeconfig: input.layout.run(`${nodeName}.kubeconfig`),
          nodeName,
          nodeIp,
          podCidr,
          runtimeSocket: socket,
          port: 10_250,
          cgroupRoot,
          hasCloudProvider: input.identity.options.cloudProvider !== undefined,
          dns: { address: network.dnsAddress, domain: localDnsDomain },
          staticPodsDir: "/etc/kubernetes/manifests",
        },
      ),
    ];
  });
}
