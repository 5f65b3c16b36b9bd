// The load balancer addresses that need a holder, each with the nodes that may hold it.
import {
  addressSourceOf,
  type EndpointSlice,
  ipFamily,
  jsonEqual,
  keyOf,
  loadBalancerIpsOf,
  localTrafficNodes,
  type Node,
  objectKey,
  type Service,
  specialRangeOf,
  takesLoadBalancerTraffic,
} from "@keelson/api";
import type { Informer } from "@keelson/control";
import { rank } from "./election.ts";
import { isInSubnet, type Subnet } from "./links.ts";

export type PoolInformers = {
  readonly services: Informer<Service>;
  /** With the index `service`. */
  readonly slices: Informer<EndpointSlice>;
  readonly nodes: Informer<Node>;
};

export type PoolAddress = {
  readonly address: string;
  readonly service: Service;
  /** Undefined if this node is not attached to the address's subnet. */
  readonly link: string | undefined;
  /** Best first. */
  readonly candidates: readonly string[];
};

export class PoolView {
  readonly #informers: PoolInformers;
  readonly #announced = new Map<string, Service>();
  #cache: { readonly subnets: readonly Subnet[]; readonly addresses: readonly PoolAddress[] } | undefined;

  constructor(informers: PoolInformers, onChange: () => void) {
    this.#informers = informers;
    const invalidate = (): void => {
      this.#cache = undefined;
      onChange();
    };
    informers.services.onChange(({ key, object }) => {
      if (object !== undefined && isAnnounced(object)) this.#announced.set(key, object);
      else if (!this.#announced.delete(key)) return;
      invalidate();
    });
    informers.slices.onChange(({ object, previous }) => {
      const { namespace, labels } = (object ?? previous).metadata;
      const service = this.#announced.get(objectKey(namespace, labels?.["kubernetes.io/service-name"] ?? ""));
      if (service?.spec?.externalTrafficPolicy === "Local") invalidate();
    });
    informers.nodes.onChange(({ object, previous }) => {
      if (!jsonEqual(eligibleAddresses(object), eligibleAddresses(previous))) invalidate();
    });
  }

  get isEmpty(): boolean {
    return this.#announced.size === 0;
  }

  /** Where the node's proxy is probed. */
  hostOf(node: string): string | undefined {
    return eligibleAddresses(this.#informers.nodes.get(node))[0];
  }

  addresses(subnets: readonly Subnet[]): readonly PoolAddress[] {
    if (this.#cache === undefined || !jsonEqual(this.#cache.subnets, subnets))
      this.#cache = { subnets, addresses: this.#compute(subnets) };
    return this.#cache.addresses;
  }

  #compute(subnets: readonly Subnet[]): readonly PoolAddress[] {
    const all = this.#informers.nodes.list();
    const eligible = all.filter((node) => eligibleAddresses(node).length > 0);
    const ofNodes = new Set(all.flatMap(({ status }) => (status?.addresses ?? []).map(({ address }) => address)));
    const attached = new Map(
      subnets.map((subnet) => [
        subnet,
        eligible.filter((node) => eligibleAddresses(node).some((one) => isInSubnet(one, subnet))),
      ]),
    );
    return [...this.#announced.values()].flatMap((service) => {
      const local = localTrafficNodes(service, this.#informers.slices.by("service", keyOf(service)));
      const usable = loadBalancerIpsOf(service).filter(
        (address) =>
          ipFamily(address) !== undefined &&
          specialRangeOf(address) === undefined &&
          // Giving the host's own address a lifetime, or removing it, would cut the host off.
          !ofNodes.has(address) &&
          !subnets.some(({ cidr }) => cidr.startsWith(`${address}/`) && isInSubnet(address, { cidr, link: "" })),
      );
      return usable.map((address) => {
        const subnet = subnets.find((one) => isInSubnet(address, one));
        const near = (subnet === undefined ? undefined : attached.get(subnet)) ?? [];
        // If no Node has its address in that subnet, the pool is on a second network, and any node may be attached.
        const names = (near.length > 0 ? near : eligible).map(({ metadata }) => metadata.name ?? "");
        const candidates = rank(
          address,
          names.filter((name) => local?.has(name) !== false),
        );
        return { address, service, link: subnet?.link, candidates };
      });
    });
  }
}

function isAnnounced(service: Service): boolean {
  const source = addressSourceOf(service);
  return service.spec?.type === "LoadBalancer" && (source === "AddressPool" || source === "CloudAddressPool");
}

/** None for a node that takes no load balancer traffic. */
function eligibleAddresses(node: Node | undefined): readonly string[] {
  if (node === undefined || !takesLoadBalancerTraffic(node)) return [];
  return (node.status?.addresses ?? []).flatMap(({ type, address }) => (type === "InternalIP" ? [address] : []));
}
