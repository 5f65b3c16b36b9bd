// The ports of a machine, those of Kubernetes and etcd where they have one. Health and metrics are asked from the machine
// itself only.

export const machinePorts = {
  /** Unless `--apiserver-bind-port` says otherwise. */
  apiserver: 6443,
  apiserverHealth: 6444,
  /** The way from this machine to whichever API server answers. */
  front: 7443,
  storeClient: 2379,
  storePeer: 2380,
  storeMetrics: 2381,
  natsClient: 4222,
  natsRoute: 6222,
  natsMonitor: 8222,
  controllerManagerHealth: 10_257,
  schedulerHealth: 10_259,
  kubelet: 10_250,
  kubeletHealth: 10_247,
  proxyHealth: 10_246,
  podNetworkHealth: 10_245,
  runtimeHealth: 10_244,
  dns: 10_053,
  dnsHealth: 10_054,
  ingressHttp: 10_080,
  ingressHttps: 10_443,
  ingressHealth: 10_081,
} as const;

/** What other machines have to reach, for the checks before a machine joins. */
export const openPorts = {
  "control-plane": ["apiserver", "storeClient", "storePeer", "natsRoute", "kubelet"],
  worker: ["kubelet"],
} as const satisfies Record<string, readonly (keyof typeof machinePorts)[]>;

/** Of loopback, other machines of a test have theirs. */
export function isLoopback(address: string): boolean {
  return address.startsWith("127.");
}

/** Where a machine serves what only it uses. */
export function ownAddress(address: string): string {
  return isLoopback(address) ? address : "127.0.0.1";
}

/** Where it serves everybody. */
export function openAddress(address: string): string {
  return isLoopback(address) ? address : "0.0.0.0";
}
