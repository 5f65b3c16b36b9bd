// Flags of the node IPAM controller, with upstream's names and defaults.
import { splitCidr, type NodeIpamOptions } from "@keelson/controllers";
import type { FlagSpec, FlagValues } from "@keelson/process";

const text = (help: string) => ({ kind: "string", default: undefined, help }) as const;

export const nodeIpamFlags = {
  "allocate-node-cidrs": {
    kind: "bool",
    default: false,
    help: "allocate a pod CIDR from --cluster-cidr to each node",
  },
  "cluster-cidr": text("IPv4 CIDR range for pods; used with --allocate-node-cidrs"),
  "node-cidr-mask-size": {
    kind: "int",
    default: 24,
    min: 0,
    max: 32,
    help: "prefix length of each node's pod CIDR",
  },
  "node-cidr-mask-size-ipv4": { kind: "int", default: 0, min: 0, max: 32, help: "overrides --node-cidr-mask-size" },
  "service-cluster-ip-range": text("CIDR range for Services, excluded from the nodes' pod CIDRs"),
} as const satisfies FlagSpec;

/** Returns undefined if pod CIDRs are not allocated. Appends validation errors to `problems`. */
export function readNodeIpamFlags(
  values: FlagValues<typeof nodeIpamFlags>,
  problems: string[],
): NodeIpamOptions | undefined {
  if (!values["allocate-node-cidrs"]) return undefined;
  const range = values["cluster-cidr"];
  if (range === undefined) {
    problems.push("--allocate-node-cidrs needs --cluster-cidr");
    return undefined;
  }
  const own = values["node-cidr-mask-size-ipv4"];
  const blocks = splitCidr(range, own === 0 ? values["node-cidr-mask-size"] : own);
  if (typeof blocks === "string") {
    problems.push(`--cluster-cidr ${blocks}`);
    return undefined;
  }
  return { blocks, serviceRange: values["service-cluster-ip-range"] };
}
