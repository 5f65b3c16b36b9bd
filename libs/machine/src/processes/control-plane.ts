// API server, scheduler and controller manager of a control-plane machine, and the cluster's own Services.
import { ownProcess, render } from "@keelson/components";
import type { ProcessSpec } from "@keelson/supervisor";
import { machinePorts, openAddress, ownAddress } from "../ports.ts";
import { dnsAddress } from "../settings/subnets.ts";
import { eventLogFlags, homeOf, type MachineInput } from "./home.ts";
import { clientUrl } from "./store.ts";

/** `storeAddresses`: members of the store, this machine's first. */
export function apiserver(input: MachineInput, storeAddresses: readonly string[]): ProcessSpec {
  const { files, settings } = input;
  const { pki } = files;
  const { address, apiPort, cluster } = settings;
  const flags = {
    "etcd-servers": storeAddresses.map(clientUrl).join(","),
    "etcd-auto-sync-interval": "5s",
    "etcd-cafile": pki("etcd/ca.crt"),
    "etcd-certfile": pki("apiserver-etcd-client.crt"),
    "etcd-keyfile": pki("apiserver-etcd-client.key"),
    "etcd-compaction-interval": "0", // the store keeps its history for as long as it was asked to
    "bind-address": openAddress(address),
    "advertise-address": address,
    "secure-port": String(apiPort),
    "tls-cert-file": pki("apiserver.crt"),
    "tls-private-key-file": pki("apiserver.key"),
    "client-ca-file": pki("ca.crt"),
    "enable-bootstrap-token-auth": "true",
    "service-account-issuer": `https://kubernetes.default.svc.${cluster.dnsDomain}`,
    "service-account-key-file": pki("sa.pub"),
    "service-account-signing-key-file": pki("sa.key"),
    "service-cluster-ip-range": cluster.serviceSubnet,
    "kubelet-certificate-authority": pki("ca.crt"),
    "kubelet-client-certificate": pki("apiserver-kubelet-client.crt"),
    "kubelet-client-key": pki("apiserver-kubelet-client.key"),
    "proxy-client-cert-file": pki("front-proxy-client.crt"),
    "proxy-client-key-file": pki("front-proxy-client.key"),
    "requestheader-client-ca-file": pki("front-proxy-ca.crt"),
    "requestheader-allowed-names": "front-proxy-client",
    "authorization-mode": "Node,RBAC",
    ...eventLogFlags(input, "apiserver"),
  };
  return ownProcess(homeOf(input), {
    name: "apiserver",
    kind: "apiserver",
    stage: 1,
    service: "apiserver",
    flags: render(flags),
    address: `https://${address}:${apiPort}`,
    host: ownAddress(address),
    healthPort: machinePorts.apiserverHealth,
  });
}

export function controlLoops(input: MachineInput): readonly ProcessSpec[] {
  const { files, settings } = input;
  const { cluster } = settings;
  const authority = files.pki("ca.crt");
  const managerFlags = {
    "root-ca-file": authority,
    "cluster-signing-cert-file": authority,
    "cluster-signing-key-file": files.pki("ca.key"),
    controllers: "*,kubelet-serving-certificate-approving",
    "allocate-node-cidrs": "true",
    "cluster-cidr": cluster.podSubnet,
    "service-cluster-ip-range": cluster.serviceSubnet,
  };
  return [
    controlLoop(input, "scheduler", machinePorts.schedulerHealth, {}),
    controlLoop(input, "controller-manager", machinePorts.controllerManagerHealth, managerFlags),
  ];
}

function controlLoop(
  input: MachineInput,
  kind: "scheduler" | "controller-manager",
  healthPort: number,
  further: Readonly<Record<string, string>>,
): ProcessSpec {
  const host = ownAddress(input.settings.address);
  const flags = {
    kubeconfig: input.files.kubeconfig(kind),
    "leader-elect": "true",
    ...further,
    ...eventLogFlags(input, kind),
  };
  return ownProcess(homeOf(input), {
    name: kind,
    kind,
    stage: 2,
    service: kind,
    flags: render(flags),
    address: `${host}:${healthPort}`,
    host,
    healthPort,
  });
}

/** They announce themselves: every control-plane machine has a copy of each. */
export function addOns(input: MachineInput): readonly ProcessSpec[] {
  const { files, settings } = input;
  const { address, cluster } = settings;
  const dnsFlags = {
    kubeconfig: files.kubeconfig("dns"),
    "listen-address": address,
    port: String(machinePorts.dns),
    "advertise-address": address,
    "cluster-dns": dnsAddress(cluster.serviceSubnet),
    "cluster-domain": cluster.dnsDomain,
  };
  const ingressFlags = {
    kubeconfig: files.kubeconfig("ingress"),
    "listen-address": address,
    "http-port": String(machinePorts.ingressHttp),
    "https-port": String(machinePorts.ingressHttps),
    "advertise-address": address,
    "external-ips": address,
  };
  const host = ownAddress(address);
  return [
    ownProcess(homeOf(input), {
      name: "dns",
      kind: "dns",
      stage: 3,
      service: "dns",
      flags: render(dnsFlags),
      address: `${address}:${machinePorts.dns}`,
      host,
      healthPort: machinePorts.dnsHealth,
    }),
    ownProcess(homeOf(input), {
      name: "ingress",
      kind: "ingress",
      stage: 3,
      service: "ingress",
      flags: render(ingressFlags),
      address: `http://${address}:${machinePorts.ingressHttp}`,
      host,
      healthPort: machinePorts.ingressHealth,
    }),
  ];
}
