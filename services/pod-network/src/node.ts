// Reads a Node's pod CIDR and address.
import { ipFamily, type Change, type Node } from "@keelson/api";

/** The node's IPv4 pod CIDR. */
export function podCidrOf(node: Node | undefined): string | undefined {
  const { podCIDR, podCIDRs } = node?.spec ?? {};
  return [podCIDR ?? "", ...(podCIDRs ?? [])].find((cidr) => ipFamily(cidr.split("/")[0] ?? "") === 4);
}

/** Where other nodes reach it. */
export function nodeAddress(node: Node | undefined): string | undefined {
  return node?.status?.addresses?.find(({ type, address }) => type === "InternalIP" && ipFamily(address ?? "") === 4)
    ?.address;
}

/** Another node whose pods can be reached. */
export type OtherNode = {
  readonly address: string;
  readonly podCidr: string;
  /** The first address of its pod CIDR, which no pod has. */
  readonly first: string;
};

export function otherNodes(nodes: readonly Node[], nodeName: string): readonly OtherNode[] {
  return nodes.flatMap((node) => {
    const [address, podCidr] = [nodeAddress(node), podCidrOf(node)];
    if (node.metadata?.name === nodeName || address === undefined || podCidr === undefined) return [];
    return [{ address, podCidr, first: firstAddress(podCidr) }];
  });
}

export function firstAddress(podCidr: string): string {
  return podCidr.split("/")[0] ?? "";
}

/** The fields of a Node that this program uses, without those that the kubelet updates frequently. */
export function usedFieldsOfNode({ metadata, spec, status }: Node): Node {
  const conditions = (status?.conditions ?? []).filter(({ type }) => type === "NetworkUnavailable");
  return {
    metadata: { name: metadata?.name, uid: metadata?.uid, resourceVersion: metadata?.resourceVersion },
    spec: { podCIDR: spec?.podCIDR, podCIDRs: spec?.podCIDRs },
    status: { addresses: status?.addresses, conditions },
  };
}

/** False for an update that does not change the fields that `usedFields` selects. */
export function differs<T>(change: Change<T>, usedFields: (object: T) => unknown): boolean {
  if (change.kind !== "updated") return true;
  return JSON.stringify(usedFields(change.previous)) !== JSON.stringify(usedFields(change.object));
}
