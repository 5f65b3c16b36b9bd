// The names and URLs of a local cluster's components.
import { ports } from "./layout.ts";
import { hasKubelets } from "./node-processes.ts";
import type { ClusterOptions } from "./options.ts";

/** The nodes that have their own kubelet, and therefore their own certificate. */
export function nodeNames(options: ClusterOptions): string[] {
  return Array.from({ length: hasKubelets(options) ? options.nodes : 0 }, (_, i) => `node-${i + 1}`);
}

export const localDnsDomain = "cluster.local";

export function storeClientUrl(options: ClusterOptions, member: number): string {
  return storeUrl(options, ports.storeClient(options, member));
}

export function storePeerUrl(options: ClusterOptions, member: number): string {
  return storeUrl(options, ports.storePeer(options, member));
}

export function storeClientUrls(options: ClusterOptions): string[] {
  return Array.from({ length: options.storeMembers }, (_, i) => storeClientUrl(options, i + 1));
}

function storeUrl({ insecureStore }: ClusterOptions, port: number): string {
  return `${insecureStore ? "http" : "https"}://127.0.0.1:${port}`;
}

export function apiserverUrls(options: ClusterOptions, host = "127.0.0.1"): string[] {
  return Array.from({ length: options.apiservers }, (_, i) => `https://${host}:${ports.apiserver(options, i + 1)}`);
}

export function natsUrls(options: ClusterOptions): string[] {
  return Array.from({ length: options.natsServers }, (_, i) => `nats://127.0.0.1:${ports.natsClient(options, i + 1)}`);
}
