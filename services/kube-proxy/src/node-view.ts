// What the proxy needs from Nodes: its own node's zone, addresses and deletion, and the addresses of the other nodes.
import { canonicalAddress, jsonEqual, resources, type Node, sourceAddressesOf } from "@keelson/api";
import type { Informer, Informers } from "@keelson/control";

const zoneLabel = "topology.kubernetes.io/zone";
const autoscalerTaint = "ToBeDeletedByClusterAutoscaler";

export class NodeView {
  readonly #nodes: Informer<Node>;
  readonly #name: string;

  /** `onChange` runs after each change of this node. */
  constructor(informers: Informers, name: string, onChange: (view: NodeView) => void) {
    this.#name = name;
    this.#nodes = informers.of<Node>(resources.nodes, {
      transform: usedFieldsOf,
      indexes: { source: sourceAddressesOf },
    });
    this.#nodes.onChange(({ key }) => {
      if (key === name) onChange(this);
    });
  }

  get informer(): Informer<Node> {
    return this.#nodes;
  }

  get zone(): string | undefined {
    return this.#own?.metadata.labels?.[zoneLabel];
  }

  /** The addresses in the Node's status; empty until it is registered. */
  get addresses(): readonly string[] {
    return addressesOf(this.#own);
  }

  /** The same as prefixes. */
  get cidrs(): readonly string[] {
    return this.addresses.map((address) => `${address}/${address.includes(":") ? 128 : 32}`);
  }

  /** The node is being removed, so load balancers should stop using it. */
  get isLeaving(): boolean {
    const { metadata, spec } = this.#own ?? {};
    return (metadata?.deletionTimestamp ?? null) !== null || spec?.taints?.some(isAutoscalers) === true;
  }

  /** One address of every other node that is up: IPv4 if it has one, where the health port listens by default. */
  get peers(): readonly string[] {
    return this.#nodes.list().flatMap((node) => {
      if (!isReady(node) || node.metadata.name === this.#name) return [];
      const addresses = addressesOf(node);
      return addresses.find((address) => !address.includes(":")) ?? addresses.slice(0, 1);
    });
  }

  /** Internal and external addresses of every node. */
  get allAddresses(): readonly string[] {
    return this.#nodes.list().flatMap(({ status }) => (status?.addresses ?? []).map(({ address }) => address));
  }

  /** Whether a connection from this address comes from a node. */
  isNodeAddress(address: string): boolean {
    return this.#nodes.by("source", canonicalAddress(address)).length > 0;
  }

  /** `listener` runs when any node comes, goes or changes its addresses. */
  onAddressChange(listener: () => void): void {
    this.#nodes.onChange(({ object, previous }) => {
      if (!jsonEqual(object?.status?.addresses, previous?.status?.addresses)) listener();
    });
  }

  get #own(): Node | undefined {
    return this.#nodes.get(this.#name);
  }
}

export function isReady(node: Node | undefined): boolean {
  return node?.status?.conditions?.some(({ type, status }) => type === "Ready" && status === "True") === true;
}

/** The Node's InternalIPs. */
export function addressesOf(node: Node | undefined): readonly string[] {
  return (node?.status?.addresses ?? []).flatMap(({ type, address }) => (type === "InternalIP" ? [address] : []));
}

function isAutoscalers({ key }: { readonly key: string }): boolean {
  return key === autoscalerTaint;
}

/** Drops unused fields, such as the image list, to save memory. */
function usedFieldsOf({ metadata, spec, status }: Node): Node {
  const conditions = status?.conditions?.filter(({ type }) => type === "Ready" || type === "NetworkUnavailable");
  return {
    metadata,
    spec: { taints: spec?.taints, podCIDR: spec?.podCIDR, podCIDRs: spec?.podCIDRs },
    status: { addresses: status?.addresses, conditions, daemonEndpoints: status?.daemonEndpoints },
  };
}
