// The ports of a local cluster: pure arithmetic over the options.
import { hasKubelets, nodeProcesses } from "./node-processes.ts";
import type { ClusterOptions } from "./options.ts";

/** Replicas of each add-on, so that one can fail. */
export const addOnReplicas = 2;

/** Offsets from the port base. Each block is sized for the largest count that its option allows. */
export const ports = {
  /** The load balancer of the API servers: what kubeconfigs point at. */
  loadBalancer: (options: ClusterOptions): number => options.portBase,
  storeClient: (options: ClusterOptions, member: number): number => options.portBase + 3 * member - 2,
  storePeer: (options: ClusterOptions, member: number): number => options.portBase + 3 * member - 1,
  storeMetrics: (options: ClusterOptions, member: number): number => options.portBase + 3 * member,
  apiserver: (options: ClusterOptions, index: number): number => options.portBase + 24 + index,
  apiserverHealth: (options: ClusterOptions, index: number): number => options.portBase + 30 + index,
  natsClient: (options: ClusterOptions, index: number): number => options.portBase + 40 + index,
  logStore: (options: ClusterOptions): number => options.portBase + 47,
  logStoreMonitor: (options: ClusterOptions): number => options.portBase + 48,
  dashboard: (options: ClusterOptions): number => options.portBase + 49,
  natsRoute: (options: ClusterOptions, index: number): number => options.portBase + 50 + index,
  natsMonitor: (options: ClusterOptions, index: number): number => options.portBase + 55 + index,
  schedulerHealth: (options: ClusterOptions, index: number): number => options.portBase + 60 + index,
  controllerManagerHealth: (options: ClusterOptions, index: number): number => options.portBase + 70 + index,
  cloudControllerManagerHealth: (options: ClusterOptions): number => options.portBase + 79,
  dns: (options: ClusterOptions, index: number): number => options.portBase + 80 + index,
  dnsHealth: (options: ClusterOptions, index: number): number => options.portBase + 82 + index,
  ingressHttp: (options: ClusterOptions, index: number): number => options.portBase + 84 + index,
  ingressHttps: (options: ClusterOptions, index: number): number => options.portBase + 86 + index,
  ingressHealth: (options: ClusterOptions, index: number): number => options.portBase + 88 + index,
  relayNats: (options: ClusterOptions): number => options.portBase + 91,
  relayHealth: (options: ClusterOptions): number => options.portBase + 92,
  metricsDatabase: (options: ClusterOptions): number => options.portBase + 99,
  runtimeHealth: (options: ClusterOptions): number => options.portBase + 80,
  nodeHealth: (options: ClusterOptions, index: number): number => options.portBase + 100 + index,
  nodeServing: (options: ClusterOptions, index: number): number => options.portBase + 150 + index,
};

/** Provided that nats-server is installed. */
export function hasLogStore(options: ClusterOptions): boolean {
  return (
    options.natsServers > 0 && options.nodes > 0 && hasKubelets(options) && options.disabled?.includes("logs") !== true
  );
}

/** Every port the cluster will listen on, with the name of its process. */
export function portsInUse(options: ClusterOptions): readonly { readonly port: number; readonly user: string }[] {
  const used: { port: number; user: string }[] = [];
  const each = (count: number, name: string, ...of: ((options: ClusterOptions, index: number) => number)[]): void => {
    for (let i = 1; i <= count; i++) for (const port of of) used.push({ port: port(options, i), user: `${name}-${i}` });
  };
  each(options.storeMembers, "store", ports.storeClient, ports.storePeer, ports.storeMetrics);
  if (options.storeOnly) return used;
  used.push({ port: ports.loadBalancer(options), user: "load balancer" });
  each(options.apiservers, "apiserver", ports.apiserver, ports.apiserverHealth);
  each(options.natsServers, "nats", ports.natsClient, ports.natsRoute, ports.natsMonitor);
  used.push({ port: ports.metricsDatabase(options), user: "metrics-database" });
  each(hasLogStore(options) ? 1 : 0, "log-store", ports.logStore, ports.logStoreMonitor);
  each(options.schedulers, "scheduler", ports.schedulerHealth);
  each(options.controllerManagers, "controller-manager", ports.controllerManagerHealth);
  if (options.cloudProvider === "local") each(1, "cloud-controller-manager", ports.cloudControllerManagerHealth);
  // Real nodes have addresses of their own.
  if (options.runtime === "hollow") each(nodeProcesses(options), "node", ports.nodeHealth);
  else {
    each(addOnReplicas, "dns", ports.dns, ports.dnsHealth);
    each(addOnReplicas, "ingress", ports.ingressHttp, ports.ingressHttps, ports.ingressHealth);
  }
  return used;
}
