// The frontends of the userspace mode: the addresses that it listens on, and the endpoints of each.
import { coversAddress, type Endpoint, type Family, type Forward } from "@keelson/netrules";

export type Frontend = {
  readonly protocol: "TCP" | "UDP";
  /** `host:port`. */
  readonly address: string;
  /** At least one. */
  readonly endpoints: readonly Endpoint[];
  /** The timeout of ClientIP session affinity; undefined without affinity. */
  readonly affinitySeconds: number | undefined;
  readonly lets: (client: string) => boolean;
};

/** By protocol and address. A Service without endpoints gets no listener, so the kernel rejects its clients at once. */
export function frontendsOf(
  forwards: Iterable<Forward>,
  nodeAddresses: Readonly<Record<Family, readonly string[]>>,
): ReadonlyMap<string, Frontend> {
  const frontends = new Map<string, Frontend>();
  for (const forward of forwards) {
    const { affinitySeconds, everywhere, family, here, nodePort, port, protocol, sourceRanges } = forward;
    if (protocol === "SCTP") continue;
    const open = (host: string, at: number, endpoints: readonly Endpoint[]): void => {
      if (endpoints.length === 0) return;
      const ranges = sourceRanges.get(host);
      const address = addressText(host, at);
      const lets = (client: string): boolean => ranges === undefined || coversAddress(ranges, client, family);
      frontends.set(`${protocol} ${address}`, { protocol, address, endpoints, affinitySeconds, lets });
    };
    const outside = forward.isExternalLocal ? here : everywhere;
    open(forward.clusterIp, port, forward.isInternalLocal ? here : everywhere);
    for (const ip of forward.externalIps) open(ip, port, outside);
    if (nodePort !== undefined) for (const ip of nodeAddresses[family]) open(ip, nodePort, outside);
  }
  return frontends;
}

export function addressText(host: string, port: number): string {
  return `${host.includes(":") ? `[${host}]` : host}:${port}`;
}
