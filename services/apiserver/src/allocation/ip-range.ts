// IPv4 ranges as numbers.

export type IpRange = {
  readonly text: string;
  readonly base: number;
  /** Addresses in the range, network and broadcast included. */
  readonly size: number;
};

export function parseIp(text: string): number | undefined {
  const match = /^(\d{1,3})\.(\d{1,3})\.(\d{1,3})\.(\d{1,3})$/.exec(text);
  if (match === null) return undefined;
  let value = 0;
  for (const part of match.slice(1)) {
    const octet = Number(part);
    if (octet > 255 || (part.length > 1 && part.startsWith("0"))) return undefined;
    value = value * 256 + octet;
  }
  return value;
}

export function formatIp(ip: number): string {
  return [24, 16, 8, 0].map((shift) => (ip >>> shift) & 255).join(".");
}

/** `10.96.0.0/16`; undefined when malformed or smaller than 8 addresses. */
export function parseRange(text: string): IpRange | undefined {
  const range = parseCidr(text);
  return range !== undefined && range.size >= 8 && range.size <= 2 ** 24 ? range : undefined;
}

/** An IPv4 range of any size; undefined for other text. */
export function parseCidr(text: string): IpRange | undefined {
  const [address = "", bitsText = ""] = text.split("/");
  const ip = parseIp(address);
  const bits = /^\d{1,2}$/.test(bitsText) ? Number(bitsText) : Number.NaN;
  if (ip === undefined || !(bits <= 32)) return undefined;
  const size = 2 ** (32 - bits);
  return { text, base: ip - (ip % size), size };
}

/** The network and broadcast addresses are never allocated. */
export function ipInRange(ip: number, range: IpRange): boolean {
  return ip > range.base && ip < range.base + range.size - 1;
}

/**
 * The allocatable addresses in the order in which they are tried: from a random point of the upper band, then the lower
 * band, which is left for statically assigned addresses as long as possible.
 */
export function* candidateIps({ base, size }: IpRange, random: (below: number) => number): Generator<string> {
  const staticBand = Math.min(Math.max(16, Math.floor(size / 16)), 256);
  const split = size > staticBand * 2 ? staticBand : 1;
  for (const offset of rotated(split, size - 1, random)) yield formatIp(base + offset);
  for (const offset of rotated(1, split, random)) yield formatIp(base + offset);
}

/** Every number from `from` up to but not including `to`, starting at a random one. */
function* rotated(from: number, to: number, random: (below: number) => number): Generator<number> {
  const count = to - from;
  const start = count > 0 ? random(count) : 0;
  for (let i = 0; i < count; i++) yield from + ((start + i) % count);
}

/** The first address of the Service range belongs to the `kubernetes` Service. */
export function kubernetesIp(range: IpRange): string {
  return formatIp(range.base + 1);
}

/** Node ports in the order in which they are tried. As upstream, the lowest ones are left for users to name. */
export function* portCandidates(
  { from, to }: { readonly from: number; readonly to: number },
  random: (below: number) => number,
): Generator<number> {
  const size = to - from + 1;
  const split = from + (size > 16 ? Math.min(Math.max(16, Math.floor(size / 32)), 128) : 0);
  yield* rotated(split, to + 1, random);
  if (split > from) yield* rotated(from, split, random);
}
