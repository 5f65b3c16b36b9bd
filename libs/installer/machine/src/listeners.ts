// The ports of a machine, those of Kubernetes and etcd where they have one. `listeners` is the one source for the preflight
// checks, the firewall commands and the port table of docs/reference/ports.md.
import { disabledPartsOf, type MachineSettings } from "@keelson/lifecycle";

export const machinePorts = {
  /** Unless `--apiserver-bind-port` says otherwise. */
  apiserver: 6443,
  apiserverHealth: 6444,
  /** TCP: the local load balancer for the API servers. UDP: peer discovery. */
  front: 7443,
  rollout: 7444,
  storeClient: 2379,
  storePeer: 2380,
  storeMetrics: 2381,
  standbyMetrics: 2382,
  /** Not 4222 and 8222: a distribution's own nats-server service holds those. */
  natsClient: 10_242,
  natsMonitor: 10_243,
  logStore: 10_240,
  logStoreMonitor: 10_241,
  /** Every release dials this number on the other machines. */
  natsRoute: 6222,
  /** These two are fixed in services/pod-network. A host's own WireGuard link usually has 51820. */
  overlay: 8472,
  wireGuard: 51_821,
  controllerManagerHealth: 10_257,
  schedulerHealth: 10_259,
  kubelet: 10_250,
  kubeletHealth: 10_247,
  proxyHealth: 10_246,
  /** This and the next are the defaults of services/kube-proxy. */
  proxyHealthz: 10_256,
  proxyMetrics: 10_249,
  podNetworkHealth: 10_245,
  metricsDatabase: 10_090,
  runtimeHealth: 10_244,
  dns: 10_053,
  dnsHealth: 10_054,
  ingressHttp: 10_080,
  ingressHttps: 10_443,
  ingressHealth: 10_081,
} as const;

/** The ingress listens on one of these for each port of each Gateway. */
export const gatewayPorts = { port: 11_000, lastPort: 11_255 } as const;

export type Protocol = "TCP" | "UDP";

export type Listener = {
  readonly port: number;
  /** Of a range. */
  readonly lastPort?: number;
  readonly protocols: readonly Protocol[];
  readonly purpose: string;
  /** Nodes are control planes and workers. Store members are control planes and store-only machines. */
  readonly on: "control planes" | "store members" | "nodes" | "every machine" | "standbys";
  /** `advertised`: the machine's address. `rules`: no socket; the rules of kube-proxy forward it. */
  readonly binds: readonly ("advertised" | "any" | "loopback" | "rules")[];
  /** Who must reach it; absent where only the machine itself does. */
  readonly from?: string;
  /** The cluster works without it, so no firewall command opens it. */
  readonly isOptional?: boolean;
  /** It only listens with this runtime, or where nats-server is installed. */
  readonly needs?: MachineSettings["runtime"] | "nats-server";
  /** Process and flag by which `--extra-args` moves it. */
  readonly flag?: readonly [process: string, flag: string];
};

const tcp = ["TCP"] as const;
const udp = ["UDP"] as const;
const both = ["TCP", "UDP"] as const;
const controlPlanes = { on: "control planes", protocols: tcp, binds: ["advertised"] } as const;
const everyMachine = { on: "every machine", protocols: tcp, binds: ["any"] } as const;
const storeMembers = { ...controlPlanes, on: "store members" } as const;
const nodes = { ...everyMachine, on: "nodes" } as const;
const proxied = { ...nodes, needs: "containerd" } as const;
const localOnControlPlanes = { ...controlPlanes, binds: ["loopback"] } as const;
const scraped = {
  ...controlPlanes,
  binds: ["advertised", "loopback"],
  from: "metrics collectors",
  isOptional: true,
} as const;
const local = { ...nodes, binds: ["loopback"] } as const;
const ports = machinePorts;

