// Reads a Node's pod CIDRs and addresses.
import {
  fenceAnnotations,
  fenceWitnessLabels,
  formatCidr,
  ipFamily,
  parseCidr,
  type Change,
  type IpFamily,
  type Node,
  wireGuardKeyAnnotation,
} from "@keelson/api";
import { byAge, ClaimedRanges } from "./pod-cidr-claims.ts";

/** Every node has IPv4 pods; in a dual-stack cluster they also have IPv6 addresses. */
export type PodCidrs = { readonly 4: string; readonly 6: string | undefined };

/** In canonical form. Undefined if none is IPv4. */
export function podCidrsAmong(cidrs: readonly string[]): PodCidrs | undefined {
  const ranges = cidrs.flatMap((cidr) => parseCidr(cidr) ?? []);
  const [ipv4, ipv6] = [4, 6].map((wanted) => ranges.find(({ family }) => family === wanted));
  return ipv4 && { 4: formatCidr(ipv4), 6: ipv6 && formatCidr(ipv6) };
}

export function podCidrsOf(node: Node | undefined): PodCidrs | undefined {
  return podCidrsAmong([node?.spec?.podCIDR ?? "", ...(node?.spec?.podCIDRs ?? [])]);
}

export function listOf(podCidrs: PodCidrs): readonly string[] {
  return podCidrs[6] === undefined ? [podCidrs[4]] : [podCidrs[4], podCidrs[6]];
}

/** Where other nodes reach it. */
export function nodeAddress(node: Node | undefined, family: IpFamily = 4): string | undefined {
  const isWanted = ({ type, address }: { readonly type: string; readonly address: string }): boolean =>
    type === "InternalIP" && ipFamily(address) === family;
  return node?.status?.addresses?.find(isWanted)?.address;
}

/** One pod CIDR of another node. */
export type OtherNode = {
  /** The node's address of the same family, if it has one. */
  readonly address: string | undefined;
  readonly podCidr: string;
  /** The first address of the pod CIDR, which no pod has. */
  readonly first: string;
  /** The node's end of the overlay, which carries both families over IPv4. */
  readonly tunnel: { readonly address: string; readonly first: string };
  /** What the node has published as its WireGuard key, if it encrypts. It may be any text. */
  readonly publicKey?: string | undefined;
};

/** Oldest first, without those whose pod CIDR overlaps this node's or that of an older Node. */
export function otherNodes(nodes: readonly Node[], nodeName: string, family: IpFamily = 4): readonly OtherNode[] {
  const claimed = { 4: new ClaimedRanges(), 6: new ClaimedRanges() };
  // The overlay's addresses come from the IPv4 range, so a node that loses that one has no IPv6 route either.
  const claim = (podCidrs: PodCidrs): boolean =>
    [podCidrs[4], ...(family === 6 ? [podCidrs[6]] : [])]
      .flatMap((cidr) => parseCidr(cidr ?? "") ?? [])
      .every((range) => claimed[range.family].claim(range));
  const own = podCidrsOf(nodes.find(({ metadata }) => metadata.name === nodeName));
  if (own !== undefined) claim(own);
  return byAge(nodes).flatMap((node) => {
    const [address, podCidrs] = [nodeAddress(node), podCidrsOf(node)];
    if (node.metadata?.name === nodeName || podCidrs === undefined || !claim(podCidrs)) return [];
    const podCidr = podCidrs[family];
    if (address === undefined || podCidr === undefined) return [];
    const tunnel = { address, first: firstAddress(podCidrs[4]) };
    return [
      {
        address: nodeAddress(node, family),
        podCidr,
        first: firstAddress(podCidr),
        tunnel,
        publicKey: publicKeyOf(node),
      },
    ];
  });
}

export function publicKeyOf({ metadata }: Node): string | undefined {
  return metadata?.annotations?.[wireGuardKeyAnnotation];
}

export function firstAddress(podCidr: string): string {
  return podCidr.split("/")[0] ?? "";
}

/** The fields of a Node that this program uses, without those that the kubelet updates frequently. */
export function usedFieldsOfNode(node: Node): Node {
  const { metadata, spec, status } = node;
  const annotations = entriesAmong(metadata?.annotations, [wireGuardKeyAnnotation, ...Object.values(fenceAnnotations)]);
  const labels = entriesAmong(metadata?.labels, fenceWitnessLabels);
  const conditions = (status?.conditions ?? []).flatMap((condition) => {
    if (condition.type === "Ready") return { type: condition.type, status: condition.status };
    return condition.type === "NetworkUnavailable" ? condition : [];
  });
  return {
    metadata: {
      name: metadata?.name,
      uid: metadata?.uid,
      creationTimestamp: metadata?.creationTimestamp,
      resourceVersion: metadata?.resourceVersion,
      ...(annotations !== undefined && { annotations }),
      ...(labels !== undefined && { labels }),
    },
    spec: { podCIDR: spec?.podCIDR, podCIDRs: spec?.podCIDRs },
    status: { addresses: status?.addresses, conditions },
  };
}

/** Undefined if there are none. */
function entriesAmong(
  all: Readonly<Record<string, string>> | undefined,
  names: readonly string[],
): Record<string, string> | undefined {
  const entries = Object.entries(all ?? {}).filter(([name]) => names.includes(name));
  return entries.length === 0 ? undefined : Object.fromEntries(entries);
}

/** False for an update that does not change the fields that `usedFields` selects. */
export function differs<T>(change: Change<T>, usedFields: (object: T) => unknown): boolean {
  if (change.kind !== "updated") return true;
  return JSON.stringify(usedFields(change.previous)) !== JSON.stringify(usedFields(change.object));
}
