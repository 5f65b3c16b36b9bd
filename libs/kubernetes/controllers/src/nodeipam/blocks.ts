// Divides a cluster CIDR into equal blocks, one pod CIDR per node.
import { addressBits, formatCidr, type IpFamily, parseCidr } from "@keelson/api";

export type Blocks = {
  readonly family: IpFamily;
  /** First address of the first block. */
  readonly base: bigint;
  readonly prefixLength: number;
  readonly count: number;
};

/** Upstream's limit; it allows more blocks than a cluster can have nodes. */
const splitBitsMax = 16;

/** Returns an error message if the range is invalid. */
export function splitCidr(range: string, prefixLength: number): Blocks | string {
  const whole = parseCidr(range);
  if (whole === undefined) return `must be a range such as 10.244.0.0/16, not "${range}"`;
  if (prefixLength > addressBits[whole.family]) return `${range} cannot have /${prefixLength} pod CIDRs`;
  const splitBits = prefixLength - whole.prefixLength;
  if (splitBits < 0) return `${range} is smaller than one node's pod CIDR, /${prefixLength}`;
  if (splitBits > splitBitsMax) return `${range} would be split into too many /${prefixLength} pod CIDRs`;
  return { family: whole.family, base: whole.first, prefixLength, count: 2 ** splitBits };
}

/** `10.244.3.0/24` */
export function blockAt(blocks: Blocks, index: number): string {
  return formatCidr({ ...blocks, first: blocks.base + (BigInt(index) << hostBits(blocks)) });
}

/** The blocks that overlap the range; none if it is not a CIDR of their family. */
export function blocksWithin(blocks: Blocks, text: string): readonly number[] {
  const range = parseCidr(text);
  if (range?.family !== blocks.family) return [];
  const indexOf = (address: bigint): number => Number((address - blocks.base) >> hostBits(blocks));
  const first = Math.max(0, indexOf(range.first));
  const last = Math.min(blocks.count - 1, indexOf(range.last));
  return Array.from({ length: Math.max(0, last - first + 1) }, (_, i) => first + i);
}

function hostBits({ family, prefixLength }: Blocks): bigint {
  return BigInt(addressBits[family] - prefixLength);
}
