// The IPAddress objects of cluster IPs. Each allocated address has one that names its Service, and an IPAddress that a
// user creates keeps its address from being allocated. Mutual exclusion between API servers rests on the reservation
// keys instead (service-allocator.ts), because earlier releases know only those.
import {
  canonicalAddress,
  childAt,
  formatTime,
  internalError,
  ipFamily,
  type KubeObject,
  stringAt,
  stringsAt,
} from "@keelson/api";
import { withField } from "@keelson/rest";
import { uuid } from "../ids.ts";
import type { Modification } from "../storage/object-store.ts";
import type { SystemWriteParts } from "../storage/system-writes.ts";

export const ipAddressPrefix = "/registry/ipaddresses/";

const managedByLabel = "ipaddress.kubernetes.io/managed-by";
const allocator = "ipallocator.k8s.io";
const changedMeanwhile = (): ReturnType<typeof internalError> =>
  internalError("the IPAddress was deleted or keeps being modified");
const writeOptions = {
  cause: { actor: "system:apiserver", agent: "keelson-apiserver/ip-allocator" },
  dryRun: false,
  missing: changedMeanwhile,
  exhausted: changedMeanwhile,
};

export class IpAddresses {
  readonly #parts: SystemWriteParts;

  constructor(parts: SystemWriteParts) {
    this.#parts = parts;
  }

  /** According to the cache. */
  exists(ip: string): boolean {
    return this.#parts.objects.inCache(ipAddressPrefix + ip) !== undefined;
  }

  /** False if the address already has an object. */
  async create(ip: string, service: KubeObject): Promise<boolean> {
    const { clock, entropy } = this.#parts.world;
    const object = {
      apiVersion: "networking.k8s.io/v1",
      kind: "IPAddress",
      metadata: {
        name: ip,
        uid: uuid(entropy.bytes(16)),
        creationTimestamp: formatTime(clock.wallMs()),
        labels: { "ipaddress.kubernetes.io/ip-family": `IPv${ipFamily(ip)}`, [managedByLabel]: allocator },
      },
      spec: specFor(service),
    };
    return (await this.#parts.objects.create(ipAddressPrefix + ip, object, writeOptions)) !== undefined;
  }

  /**
   * Points an existing object at the Service, for a caller that holds the address's reservation. False if a user created
   * the object, or if the Service that it names uses the address.
   */
  async takeOver(ip: string, service: KubeObject): Promise<boolean> {
    let isForeign = false;
    const result = await this.#parts.objects.modify(ipAddressPrefix + ip, writeOptions, ({ object }): Modification => {
      isForeign = !isFor(object, service) && !this.isOrphan(object);
      if (isForeign || isFor(object, service)) return { kind: "keep" };
      return { kind: "write", object: withField(object, "spec", specFor(service)) };
    });
    return result.ok ? !isForeign : this.create(ip, service);
  }

  /** Deletes the object if it still names the Service. */
  async delete(ip: string, service: KubeObject): Promise<void> {
    await this.#parts.objects.modify(ipAddressPrefix + ip, writeOptions, ({ object }) =>
      isFor(object, service) ? { kind: "remove" } : { kind: "keep" },
    );
  }

  /** True for an allocator's object whose Service does not use the address, according to the cache. */
  isOrphan(address: KubeObject): boolean {
    return address.metadata.labels?.[managedByLabel] === allocator && this.userOf(address) === undefined;
  }

  /** The Service that the object names, if it uses the address according to the cache. */
  userOf(address: KubeObject): KubeObject | undefined {
    const service = this.#parts.objects.cached(`/registry/services/specs/${parentOf(address)}`)?.object;
    return clusterIpsOf(service).includes(address.metadata.name ?? "") ? service : undefined;
  }
}

/** In canonical form, as the names of IPAddress objects and the reservation keys have them. */
export function clusterIpsOf(service: KubeObject | undefined): string[] {
  return stringsAt(service, "spec", "clusterIPs")
    .filter((ip) => ip !== "None" && ip !== "")
    .map(canonicalAddress);
}

function specFor({ metadata: { namespace = "", name = "" } }: KubeObject) {
  return { parentRef: { resource: "services", namespace, name } };
}

/** `namespace/name` of the Service that an IPAddress names; empty for another kind of parent. */
function parentOf(address: KubeObject): string {
  const parent = childAt(address, "spec", "parentRef");
  const isService = stringAt(parent, "group") === "" && stringAt(parent, "resource") === "services";
  return isService ? `${stringAt(parent, "namespace")}/${stringAt(parent, "name")}` : "";
}

function isFor(address: KubeObject, { metadata }: KubeObject): boolean {
  return (
    address.metadata.labels?.[managedByLabel] === allocator &&
    parentOf(address) === `${metadata.namespace}/${metadata.name}`
  );
}
