// IP addresses and prefixes, as far as validation needs them.
import { equalBytes, formatIp, ipFamily, parseIp, unmapIp } from "@keelson/base";

/** True for `10.0.0.0/8` and its like. */
export function isCidr(text: string): boolean {
  return cidrParts(text) !== undefined;
}

/** The address, with its host bits, and the prefix length. Undefined if the text is not a CIDR. */
export function cidrParts(text: string): { readonly ip: Uint8Array; readonly prefixLength: number } | undefined {
  const [, address = "", length] = /^([^/]+)\/(0|[1-9]\d{0,2})$/.exec(text) ?? [];
  const ip = parseIp(address);
  const prefixLength = Number(length);
  return ip !== undefined && prefixLength <= ip.length * 8 ? { ip, prefixLength } : undefined;
}

/** True for two texts of one address, such as `::1` and `0:0:0:0:0:0:0:1`. */
export function isSameAddress(a: string, b: string): boolean {
  const first = parseIp(a);
  const second = parseIp(b);
  return first !== undefined && second !== undefined && equalBytes(first, second);
}

export function isIpv4Mapped(address: string): boolean {
  const ip = parseIp(address);
  return ip !== undefined && unmapIp(ip) !== ip;
}

/** An address in the form of RFC 5952; any other text is unchanged. IPv4-mapped counts as IPv4. */
export function canonicalAddress(address: string): string {
  const ip = address.includes(":") ? parseIp(address) : undefined;
  return ip === undefined ? address : formatIp(unmapIp(ip));
}

export type SpecialRange = "link-local multicast" | "link-local" | "loopback" | "unspecified";

/** Patterns over the canonical text of an address. */
const specialRanges: readonly (readonly [SpecialRange, RegExp])[] = [
  ["unspecified", /^(?:0\.0\.0\.0|::)$/],
  ["loopback", /^(?:127\.|::1$)/],
  ["link-local", /^(?:169\.254\.|fe[89ab]\w:)/],
  ["link-local multicast", /^(?:224\.0\.0\.|ff\w2:)/],
];

/** The special range of a host-dependent address, such as loopback; otherwise undefined. IPv4-mapped counts as IPv4. */
export function specialRangeOf(address: string): SpecialRange | undefined {
  if (ipFamily(address) === undefined) return undefined;
  const canonical = canonicalAddress(address);
  return specialRanges.find(([, pattern]) => pattern.test(canonical))?.[0];
}
