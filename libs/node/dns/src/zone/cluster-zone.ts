// The cluster's zone, maintained from Services and EndpointSlices. `version` changes whenever a response may change.
// Outside the cluster domain it answers only reverse lookups of addresses that it knows.
import { type EndpointSlice, type ObjectKey, objectKey, type Service, splitKey } from "@keelson/api";
import { parseIp, utf8 } from "@keelson/base";
import { AvoidedNodes } from "@keelson/reachability";
import { addressOfReverseName } from "../addresses.ts";
import { type DnsRecord, recordType } from "../message/record.ts";
import { labelsOf } from "../message/byte-reader.ts";
import { absent, type LookupResult, nothing } from "./lookup-result.ts";
import { ReverseNames } from "./reverse-names.ts";
import {
  findInService,
  publishedEndpoints,
  type ServiceEntry,
  ttlSeconds,
  viewOfService,
  viewOfSlice,
} from "./service-entry.ts";

const schemaVersion = "1.1.0";
const serviceLabel = "kubernetes.io/service-name";

export type ClusterZoneOptions = {
  /** `cluster.local`. */
  readonly domain: string;
  /** Where this zone is served: the addresses of the cluster's DNS Service. */
  readonly serverAddresses: readonly string[];
};

export class ClusterZone {
  readonly #domain: readonly string[];
  readonly #domainName: string;
  readonly #serverAddresses: readonly Uint8Array[];
  readonly #services = new Map<ObjectKey, ServiceEntry>();
  /** Services per namespace: a namespace exists in DNS while it has a Service. */
  readonly #namespaces = new Map<string, number>();
  /** The Service that each slice belongs to. */
  readonly #slices = new Map<ObjectKey, ObjectKey>();
  readonly #reverse = new ReverseNames();
  #avoided = AvoidedNodes.none;
  #version = 1;

  constructor({ domain, serverAddresses }: ClusterZoneOptions) {
    this.#domain = labelsOf(domain);
    this.#domainName = this.#domain.join(".");
    this.#serverAddresses = serverAddresses.flatMap((text) => parseIp(text) ?? []);
  }

  get version(): number {
    return this.#version;
  }

  /** Leaves the endpoints on these nodes out of the records of headless Services, unless a client may reach them. */
  avoid(nodes: AvoidedNodes): void {
    this.#avoided = nodes.confirmed();
    this.#version++;
  }

  /** `service` is undefined if it was deleted. */
  setService(key: ObjectKey, service: Service | undefined): void {
    const entry = this.#entry(key);
    const { namespace } = splitKey(key);
    const change = (service === undefined ? 0 : 1) - (entry.service === undefined ? 0 : 1);
    const count = (this.#namespaces.get(namespace) ?? 0) + change;
    if (count > 0) this.#namespaces.set(namespace, count);
    else this.#namespaces.delete(namespace);
    entry.service = service === undefined ? undefined : viewOfService(service);
    this.#reverse.set(
      key,
      entry.service?.kind === "cluster"
        ? entry.service.addresses.map((address) => ({ address, name: entry.name }))
        : [],
    );
    for (const slice of entry.slices.keys()) this.#nameEndpoints(entry, slice);
    this.#forget(key, entry);
    this.#version++;
  }

  setSlice(key: ObjectKey, slice: EndpointSlice | undefined): void {
    const before = this.#slices.get(key);
    const serviceName = slice?.metadata.labels?.[serviceLabel];
    const after = serviceName === undefined ? undefined : objectKey(splitKey(key).namespace, serviceName);
    if (before !== undefined && before !== after) this.#change(before, key, undefined);
    if (slice !== undefined && after !== undefined) this.#change(after, key, slice);
    if (after === undefined) this.#slices.delete(key);
    else this.#slices.set(key, after);
  }

