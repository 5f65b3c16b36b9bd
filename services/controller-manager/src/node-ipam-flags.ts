// Flags of the node IPAM controller, with upstream's names and defaults.
import { isOneCidrPerFamily } from "@keelson/api";
import { splitCidr, type NodeIpamOptions } from "@keelson/controllers";
import type { FlagSpec, FlagValues } from "@keelson/process";

const text = (help: string) => ({ kind: "string", default: undefined, help }) as const;

export const nodeIpamFlags = {
  "allocate-node-cidrs": {
    kind: "bool",
    default: false,
    help: "allocate a pod CIDR from --cluster-cidr to each node",
  },
  "cluster-cidr": text("CIDR range for pods, or one of each family; used with --allocate-node-cidrs"),
  "node-cidr-mask-size": {
    kind: "int",
    default: 24,
    min: 0,
    max: 32,
    help: "prefix length of each node's IPv4 pod CIDR",
  },
  "node-cidr-mask-size-ipv4": { kind: "int", default: 0, min: 0, max: 32, help: "overrides --node-cidr-mask-size" },
  "node-cidr-mask-size-ipv6": {
    kind: "int",
    default: 64,
    min: 0,
    max: 128,
    help: "prefix length of each node's IPv6 pod CIDR",
  },
  "service-cluster-ip-range": text("CIDR ranges for Services, excluded from the nodes' pod CIDRs"),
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
  const ranges = range.split(",").map((one) => one.trim());
  if (ranges.length > 1 && !isOneCidrPerFamily(ranges)) {
    problems.push(`--cluster-cidr must be one range, or one of each family, not "${range}"`);
    return undefined;
  }
  const ipv4Size = values["node-cidr-mask-size-ipv4"] || values["node-cidr-mask-size"];
  const split = ranges.map((one) => splitCidr(one, one.includes(":") ? values["node-cidr-mask-size-ipv6"] : ipv4Size));
  for (const one of split) if (typeof one === "string") problems.push(`--cluster-cidr ${one}`);
  const [blocks, secondaryBlocks] = split.filter((one) => typeof one !== "string");
  return blocks && { blocks, secondaryBlocks, serviceRange: values["service-cluster-ip-range"] };
}
