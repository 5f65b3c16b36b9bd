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
import { perFamily } from "../machines/machine-network.ts";
import { onNode } from "../machines/node-machine.ts";
import type { RealNodes } from "../machines/real-nodes.ts";
import { shutdownFile } from "../machines/shut-down.ts";
import { numbered, onLoopback, type ProfileInput } from "./input.ts";
import { logStoreAccess } from "./log-store.ts";

const socket = "/run/containerd/containerd.sock";

/** On the node's own address. 10256 is where the proxy answers load balancers. */
export const healthPorts = { kubelet: 10_247, proxy: 10_246, network: 10_259 } as const;

export function addOns(input: ProfileInput, { network }: RealNodes): readonly ProcessSpec[] {
  const { options } = input.identity;
  const [primary] = network.families;
  const dns = (index: number): ProcessSpec =>
    dnsSpec(onLoopback(input, `dns-${index}`, ports.dnsHealth(options, index)), {
      kubeconfig: input.layout.run("dns.kubeconfig"),
      address: primary.gateway,
      port: ports.dns(options, index),
      serviceAddress: primary.dnsAddress,
      domain: localDnsDomain,
    });
  const ingress = (index: number): ProcessSpec =>
    ingressSpec(onLoopback(input, `ingress-${index}`, ports.ingressHealth(options, index)), {
      kubeconfig: input.layout.run("ingress.kubeconfig"),
      address: network.gateway,
      secondaryAddress: network.ipv6?.gateway,
      httpPort: ports.ingressHttp(options, index),
      httpsPort: ports.ingressHttps(options, index),
      externalIps: network.families.flatMap(({ nodeAddress }) => numbered(options.nodes, nodeAddress)),
    });
  return [...numbered(addOnReplicas, dns), ...numbered(addOnReplicas, ingress)];
}

export function realNodes(
  input: ProfileInput,
  { machines, network, images, otlpEndpoint, proxyEnvironment }: RealNodes,
): readonly ProcessSpec[] {
  const clusterCidr = perFamily(network, ({ podCidr }) => podCidr);
  return machines.flatMap((machine, i) => {
    const { name: nodeName, cgroupRoot } = machine;
    const { address: nodeIp } = machine.network;
    const podCidr = perFamily(network, ({ podCidrOf }) => podCidrOf(i + 1));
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
        proxyEnvironment,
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
        clusterCidr,
      }),
      proxySpec(instance(`proxy-${i + 1}`, healthPorts.proxy), {
        kubeconfig: input.layout.run("proxy.kubeconfig"),
        nodeName,
        clusterCidr,
        reachabilityStateFile: "/run/keelson-reachability.json",
      }),
      kubeletSpec(
        { ...instance(nodeName, healthPorts.kubelet), after: [containerd.name] },
        {
          kubeconfig: input.layout.run(`${nodeName}.kubeconfig`),
          nodeName,
          nodeIp: perFamily(network, ({ nodeAddress }) => nodeAddress(i + 1)),
          podCidr,
          shipsLogs: logStoreAccess(input) !== undefined,
          runtimeSocket: socket,
          port: 10_250,
          cgroupRoot,
          shutdownFile,
          nodeProxyAddress: "127.0.0.1:10249",
          hasCloudProvider: input.identity.options.cloudProvider !== undefined,
          dns: { address: network.families[0].dnsAddress, domain: localDnsDomain },
          showsSharedProcesses: i === 0,
          staticPodsDir: "/etc/kubernetes/manifests",
        },
      ),
    ];
  });
}
