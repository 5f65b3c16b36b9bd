// What gives a Gateway its address: a LoadBalancer Service without a selector, which the Gateway owns, and one
// EndpointSlice for each instance, with the ports on which that instance listens for this Gateway.
import { type EndpointSlice, ipFamily, jsonEqual, objectKey, type ObjectKey, type Service } from "@keelson/api";
import { crc32c, utf8 } from "@keelson/base";
import { gatewayAddressesMax } from "../limits.ts";
import { type Gateway, gatewayGroup } from "./api.ts";
import type { GatewayPort } from "./model.ts";
import type { Exposure } from "./statuses.ts";

const gatewayNameLabel = `${gatewayGroup}/gateway-name`;
/** On an EndpointSlice: the `host:port` of its instance's HTTP port for Ingresses. */
const instanceAnnotation = "keelson.dev/ingress-instance";
/** On a Service: the keys that were copied from `spec.infrastructure`, so that they can be removed again. */
const copiedAnnotations = {
  labels: "keelson.dev/gateway-labels",
  annotations: "keelson.dev/gateway-annotations",
} as const;

export type Instance = {
  /** As `instanceOfSlice` returns it. */
  readonly id: string;
  readonly address: string;
  readonly nodeName: string | undefined;
};

/** `NAME-gateway`, or a shortened name with a checksum where that is no valid name for a Service. */
function serviceName({ metadata: { name = "" } }: Gateway): string {
  if (/^[a-z][a-z\d-]{0,54}$/.test(name)) return `${name}-gateway`;
  return `gateway-${name.replaceAll(".", "-").slice(0, 46)}-${checksum(name)}`;
}

export function serviceKey(gateway: Gateway): ObjectKey {
  return objectKey(gateway.metadata.namespace, serviceName(gateway));
}

/** False for a Service that another controller has made for its Gateway under the same name. */
export function isOurService({ metadata }: Service): boolean {
  return metadata.annotations?.[copiedAnnotations.labels] !== undefined;
}

export function isOwnedBy({ metadata }: Service, gateway: Gateway): boolean {
  return metadata.ownerReferences?.some(({ uid }) => uid === gateway.metadata.uid) === true;
}

export function serviceOf(gateway: Gateway, ports: readonly GatewayPort[]): Service {
  const { namespace = "", name = "", uid = "" } = gateway.metadata;
  const { labels = {}, annotations = {} } = gateway.spec.infrastructure ?? {};
  const requested = requestedAddress(gateway);
  return {
    apiVersion: "v1",
    kind: "Service",
    metadata: {
      namespace,
      name: serviceName(gateway),
      labels: { ...labels, ...(name.length > 63 ? {} : { [gatewayNameLabel]: name }) },
      annotations: {
        ...annotations,
        [copiedAnnotations.labels]: Object.keys(labels).sort().join(),
        [copiedAnnotations.annotations]: Object.keys(annotations).sort().join(),
      },
      ownerReferences: [{ apiVersion: `${gatewayGroup}/v1`, kind: "Gateway", name, uid, controller: true }],
    },
    spec: {
      type: "LoadBalancer",
      // The family of the instances' endpoints, also where IPv6 is the primary one.
      ipFamilies: ["IPv4"],
      ...(requested === undefined ? {} : { loadBalancerIP: requested }),
      ports: ports.map(({ name: portName, port }) => ({ name: portName, protocol: "TCP", port, targetPort: port })),
    },
  };
}

/** A merge patch that leaves other fields and the allocated node ports alone. Undefined if nothing differs. */
export function servicePatch(present: Service, wanted: Service): object | undefined {
  const changes = (field: "labels" | "annotations"): Record<string, string | null> => {
    const copied = present.metadata.annotations?.[copiedAnnotations[field]]?.split(",") ?? [];
    const all = { ...Object.fromEntries(copied.map((key) => [key, null])), ...wanted.metadata[field] };
    return Object.fromEntries(
      Object.entries(all).filter(([key, value]) => (present.metadata[field]?.[key] ?? null) !== value),
    );
  };
  const [labels, annotations] = [changes("labels"), changes("annotations")];
  const specOf = ({ spec }: Service): object => ({
    type: spec?.type,
    loadBalancerIP: spec?.loadBalancerIP ?? null,
    ports: spec?.ports?.map((one) => ({ ...present.spec?.ports?.find(({ port }) => port === one.port), ...one })),
  });
  if (Object.keys({ ...labels, ...annotations }).length === 0 && jsonEqual(specOf(present), specOf(wanted)))
    return undefined;
  return { metadata: { resourceVersion: present.metadata.resourceVersion, labels, annotations }, spec: specOf(wanted) };
}

