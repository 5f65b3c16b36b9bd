// IP addresses as numbers, for the IP and CIDR libraries.
import { formatIp, ipFromNumber, ipToNumber, parseIp, unmapIp } from "@keelson/base";

export type Address = { readonly family: 4 | 6; readonly bits: bigint };

/** Undefined for anything but a plain address: no zone, and no IPv4-mapped IPv6 address. */
export function parseAddress(text: string): Address | undefined {
  const ip = parseIp(text);
  if (ip === undefined || unmapIp(ip) !== ip) return undefined;
  return { family: ip.length === 4 ? 4 : 6, bits: ipToNumber(ip) };
}

export function widthOf({ family }: Address): number {
  return family === 4 ? 32 : 128;
}

/** The first `length` bits, the others zero. */
export function maskAddress(address: Address, length: number): Address {
  const rest = BigInt(widthOf(address) - length);
  return { ...address, bits: (address.bits >> rest) << rest };
}

/** Canonical text (RFC 5952). */
export function formatAddress({ family, bits }: Address): string {
  return formatIp(ipFromNumber(bits, family));
}
