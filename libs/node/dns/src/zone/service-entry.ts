// What DNS needs of a Service and its EndpointSlices, and the records that follow from it (Kubernetes DNS
// specification 1.1.0, sections 2.3 to 2.5).
import type { EndpointSlice, Service } from "@keelson/api";
import { formatIp, formatIpUncompressed, parseIp } from "@keelson/base";
import type { AvoidedNodes } from "@keelson/reachability";
import { labelBytesMax, nameBytesMax } from "../limits.ts";
import { type DnsRecord, recordType } from "../message/record.ts";
import { absent, type LookupResult, nothing } from "./lookup-result.ts";

export type Port = { readonly name: string; readonly protocol: string; readonly number: number };

export type ServiceView =
  | { readonly kind: "cluster"; readonly addresses: readonly Uint8Array[]; readonly ports: readonly Port[] }
  /** With `publishesAll`, clients want every member, also those that are down. */
  | { readonly kind: "headless"; readonly publishesAll: boolean }
  /** Undefined: the name cannot be written in DNS. */
  | { readonly kind: "external"; readonly target: string | undefined };

export type EndpointView = {
  readonly address: Uint8Array;
  readonly hostname: string /** False if `hostname` is made of the address. */;
  readonly isNamed: boolean;
  readonly isReady: boolean;
  readonly nodeName: string | undefined;
};
export type SliceView = { readonly endpoints: readonly EndpointView[]; readonly ports: readonly Port[] };

export type ServiceEntry = {
  /** `service.namespace.svc.domain`. */
  readonly name: string;
  service: ServiceView | undefined;
  readonly slices: Map<string, SliceView>;
};

export const ttlSeconds = 5;

export function viewOfService({ spec = {} }: Service): ServiceView {
  if (spec.type === "ExternalName") return { kind: "external", target: dnsName(spec.externalName ?? "") };
  const addresses = spec.clusterIPs ?? (spec.clusterIP === undefined ? [] : [spec.clusterIP]);
  if (addresses[0] === "None") return { kind: "headless", publishesAll: spec.publishNotReadyAddresses === true };
  return {
    kind: "cluster",
    addresses: addresses.flatMap((text) => parseIp(text) ?? []),
    ports: (spec.ports ?? []).map(({ name = "", protocol = "TCP", port }) => ({
      name,
      protocol: protocol.toLowerCase(),
      number: port,
    })),
  };
}

function dnsName(text: string): string | undefined {
  const name = text.toLowerCase().replace(/\.$/, "");
  const isValid = name.length < nameBytesMax - 1 && name.split(".").every((l) => l !== "" && l.length <= labelBytesMax);
  return isValid && !name.includes("\\") ? name : undefined;
}

export function viewOfSlice(slice: EndpointSlice): SliceView {
  return {
    endpoints: slice.endpoints.flatMap(({ addresses, conditions, hostname, nodeName }) =>
      addresses.flatMap((text) => {
        const address = parseIp(text);
        if (address === undefined) return [];
        const isReady = conditions?.ready !== false;
        return {
          address,
          isReady,
          nodeName,
          isNamed: hostname !== undefined,
          hostname: hostname ?? formatIpUncompressed(address).replaceAll(/[.:]/g, "-"),
        };
      }),
    ),
    ports: (slice.ports ?? []).flatMap(({ name = "", protocol = "TCP", port }) =>
      port === undefined ? [] : { name, protocol: protocol.toLowerCase(), number: port },
    ),
  };
}

export function publishedEndpoints(entry: ServiceEntry, slice: SliceView): readonly EndpointView[] {
  const { service } = entry;
  if (service === undefined || service.kind === "external") return [];
  // With `publishNotReadyAddresses`, the EndpointSlice controller marks every endpoint as ready.
  return slice.endpoints.filter(({ isReady }) => isReady);
}

export type ServiceQuery = {
  /** The labels before the Service's name; empty for that name itself. */
  readonly above: readonly string[];
  readonly type: number;
  /** Their endpoints are left out of the records of a headless Service. The names of single endpoints still resolve. */
  readonly avoided: AvoidedNodes;
};

