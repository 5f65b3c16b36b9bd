// The addresses and ports that machines need to reach the control plane and each other. No Service may take them with
// an external IP, a load balancer address or a node port: the API would become unreachable, and the Service could not
// be deleted.
import type { EndpointSlice } from "@keelson/api";
import { readAddress } from "./addresses.ts";
import type { Forward } from "./forward.ts";

export type ReservedInput = {
  /** Addresses of all nodes. */
  readonly nodeAddresses: readonly string[];
  /** Ports of the nodes' own processes. */
  readonly ports: readonly number[];
  /** The slices of the Service default/kubernetes, whose addresses and ports are reserved as well. */
  readonly apiServers: readonly EndpointSlice[];
};

export type Reserved = { readonly addresses: ReadonlySet<string>; readonly ports: ReadonlySet<number> };

export function reservedOf({ nodeAddresses, ports, apiServers }: ReservedInput): Reserved {
  const servers = apiServers.flatMap(({ endpoints }) => (endpoints ?? []).flatMap(({ addresses }) => addresses));
  const serverPorts = apiServers.flatMap((slice) => (slice.ports ?? []).flatMap(({ port }) => port ?? []));
  return {
    addresses: new Set([...nodeAddresses, ...servers].flatMap((address) => readAddress(address)?.text ?? [])),
    ports: new Set([...ports, ...serverPorts]),
  };
}

/** The forward without what is reserved; the same object when it claims nothing of that. */
export function withoutReserved(forward: Forward, { addresses, ports }: Reserved): Forward {
  const externalIps = forward.externalIps.filter((ip) => !(ports.has(forward.port) && addresses.has(ip)));
  const nodePort = forward.nodePort !== undefined && ports.has(forward.nodePort) ? undefined : forward.nodePort;
  const isSame = externalIps.length === forward.externalIps.length && nodePort === forward.nodePort;
  return isSame ? forward : { ...forward, externalIps, nodePort };
}
