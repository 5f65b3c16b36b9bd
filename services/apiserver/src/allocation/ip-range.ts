// The ranges that cluster IPs and node ports are allocated from, and the order in which they are tried.
import { addressToNumber, type CidrRange, ipFamily, numberToAddress, parseCidr } from "@keelson/api";

/** The ranges of --service-cluster-ip-range, one per family. The first is of the cluster's primary family. */
export type ServiceRanges = readonly [CidrRange, ...CidrRange[]];

const prefixLengths = { 4: { min: 8, max: 29 }, 6: { min: 48, max: 125 } } as const;
/** Of a larger range, only this many addresses are allocated dynamically. */
const candidatesMax = 2n ** 32n;

/** Undefined unless the text is one range of a usable size, or two of different families separated by a comma. */
export function parseServiceRanges(text: string): ServiceRanges | undefined {
  const parts = text.split(",");
  const ranges = parts
    .flatMap((part) => parseCidr(part.trim()) ?? [])
    .filter(
      ({ family, prefixLength }) =>
        prefixLength >= prefixLengths[family].min && prefixLength <= prefixLengths[family].max,
    );
  const [primary, ...others] = ranges;
  const families = new Set(ranges.map(({ family }) => family));
  return primary !== undefined && families.size === parts.length ? [primary, ...others] : undefined;
}

export function ipInRange(ip: string, range: CidrRange): boolean {
  if (ipFamily(ip) !== range.family) return false;
  const offset = addressToNumber(ip) - range.first;
  return offset > 0n && offset < endOffset(range);
}

/** The network address is never allocated, nor is IPv4's broadcast address. */
function endOffset({ family, first, last }: CidrRange): bigint {
  return last - first + (family === 4 ? 0n : 1n);
}

/**
 * The allocatable addresses in the two bands that are tried, each from a random point: the upper band, then the lower
 * band, which is left for statically assigned addresses as long as possible.
 */
export function candidateIps(range: CidrRange, random: (below: number) => number): Iterable<string>[] {
  const { family, first, last } = range;
  const size = Number(last - first + 1n);
  const end = Number(endOffset(range) < candidatesMax ? endOffset(range) : candidatesMax);
  const staticBand = Math.min(Math.max(16, Math.floor(size / 16)), 256);
  const split = size > staticBand * 2 ? staticBand : 1;
  function* band(from: number, to: number): Generator<string> {
    for (const offset of rotated(from, to, random)) yield numberToAddress(first + BigInt(offset), family);
  }
  return [band(split, end), band(1, split)];
}

/** Every number from `from` up to but not including `to`, starting at a random one. */
function* rotated(from: number, to: number, random: (below: number) => number): Generator<number> {
  const count = to - from;
  const start = count > 0 ? random(count) : 0;
  for (let i = 0; i < count; i++) yield from + ((start + i) % count);
}

/** The first address of the primary range belongs to the `kubernetes` Service. */
export function kubernetesIp([primary]: ServiceRanges): string {
  return numberToAddress(primary.first + 1n, primary.family);
}

/** Node ports in the two bands that are tried. As upstream, the lowest ones are left for users to name. */
export function portCandidates(
  { from, to }: { readonly from: number; readonly to: number },
  random: (below: number) => number,
): Iterable<number>[] {
  const size = to - from + 1;
  const split = from + (size > 16 ? Math.min(Math.max(16, Math.floor(size / 32)), 128) : 0);
  return [rotated(split, to + 1, random), rotated(from, split, random)];
}