export function findInService(entry: ServiceEntry, { above, type, avoided }: ServiceQuery): LookupResult {
  const { service, name } = entry;
  if (service === undefined) return absent;
  if (service.kind === "external") return above.length > 0 ? absent : findExternal(name, service.target, type);
  const targets = targetsOf(entry, avoided);
  if (targets.length === 0) return service.kind === "headless" ? absent : nothing;
  const [first = "", second] = above;
  if (above.length === 0) {
    if (type === recordType.SRV) return serviceRecords(name, targets, () => true);
    return addressRecords(
      name,
      type,
      targets.map(({ address }) => address),
    );
  }
  if (first.startsWith("_")) {
    const [port, protocol] = second === undefined ? [undefined, first.slice(1)] : [first.slice(1), second.slice(1)];
    if (above.length > 2 || second?.startsWith("_") === false) return absent;
    const isWanted = ({ name: portName, protocol: portProtocol }: Port): boolean =>
      portName !== "" && portProtocol === protocol && (port === undefined || portName === port);
    const found = serviceRecords(name, targets, isWanted, above.join("."));
    if (found.kind === "absent") return absent;
    return port !== undefined && type === recordType.SRV ? found : nothing;
  }
  if (above.length > 1) return absent;
  // As in CoreDNS, the endpoints of a Service with a cluster IP have names too.
  const named = endpointTargetsOf(entry).filter(({ hostname }) => hostname === first);
  if (named.length === 0) return absent;
  if (type === recordType.SRV && named.some(({ ports }) => ports.length > 0))
    return serviceRecords(name, named, () => true, first);
  return addressRecords(
    `${first}.${name}`,
    type,
    named.map(({ address }) => address),
  );
}

function findExternal(name: string, target: string | undefined, type: number): LookupResult {
  if (target === undefined) return nothing;
  const record: DnsRecord = { name, ttlSeconds, data: { kind: "name", type: "CNAME", target } };
  return type === recordType.CNAME ? { kind: "found", answers: [record] } : { kind: "alias", record, target };
}

/** One address of the Service, with its ports; `hostname` is undefined for the cluster IP. */
type Target = {
  readonly address: Uint8Array;
  readonly hostname: string | undefined;
  readonly nodeName?: string | undefined;
  readonly ports: readonly Port[];
};

function targetsOf(entry: ServiceEntry, avoided: AvoidedNodes): readonly Target[] {
  const { service } = entry;
  if (service?.kind === "cluster")
    return service.addresses.map((address) => ({ address, hostname: undefined, ports: service.ports }));
  const targets = endpointTargetsOf(entry);
  return service?.kind === "headless" && service.publishesAll ? targets : reachableTargets(targets, avoided);
}

/** Each address family is filtered by itself, so that neither is left without an address. */
function reachableTargets(targets: readonly Target[], avoided: AvoidedNodes): readonly Target[] {
  if (avoided.isEmpty) return targets;
  const places = targets.map((target) => ({ target, address: formatIp(target.address), nodeName: target.nodeName }));
  const families = Map.groupBy(places, ({ target }) => target.address.length).values();
  return [...families].flatMap((family) => avoided.without(family).map(({ target }) => target));
}

function endpointTargetsOf(entry: ServiceEntry): readonly Target[] {
  // While a pod moves from one slice to another it is in both.
  const targets = new Map<string, Target>();
  for (const slice of entry.slices.values()) {
    for (const { address, hostname, nodeName } of publishedEndpoints(entry, slice)) {
      const id = `${formatIpUncompressed(address)}/${hostname}`;
      const ports = [...(targets.get(id)?.ports ?? []), ...slice.ports];
      targets.set(id, { address, hostname: hostname.toLowerCase(), nodeName, ports });
    }
  }
  return [...targets.values()];
}

function addressRecords(name: string, type: number, addresses: readonly Uint8Array[]): LookupResult {
  const length = type === recordType.A ? 4 : type === recordType.AAAA ? 16 : undefined;
  if (length === undefined && type !== recordType.ANY) return nothing;
  const wanted = new Map(
    addresses
      .filter((address) => length === undefined || address.length === length)
      .map((address) => [formatIpUncompressed(address), address]),
  );
  const answers = [...wanted.values()].map((address): DnsRecord => ({
    name,
    ttlSeconds,
    data: { kind: "address", address },
  }));
  return { kind: "found", answers };
}

function serviceRecords(
  serviceName: string,
  targets: readonly Target[],
  isWanted: (port: Port) => boolean,
  above?: string,
): LookupResult {
  const name = above === undefined ? serviceName : `${above}.${serviceName}`;
  const wanted = new Map<string, { readonly target: string; readonly port: number }>();
  const additionals = new Map<string, DnsRecord>();
  for (const { address, hostname, ports } of targets) {
    const target = hostname === undefined ? serviceName : `${hostname}.${serviceName}`;
    for (const port of ports.filter(isWanted)) {
      wanted.set(`${target}:${port.number}`, { target, port: port.number });
      const record: DnsRecord = { name: target, ttlSeconds, data: { kind: "address", address } };
      additionals.set(`${target}/${formatIpUncompressed(address)}`, record);
    }
  }
  if (wanted.size === 0) return above === undefined ? nothing : absent;
  const weight = Math.max(1, Math.floor(100 / wanted.size));
  const answers = [...wanted.values()].map(({ target, port }): DnsRecord => ({
    name,
    ttlSeconds,
    data: { kind: "service", priority: 0, weight, port, target },
  }));
  return { kind: "found", answers, additionals: [...additionals.values()] };
}
