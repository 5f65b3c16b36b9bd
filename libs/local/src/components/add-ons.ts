// Services of the cluster itself that pods reach by an address of the cluster: they run on the machine and announce
// themselves on the link to its nodes.
import type { ProcessSpec } from "@keelson/supervisor";
import { ownProcess, render } from "@keelson/components";
import { addOnCopies, ports } from "../layout.ts";
import type { MachineNetwork } from "../machines/machine-network.ts";
import { type ComponentInput } from "./contract.ts";

export function addOns(input: ComponentInput, network: MachineNetwork): readonly ProcessSpec[] {
  const list = (make: (index: number) => ProcessSpec): ProcessSpec[] =>
    Array.from({ length: addOnCopies }, (_, i) => make(i + 1));
  return [...list((i) => dns(input, network, i)), ...list((i) => ingress(input, network, i))];
}

function dns(input: ComponentInput, network: MachineNetwork, index: number): ProcessSpec {
  const { options } = input.identity;
  const port = ports.dns(options, index);
  const flags = {
    kubeconfig: input.layout.run("dns.kubeconfig"),
    "listen-address": network.gateway,
    port: String(port),
    "advertise-address": network.gateway,
    "cluster-dns": network.dnsAddress,
  };
  return ownProcess(input, {
    name: `dns-${index}`,
    kind: "dns",
    stage: 3,
    service: "dns",
    flags: render(flags),
    address: `${network.gateway}:${port}`,
    healthPort: ports.dnsHealth(options, index),
  });
}

function ingress(input: ComponentInput, network: MachineNetwork, index: number): ProcessSpec {
  const { options } = input.identity;
  const port = ports.ingressHttp(options, index);
  const flags = {
    kubeconfig: input.layout.run("ingress.kubeconfig"),
    "listen-address": network.gateway,
    "http-port": String(port),
    "https-port": String(ports.ingressHttps(options, index)),
    "advertise-address": network.gateway,
    "external-ips": Array.from({ length: options.nodes }, (_, i) => network.nodeAddress(i + 1)).join(","),
  };
  return ownProcess(input, {
    name: `ingress-${index}`,
    kind: "ingress",
    stage: 3,
    service: "ingress",
    flags: render(flags),
    address: `http://${network.gateway}:${port}`,
    healthPort: ports.ingressHealth(options, index),
  });
}
