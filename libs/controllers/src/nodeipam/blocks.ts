// Divides the IPv4 cluster CIDR into equal blocks, one pod CIDR per node.
import { ipFamily, isCidr } from "@keelson/api";

export type Blocks = {
  /** First address of the first block. */
  readonly base: number;
  readonly prefixLength: number;
  readonly count: number;
};

/** Upstream's limit; it allows more blocks than a cluster can have nodes. */
const splitBitsMax = 16;

/** Returns an error message if the range is invalid. */
export function splitCidr(range: string, prefixLength: number): Blocks | string {
  const [address = "", length = ""] = range.split("/");
  if (!isCidr(range) || ipFamily(address) !== 4) return `must be an IPv4 range such as 10.244.0.0/16, not "${range}"`;
  const splitBits = prefixLength - Number(length);
  if (splitBits < 0) return `${range} is smaller than one node's pod CIDR, /${prefixLength}`;
  if (splitBits > splitBitsMax) return `${range} would be split into too many /${prefixLength} pod CIDRs`;
  const size = 2 ** (32 - Number(length));
  const start = numberOf(address);
  return { base: start - (start % size), prefixLength, count: 2 ** splitBits };
}

/** `10.244.3.0/24` */
export function blockAt({ base, prefixLength }: Blocks, index: number): string {
  const address = base + index * 2 ** (32 - prefixLength);
  return `${[24, 16, 8, 0].map((shift) => (address >>> shift) & 255).join(".")}/${prefixLength}`;
}

/** The blocks that overlap the range; none if it is not an IPv4 CIDR. */
export function blocksWithin({ base, prefixLength, count }: Blocks, range: string): readonly number[] {
  const [address = "", length = ""] = range.split("/");
  if (!isCidr(range) || ipFamily(address) !== 4) return [];
  const size = 2 ** (32 - Number(length));
  const start = numberOf(address) - (numberOf(address) % size);
  const blockSize = 2 ** (32 - prefixLength);
  const first = Math.max(0, Math.floor((start - base) / blockSize));
  const last = Math.min(count - 1, Math.floor((start + size - 1 - base) / blockSize));
  return Array.from({ length: Math.max(0, last - first + 1) }, (_, i) => first + i);
}

function numberOf(address: string): number {
  return address.split(".").reduce((sum, part) => sum * 256 + Number(part), 0);
}
