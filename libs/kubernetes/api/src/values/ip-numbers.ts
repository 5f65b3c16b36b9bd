// IP addresses and CIDRs of both families as numbers, for allocation and for sets of addresses.
import { ipFamily } from "@keelson/base";
import { bitsOf, canonicalAddress, isCidr } from "./ip-address.ts";

export type IpFamily = 4 | 6;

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
  return BigInt(`0b${bitsOf(address)}`);
}

/** IPv6 is in the form of RFC 5952, and stays IPv6 if it is IPv4-mapped. */
export function numberToAddress(value: bigint, family: IpFamily): string {
  if (family === 4) return [24n, 16n, 8n, 0n].map((shift) => (value >> shift) & 255n).join(".");
  const text = canonicalAddress((value.toString(16).padStart(32, "0").match(/.{4}/g) ?? []).join(":"));
  return text.includes(":") ? text : `::ffff:${text}`;
}

/** Undefined if the text is not a CIDR. Host bits are ignored. */
export function parseCidr(text: string): CidrRange | undefined {
  const [address = "", length] = text.split("/");
  const family = ipFamily(address);
  if (family === undefined || !isCidr(text)) return undefined;
  const prefixLength = Number(length);
  const hostMask = (1n << BigInt(addressBits[family] - prefixLength)) - 1n;
  const first = addressToNumber(address) & ~hostMask;
  return { family, prefixLength, first, last: first | hostMask };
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