/** Everything that listens on a machine, with the default numbers. */
export const listeners: readonly Listener[] = [
  {
    ...controlPlanes,
    port: ports.apiserver,
    purpose: "API server",
    binds: ["any"],
    from: "every machine, pods, API clients",
  },
  {
    ...storeMembers,
    port: ports.storeClient,
    purpose: "store clients",
    binds: ["advertised", "loopback"],
    from: "store members",
  },
  { ...storeMembers, port: ports.storePeer, purpose: "store peers", from: "store members" },
  {
    ...controlPlanes,
    port: ports.natsRoute,
    purpose: "event log routes",
    from: "control planes",
    needs: "nats-server",
  },
  { ...controlPlanes, port: ports.logStore, purpose: "log store", from: "control planes", needs: "nats-server" },
  {
    ...controlPlanes,
    on: "nodes",
    port: ports.dns,
    purpose: "cluster DNS; on workers when it scales",
    protocols: both,
    from: "nodes, pods",
  },
  {
    ...controlPlanes,
    port: 80,
    purpose: `Ingress HTTP, forwarded to ${ports.ingressHttp}`,
    binds: ["rules"],
    from: "Ingress clients",
  },
  {
    ...controlPlanes,
    port: 443,
    purpose: `Ingress HTTPS, forwarded to ${ports.ingressHttps}`,
    binds: ["rules"],
    from: "Ingress clients",
  },
  { ...controlPlanes, port: ports.ingressHttp, purpose: "Ingress HTTP", from: "nodes, pods, Ingress clients" },
  {
    ...controlPlanes,
    port: ports.ingressHttps,
    purpose: "Ingress HTTPS",
    from: "nodes, pods, Ingress clients",
  },
  {
    ...controlPlanes,
    ...gatewayPorts,
    purpose: "Gateways, while any exist",
    // The ingress skips the ports that are taken, so none has to be free.
    binds: ["rules"],
    from: "nodes, pods",
    flag: ["ingress", "gateway-port-range"],
  },
  {
    ...everyMachine,
    port: ports.front,
    purpose: "peer discovery and fencing after a restore",
    protocols: udp,
    from: "every machine, also by broadcast",
  },
  {
    ...everyMachine,
    port: ports.rollout,
    purpose: "requests of `upgrade --all`, `reconfigure --all`, `reboot --all` and drills; files that flags name",
    binds: ["advertised"],
    from: "control planes",
    isOptional: true,
  },
  {
    ...proxied,
    port: ports.overlay,
    purpose: "pod overlay (VXLAN)",
    protocols: udp,
    from: "machines in other subnets",
  },
  {
    ...proxied,
    port: ports.wireGuard,
    purpose: "WireGuard, instead of VXLAN, with `--pod-encryption`",
    protocols: udp,
    from: "nodes",
  },
  {
    ...nodes,
    port: ports.kubelet,
    purpose: "kubelet",
    binds: ["advertised"],
    from: "control planes, metrics collectors",
    flag: ["kubelet", "port"],
  },
  {
    ...proxied,
    port: ports.proxyHealthz,
    purpose: "kube-proxy health",
    from: "nodes, external load balancers",
    flag: ["kube-proxy", "healthz-bind-address"],
  },
  {
    ...proxied,
    port: 30_000,
    lastPort: 32_767,
    purpose: "node ports",
    protocols: both,
    binds: ["rules"],
    from: "clients of NodePort Services",
    flag: ["apiserver", "service-node-port-range"],
  },
  { ...local, port: ports.front, purpose: "load balancer for the API servers" },
  { ...local, port: ports.runtimeHealth, purpose: "simulated runtime health", needs: "hollow" },
  { ...local, port: ports.podNetworkHealth, purpose: "pod network health", needs: "containerd" },
  { ...local, port: ports.proxyHealth, purpose: "kube-proxy readiness", needs: "containerd" },
  { ...local, port: ports.kubeletHealth, purpose: "kubelet health" },
  {
    ...proxied,
    port: ports.proxyMetrics,
    purpose: "kube-proxy metrics",
    from: "metrics collectors",
    isOptional: true,
    flag: ["kube-proxy", "metrics-bind-address"],
  },
  { ...storeMembers, binds: ["loopback"], port: ports.storeMetrics, purpose: "store metrics" },
  { ...scraped, on: "standbys", port: ports.standbyMetrics, purpose: "a standby's metrics, until it takes over" },
  { ...localOnControlPlanes, port: ports.apiserverHealth, purpose: "API server health" },
  { ...scraped, port: ports.dnsHealth, purpose: "cluster DNS metrics; health on loopback" },
  { ...localOnControlPlanes, port: ports.metricsDatabase, purpose: "metrics database, if one is installed" },
  { ...local, port: ports.dnsHealth, purpose: "cluster DNS health" },
  { ...localOnControlPlanes, port: ports.ingressHealth, purpose: "Ingress health" },
  { ...localOnControlPlanes, port: ports.logStoreMonitor, purpose: "log store monitoring", needs: "nats-server" },
  { ...localOnControlPlanes, port: ports.natsClient, purpose: "event log clients", needs: "nats-server" },
  { ...localOnControlPlanes, port: ports.natsMonitor, purpose: "event log monitoring", needs: "nats-server" },
  { ...scraped, port: ports.schedulerHealth, purpose: "scheduler metrics; health on loopback" },
  { ...scraped, port: ports.controllerManagerHealth, purpose: "controller manager metrics; health on loopback" },
];