/** `targets`: the port on which the instance listens, by the name of the Service's port. */
export function sliceOf(service: Service, instance: Instance, targets: ReadonlyMap<string, number>): EndpointSlice {
  const { namespace = "", name = "", uid = "" } = service.metadata;
  const { address, nodeName } = instance;
  const place = nodeName === undefined ? {} : { nodeName, hints: { forNodes: [{ name: nodeName }] } };
  return {
    apiVersion: "discovery.k8s.io/v1",
    kind: "EndpointSlice",
    metadata: {
      namespace,
      name: `${name}-${checksum(instance.id)}`,
      labels: { "kubernetes.io/service-name": name, "endpointslice.kubernetes.io/managed-by": "gateway.keelson.dev" },
      annotations: { [instanceAnnotation]: instance.id },
      ownerReferences: [{ apiVersion: "v1", kind: "Service", name, uid }],
    },
    addressType: ipFamily(address) === 6 ? "IPv6" : "IPv4",
    endpoints: [{ addresses: [address], conditions: { ready: true, serving: true, terminating: false }, ...place }],
    ports: [...targets].map(([portName, port]) => ({ name: portName, protocol: "TCP", port })),
  };
}

export function isSameSlice(present: EndpointSlice, wanted: EndpointSlice): boolean {
  const used = ({ metadata, endpoints, ports }: EndpointSlice): unknown => [metadata.ownerReferences, endpoints, ports];
  return jsonEqual(used(present), used(wanted));
}

/** The instance that wrote a Gateway's slice; undefined for any other slice. */
export function instanceOfSlice({ metadata }: EndpointSlice): string | undefined {
  return metadata.annotations?.[instanceAnnotation];
}

/** The same for a slice of the Service `ingress`, which exists as long as its instance answers. */
export function instanceOfIngressSlice({ endpoints, ports }: EndpointSlice): string {
  return instanceId(endpoints?.[0]?.addresses[0] ?? "", ports?.[0]?.port ?? 0);
}

export function instanceId(address: string, httpPort: number): string {
  return `${address}:${httpPort}`;
}

type Published = { readonly service: Service | undefined; readonly slices: readonly EndpointSlice[] };

export function exposureOf(gateway: Gateway, ports: readonly GatewayPort[], { service, slices }: Published): Exposure {
  const name = `Service ${serviceName(gateway)}`;
  const without = (reason: string, message: string): Exposure => ({ addresses: [], problem: { reason, message } });
  if (service === undefined) return without("Pending", `${name} does not exist yet; see the Gateway's Events`);
  if (!isOwnedBy(service, gateway))
    return without("NoResources", `${name} exists, and does not belong to this Gateway`);
  const addresses = (service.status?.loadBalancer?.ingress ?? []).flatMap(({ ip, hostname }) =>
    ip ? { type: "IPAddress", value: ip } : hostname ? { type: "Hostname", value: hostname } : [],
  );
  const requested = requestedAddress(gateway);
  if (requested !== undefined && addresses.every(({ value }) => value !== requested))
    return without("AddressNotUsable", `${name} has not been given the address ${requested}; see its Events`);
  if (addresses.length === 0) return without("AddressNotAssigned", `${name} has no address yet; see its Events`);
  const isServed = slices.some((slice) => ports.every((port) => slice.ports?.some((one) => one.name === port.name)));
  const pending = { reason: "Pending", message: "no instance listens on the Gateway's ports yet" };
  return { addresses: addresses.slice(0, gatewayAddressesMax), problem: isServed ? undefined : pending };
}

function requestedAddress({ spec }: Gateway): string | undefined {
  return spec.addresses?.[0]?.value || undefined;
}

function checksum(text: string): string {
  return crc32c(utf8(text)).toString(16).padStart(8, "0");
}
