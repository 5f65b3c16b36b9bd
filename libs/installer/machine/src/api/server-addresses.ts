// API server addresses (`host:port`), as listed in the endpoints of the Service `kubernetes`.
import { type Endpoints, ipv4ServersAnnotation } from "@keelson/api";
import type { MachineSettings } from "../settings/machine-settings.ts";

/** Machines know each other by their IPv4 addresses, also where IPv6 is the primary family. */
export function serversIn({ metadata, subsets = [] }: Endpoints): readonly string[] {
  const annotated = metadata?.annotations?.[ipv4ServersAnnotation];
  if (annotated !== undefined) return annotated.split(",");
  return subsets.flatMap(({ addresses = [], ports = [] }) =>
    addresses.flatMap(({ ip }) => ports.map(({ port }) => `${ip}:${port}`)),
  );
}

export function hostOf(server: string): string {
  return server.slice(0, server.lastIndexOf(":")).replace(/^\[|\]$/g, "");
}

/** The hosts of `servers` other than `address`. */
export function otherHostsOf(servers: readonly string[], address: string): readonly string[] {
  return [...new Set(servers.map(hostOf))].filter((host) => host !== address);
}

/** The `host:port` shared by all API servers, if the cluster has one. */
export function sharedEndpointOf({ cluster, apiPort }: MachineSettings): string | undefined {
  const endpoint = cluster.controlPlaneEndpoint ?? cluster.floatingIp;
  return endpoint === undefined || /:\d+$/.test(endpoint) ? endpoint : `${endpoint}:${apiPort}`;
}

/** The `host:port` of this control plane's API server. A standby has none, and names one that it found when it joined. */
export function ownEndpointOf({ isStandby, apiServers, address, apiPort }: MachineSettings): string {
  return (isStandby === true ? apiServers[0] : undefined) ?? `${address}:${apiPort}`;
}
