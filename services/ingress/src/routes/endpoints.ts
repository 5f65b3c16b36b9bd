// Round-robin load balancing over the endpoints of a Service port.
import {
  type EndpointSlice,
  joinHostPort,
  objectKey,
  type ObjectKey,
  type Service,
  type ServicePort,
  specialRangeOf,
} from "@keelson/api";
import type { Avoidance } from "@keelson/avoided-nodes";
import type { Clock } from "@keelson/ports";
import type { Informer } from "@keelson/control";
import { AvoidedNodes } from "@keelson/reachability";
import { avoidMs } from "../limits.ts";
import type { Backend } from "./route-table.ts";

/** Index of the EndpointSlices by the key of their Service. */
export const byService = "service";

export function serviceOfSlice({ metadata }: EndpointSlice): readonly ObjectKey[] {
  const name = metadata.labels?.["kubernetes.io/service-name"];
  return name === undefined ? [] : [`${metadata.namespace ?? ""}/${name}`];
}

/** False for loopback, link-local and unspecified addresses, which an ExternalName must not expose. */
export function isExternalAddress(address: string): boolean {
  return specialRangeOf(address) === undefined;
}

type Group = { readonly addresses: readonly string[]; turn: number };

export type EndpointsWorld = {
  readonly services: Informer<Service>;
  readonly slices: Informer<EndpointSlice>;
  readonly clock: Clock;
  /** Endpoints on these nodes get no requests while there are others. */
  readonly avoidance?: Avoidance | undefined;
};

export class Endpoints {
  readonly #services: Informer<Service>;
  readonly #slices: Informer<EndpointSlice>;
  readonly #clock: Clock;
  readonly #avoidance: Avoidance | undefined;
  readonly #groups = new Map<ObjectKey, Map<number | string, Group>>();
  /** Until when an address is avoided. */
  readonly #avoided = new Map<string, number>();

  constructor({ services, slices, clock, avoidance }: EndpointsWorld) {
    this.#services = services;
    this.#slices = slices;
    this.#clock = clock;
    this.#avoidance = avoidance;
    avoidance?.onChange(() => this.#groups.clear());
    services.onChange(({ key }) => this.#groups.delete(key));
    slices.onChange(({ object, previous }) => {
      for (const slice of [object, previous])
        for (const key of slice === undefined ? [] : serviceOfSlice(slice)) this.#groups.delete(key);
    });
  }

  /** `host:port` of each endpoint, in the order to try; empty if the Service, the port or endpoints are missing. */
  inTurn(backend: Backend): readonly string[] {
    const { type, externalName = "", ports } = this.#services.get(backend.service)?.spec ?? {};
    if (type !== "ExternalName") return this.#podsInTurn(backend);
    const listed = ports?.find((one) => one.port === backend.port || one.name === backend.port);
    const port = typeof backend.port === "number" ? backend.port : listed?.port;
    if (port === undefined || !isExternalAddress(externalName)) return [];
    // This process does not use the cluster's DNS.
    const [, name, namespace] = /^([^.]+)\.([^.]+)\.svc(\.|$)/.exec(externalName) ?? [];
    if (name === undefined)
      return [`${externalName}:${typeof listed?.targetPort === "number" ? listed.targetPort : port}`];
    return this.#podsInTurn({ service: objectKey(namespace, name), port });
  }

  #podsInTurn({ service, port }: Backend): readonly string[] {
    const { addresses, turn } = this.#group(service, port);
    if (addresses.length < 2) return addresses;
    const inTurn = [...addresses.slice(turn), ...addresses.slice(0, turn)];
    if (this.#avoided.size === 0) return inTurn;
    const now = this.#clock.monoMs();
    const isAvoided = (address: string): boolean => (this.#avoided.get(address) ?? 0) > now;
    return [...inTurn.filter((one) => !isAvoided(one)), ...inTurn.filter(isAvoided)];
  }

  avoid(address: string): void {
    const now = this.#clock.monoMs();
    for (const [known, untilMs] of this.#avoided) if (untilMs <= now) this.#avoided.delete(known);
    this.#avoided.set(address, now + avoidMs);
  }

  #group(service: ObjectKey, port: number | string): Group {
    let groups = this.#groups.get(service);
    if (groups === undefined) this.#groups.set(service, (groups = new Map()));
    let group = groups.get(port);
    if (group === undefined) groups.set(port, (group = { addresses: this.#addresses(service, port), turn: 0 }));
    else group.turn = (group.turn + 1) % Math.max(1, group.addresses.length);
    return group;
  }

  #addresses(service: ObjectKey, port: number | string): readonly string[] {
    const wanted = this.#services.get(service)?.spec?.ports?.find((one) => one.port === port || one.name === port);
    if (wanted === undefined) return [];
    const slices = this.#slices.by(byService, service);
    const ready = endpointsOf(slices, wanted, ({ conditions }) => conditions?.ready !== false);
    // Without ready endpoints, fall back to terminating ones that are still serving.
    const usable =
      ready.length > 0 ? ready : endpointsOf(slices, wanted, ({ conditions }) => conditions?.serving === true);
    const reachable = (this.#avoidance?.nodes ?? AvoidedNodes.none).without(usable);
    return [...new Set(reachable.map((endpoint) => joinHostPort(endpoint.address, endpoint.port)))];
  }
}

type Endpoint = { readonly address: string; readonly port: number; readonly nodeName: string | undefined };

function endpointsOf(
  slices: readonly EndpointSlice[],
  { name = "" }: ServicePort,
  isWanted: (endpoint: EndpointSlice["endpoints"][number]) => boolean,
): readonly Endpoint[] {
  // A dual-stack Service lists each pod once per family.
  const hasIpv4 = slices.some(({ addressType, endpoints }) => addressType === "IPv4" && endpoints?.some(isWanted));
  return slices.flatMap(({ addressType, endpoints, ports = [] }) => {
    const port = ports.find((one) => (one.name ?? "") === name)?.port;
    if (port === undefined || addressType !== (hasIpv4 ? "IPv4" : "IPv6")) return [];
    return endpoints
      .filter(isWanted)
      .flatMap(({ addresses, nodeName }) => addresses.slice(0, 1).map((address) => ({ address, port, nodeName })));
  });
}
