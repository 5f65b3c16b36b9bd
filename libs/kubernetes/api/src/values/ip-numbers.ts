// IP addresses and CIDRs of both families as numbers, for allocation and for sets of addresses.
import { formatIp, type IpFamily, ipFromNumber, ipToNumber, must, parseIp } from "@keelson/base";
import { cidrParts } from "./ip-address.ts";

/** The addresses of a CIDR. Both ends are inclusive. */
export type CidrRange = {
  readonly family: IpFamily;
  readonly prefixLength: number;
  readonly first: bigint;
  readonly last: bigint;
};

export const addressBits: Readonly<Record<IpFamily, number>> = { 4: 32, 6: 128 };

/** The address must be valid. */
export function addressToNumber(address: string): bigint {
  return ipToNumber(must(parseIp(address), "a valid IP address"));
}

/** IPv6 is in the form of RFC 5952, and stays IPv6 if it is IPv4-mapped. */
export function numberToAddress(value: bigint, family: IpFamily): string {
  return formatIp(ipFromNumber(value, family));
}

/** Undefined if the text is not a CIDR. Host bits are ignored. */
export function parseCidr(text: string): CidrRange | undefined {
  const parts = cidrParts(text);
  if (parts === undefined) return undefined;
  const { ip, prefixLength } = parts;
  const family = ip.length === 4 ? 4 : 6;
  const hostMask = (1n << BigInt(addressBits[family] - prefixLength)) - 1n;
  const first = ipToNumber(ip) & ~hostMask;
  return { family, prefixLength, first, last: first | hostMask };
}

/** True when every address of the first CIDR is in the second, and not the other way round. */
export function isStrictlyWithin(innerCidr: string, outerCidr: string): boolean {
  const inner = parseCidr(innerCidr);
  const outer = parseCidr(outerCidr);
  if (inner === undefined || inner.family !== outer?.family) return false;
  return inner.prefixLength > outer.prefixLength && outer.first <= inner.first && inner.last <= outer.last;
}

/** True for a valid CIDR such as `10.0.0.1/8`, whose address is not the first of its range. */
export function hasHostBits(cidr: string): boolean {
  return addressToNumber(cidr.slice(0, cidr.indexOf("/"))) !== parseCidr(cidr)?.first;
}

export function formatCidr({ family, first, prefixLength }: Omit<CidrRange, "last">): string {
  return `${numberToAddress(first, family)}/${prefixLength}`;
}

/** True for one CIDR, or for one of each family in either order. */
export function isOneCidrPerFamily(cidrs: readonly string[]): boolean {
  const families = new Set(cidrs.map((cidr) => parseCidr(cidr)?.family));
  return cidrs.length > 0 && families.size === cidrs.length && !families.has(undefined);
}

/** `host:port`, with an IPv6 address in brackets. */
export function joinHostPort(host: string, port: number | string): string {
  return `${host.includes(":") && !host.startsWith("[") ? `[${host}]` : host}:${port}`;
}