  #change(service: ObjectKey, key: ObjectKey, slice: EndpointSlice | undefined): void {
    const entry = this.#entry(service);
    if (slice === undefined) entry.slices.delete(key);
    else entry.slices.set(key, viewOfSlice(slice));
    this.#nameEndpoints(entry, key);
    this.#forget(service, entry);
    if (entry.service !== undefined) this.#version++;
  }

  #nameEndpoints(entry: ServiceEntry, key: ObjectKey): void {
    const slice = entry.slices.get(key);
    const published = slice === undefined ? [] : publishedEndpoints(entry, slice);
    // Otherwise each further Service in front of a StatefulSet's pod would add a reverse name beside its own.
    const endpoints = published.filter(({ isNamed }) => isNamed || entry.service?.kind === "headless");
    const names = endpoints.map(({ address, hostname }) => ({ address, name: `${hostname}.${entry.name}` }));
    this.#reverse.set(`endpoints ${key}`, names);
  }

  #entry(key: ObjectKey): ServiceEntry {
    let entry = this.#services.get(key);
    if (entry === undefined) {
      const { namespace, name } = splitKey(key);
      entry = { name: `${name}.${namespace}.svc.${this.#domainName}`, service: undefined, slices: new Map() };
      this.#services.set(key, entry);
    }
    return entry;
  }

  #forget(key: ObjectKey, entry: ServiceEntry): void {
    if (entry.service === undefined && entry.slices.size === 0) this.#services.delete(key);
  }

  find(name: string, type: number): LookupResult {
    const labels = labelsOf(name);
    const above = labels.length - this.#domain.length;
    if (above < 0 || this.#domain.some((label, index) => label !== labels[above + index]))
      return this.#findAddress(name, labels, type);
    const inside = labels.slice(0, above);
    const top = inside.pop();
    switch (top) {
      case undefined:
        return this.#findApex(type);
      case "svc":
        return this.#findService(inside, type);
      case "pod":
        return findPod(inside, name, type);
      case "dns":
        return this.#findServer(inside, type);
      case "dns-version": {
        if (inside.length > 0) return absent;
        const record: DnsRecord = { name, ttlSeconds, data: { kind: "text", texts: [utf8(schemaVersion)] } };
        return type === recordType.TXT ? { kind: "found", answers: [record] } : nothing;
      }
      default:
        return absent;
    }
  }

  /** The SOA record for negative responses, with the negative-caching TTL. */
  authority(): DnsRecord {
    return {
      name: this.#domainName,
      ttlSeconds,
      data: {
        kind: "authority",
        server: `ns.dns.${this.#domainName}`,
        mailbox: `hostmaster.${this.#domainName}`,
        serial: this.#version,
        refreshSeconds: 7_200,
        retrySeconds: 1_800,
        expireSeconds: 86_400,
        absentSeconds: ttlSeconds,
      },
    };
  }

  #findApex(type: number): LookupResult {
    if (type === recordType.SOA) return { kind: "found", answers: [this.authority()] };
    if (type !== recordType.NS) return nothing;
    const server = `ns.dns.${this.#domainName}`;
    const data = { kind: "name", type: "NS", target: server } as const;
    const additionals = this.#serverAddresses.map((address): DnsRecord => ({
      name: server,
      ttlSeconds,
      data: { kind: "address", address },
    }));
    return { kind: "found", answers: [{ name: this.#domainName, ttlSeconds, data }], additionals };
  }

  #findServer(inside: readonly string[], type: number): LookupResult {
    if (inside.length === 0) return nothing;
    if (inside.length > 1 || inside[0] !== "ns") return absent;
    const answers = this.#serverAddresses
      .filter((address) => type === (address.length === 4 ? recordType.A : recordType.AAAA))
      .map((address): DnsRecord => {
        return { name: `ns.dns.${this.#domainName}`, ttlSeconds, data: { kind: "address", address } };
      });
    return { kind: "found", answers };
  }

  #findService(inside: readonly string[], type: number): LookupResult {
    const [namespace, service] = [inside.at(-1), inside.at(-2)];
    if (namespace === undefined) return nothing;
    if (service === undefined) return this.#namespaces.has(namespace) ? nothing : absent;
    const entry = this.#services.get(objectKey(namespace, service));
    if (entry === undefined) return absent;
    return findInService(entry, { above: inside.slice(0, -2), type, avoided: this.#avoided });
  }

  #findAddress(name: string, labels: readonly string[], type: number): LookupResult {
    const address = type === recordType.PTR ? addressOfReverseName(labels) : undefined;
    const names = address === undefined ? [] : this.#reverse.get(address);
    if (names.length === 0) return { kind: "elsewhere" };
    const answers = names.map((target): DnsRecord => ({
      name,
      ttlSeconds,
      data: { kind: "name", type: "PTR", target },
    }));
    return { kind: "found", answers };
  }
}

/** `10-0-0-1.namespace.pod`: the address is in the name, whether a pod has it or not (specification 2.6). */
function findPod(inside: readonly string[], name: string, type: number): LookupResult {
  if (inside.length < 2) return nothing;
  const [text = ""] = inside;
  const address = parseIp(text.replaceAll("-", ".")) ?? parseIp(text.replaceAll("-", ":"));
  if (inside.length > 2 || address === undefined) return absent;
  const isAsked = type === recordType.ANY || type === (address.length === 4 ? recordType.A : recordType.AAAA);
  return isAsked ? { kind: "found", answers: [{ name, ttlSeconds, data: { kind: "address", address } }] } : nothing;
}
