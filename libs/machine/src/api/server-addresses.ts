// API servers by `host:port`, as the endpoints of the Service `kubernetes` name them.
import type { Endpoints } from "@keelson/api";
import type { MachineSettings } from "../settings/machine-settings.ts";

export function serversIn({ subsets = [] }: Endpoints): readonly string[] {
  return subsets.flatMap(({ addresses = [], ports = [] }) =>
    addresses.flatMap(({ ip }) => ports.map(({ port }) => `${ip}:${port}`)),
  );
}

export function hostOf(server: string): string {
  return server.slice(0, server.lastIndexOf(":")).replace(/^\[|\]$/g, "");
}

/** Where the others are, for a machine with this address. */
export function otherHostsOf(servers: readonly string[], address: string): readonly string[] {
  return [...new Set(servers.map(hostOf))].filter((host) => host !== address);
}

/** `host:port` that leads to any API server, where the cluster has one. */
export function sharedEndpointOf({ cluster, apiPort }: MachineSettings): string | undefined {
  const endpoint = cluster.controlPlaneEndpoint ?? cluster.floatingIp;
  return endpoint === undefined || /:\d+$/.test(endpoint) ? endpoint : `${endpoint}:${apiPort}`;
}
