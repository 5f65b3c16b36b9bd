// The IPAddress objects of cluster IPs. Each allocated address has one that names its Service, and an IPAddress that a
// user creates keeps its address from being allocated. Mutual exclusion between API servers rests on the reservation
// keys instead (reservations.ts), which cover node ports too.
import { canonicalAddress, childAt, formatTime, ipFamily, type KubeObject, stringAt, stringsAt } from "@keelson/api";
import { uuid } from "../ids.ts";
import type { SystemWriteParts } from "../storage/system-writes.ts";

export const ipAddressPrefix = "/registry/ipaddresses/";

const servicePrefix = "/registry/services/specs/";
const managedByLabel = "ipaddress.kubernetes.io/managed-by";
const allocator = "ipallocator.k8s.io";

/** A new IPAddress that names the Service. */
export function newIpAddress(
  { clock, entropy }: SystemWriteParts["world"],
  ip: string,
  service: KubeObject,
): KubeObject {
  const { namespace = "", name = "" } = service.metadata;
  return {
    apiVersion: "networking.k8s.io/v1",
    kind: "IPAddress",
    metadata: {
      name: ip,
      uid: uuid(entropy.bytes(16)),
      creationTimestamp: formatTime(clock.wallMs()),
      labels: { "ipaddress.kubernetes.io/ip-family": `IPv${ipFamily(ip)}`, [managedByLabel]: allocator },
    },
    spec: { parentRef: { resource: "services", namespace, name } },
  };
}

/** False for an IPAddress that a user created. */
export function isManaged(address: KubeObject): boolean {
  return address.metadata.labels?.[managedByLabel] === allocator;
}

export function usesAddress(service: KubeObject | undefined, address: KubeObject): boolean {
  return clusterIpsOf(service).includes(address.metadata.name ?? "");
}

/** In canonical form, as the names of IPAddress objects and the reservation keys have them. */
export function clusterIpsOf(service: KubeObject | undefined): string[] {
  return stringsAt(service, "spec", "clusterIPs")
    .filter((ip) => ip !== "None" && ip !== "")
    .map(canonicalAddress);
}

export function serviceKeyOf({ metadata: { namespace = "", name = "" } }: KubeObject): string {
  return `${servicePrefix}${namespace}/${name}`;
}

/** The key of the Service that an IPAddress names. For another kind of parent, it is a key that no Service has. */
export function parentKeyOf(address: KubeObject): string {
  const parent = childAt(address, "spec", "parentRef");
  const isService = stringAt(parent, "group") === "" && stringAt(parent, "resource") === "services";
  return isService ? `${servicePrefix}${stringAt(parent, "namespace")}/${stringAt(parent, "name")}` : servicePrefix;
}