/** By the names of `--disable`. A replacement may listen on the same ports. */
const portsOfParts: Readonly<Record<string, readonly number[]>> = {
  "pod-network": [ports.overlay, ports.wireGuard, ports.podNetworkHealth],
  proxy: [ports.proxyHealth, ports.proxyHealthz, ports.proxyMetrics],
  dns: [ports.dns, ports.dnsHealth],
  ingress: [80, 443, ports.ingressHttp, ports.ingressHttps, ports.ingressHealth, gatewayPorts.port],
};

const includesMachine: Readonly<Record<Listener["on"], (settings: MachineSettings) => boolean>> = {
  "control planes": ({ role }) => role === "control-plane",
  "store members": ({ role }) => role !== "worker",
  nodes: ({ role }) => role !== "store",
  "every machine": () => true,
  standbys: ({ isStandby }) => isStandby === true,
};

/** The listeners of one machine, with the numbers that its settings give them. */
export function listenersOf(settings: MachineSettings, hasNatsServer: boolean): readonly Listener[] {
  const present = [undefined, settings.runtime, hasNatsServer ? "nats-server" : undefined];
  const unused = [
    ...disabledPartsOf(settings).flatMap((part) => portsOfParts[part] ?? []),
    settings.cluster.podEncryption === undefined ? ports.wireGuard : ports.overlay,
  ];
  return listeners
    .filter(({ port }) => !unused.includes(port))
    .filter(({ on, needs }) => includesMachine[on](settings) && present.includes(needs))
    .flatMap((listener) => configured(listener, settings) ?? []);
}

/** Undefined where a flag disables it or lets the kernel choose the port. */
function configured(listener: Listener, { apiPort, extraArgs, cluster }: MachineSettings): Listener | undefined {
  if (listener.port === ports.apiserver) return { ...listener, port: apiPort };
  if (listener.flag === undefined) return listener;
  const [process, flag] = listener.flag;
  const value = extraArgs?.[process]?.[flag] ?? cluster.extraArgs?.[process]?.[flag];
  if (value === undefined) return listener;
  const [, first = "0", last] = /(\d+)(?:-(\d+))?$/.exec(value) ?? [];
  if (Number(first) === 0) return undefined;
  return { ...listener, port: Number(first), ...(last === undefined ? {} : { lastPort: Number(last) }) };
}

/** The addresses that a listener's sockets are bound to on a machine with this address. */
export function hostsOf({ binds }: Listener, address: string): readonly string[] {
  const hosts = { advertised: [address], any: [openAddress(address)], loopback: [ownAddress(address)], rules: [] };
  return [...new Set(binds.flatMap((bind) => hosts[bind]))];
}

/** Machines that share one host in a test each have a loopback address. */
export function isLoopback(address: string): boolean {
  return address.startsWith("127.");
}

/** The bind address of what only the machine itself uses. */
export function ownAddress(address: string): string {
  return isLoopback(address) ? address : "127.0.0.1";
}

/** The bind address of what serves on every interface. */
export function openAddress(address: string): string {
  return isLoopback(address) ? address : "0.0.0.0";
}

/** Where this machine's proxy reports the nodes that it cannot reach; undefined if none runs here. */
export function nodeProxyAddress(settings: MachineSettings): string | undefined {
  const { address, role, runtime } = settings;
  if (role === "store" || runtime === "hollow" || disabledPartsOf(settings).includes("proxy")) return undefined;
  return `${address}:${machinePorts.proxyMetrics}`;
}

export function peerUrl(address: string): string {
  return `https://${address}:${machinePorts.storePeer}`;
}

export function clientUrl(address: string): string {
  return `https://${address}:${machinePorts.storeClient}`;
}
