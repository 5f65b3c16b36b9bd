// IP addresses and prefixes, as far as validation needs them.
import { ipFamily } from "@keelson/base";

/** True for `10.0.0.0/8` and its like. */
export function isCidr(text: string): boolean {
  const [address = "", length = "", ...more] = text.split("/");
  const family = ipFamily(address);
  return (
    more.length === 0 &&
    family !== undefined &&
    /^(?:0|[1-9]\d{0,2})$/.test(length) &&
    Number(length) <= (family === 4 ? 32 : 128)
  );
}

/** True when every address of the first range is in the second, and not the other way round. Both must be valid. */
export function isStrictlyWithin(inner: string, outer: string): boolean {
  const [[address = "", length], [network = "", prefix]] = [inner.split("/"), outer.split("/")];
  const common = Number(prefix);
  return (
    ipFamily(address) === ipFamily(network) &&
    Number(length) > common &&
    bitsOf(address).slice(0, common) === bitsOf(network).slice(0, common)
  );
}

/** True for two texts of one address, such as `::1` and `0:0:0:0:0:0:0:1`. */
export function isSameAddress(a: string, b: string): boolean {
  const family = ipFamily(a);
  return family !== undefined && family === ipFamily(b) && bitsOf(a) === bitsOf(b);
}

export function isIpv4Mapped(address: string): boolean {
  return address.includes(":") && /^0{80}1{16}/.test(bitsOf(address));
}

/** True for a valid CIDR such as `10.0.0.1/8`, whose address is not the first of its range. */
export function hasHostBits(cidr: string): boolean {
  const [address = "", length] = cidr.split("/");
  return bitsOf(address).includes("1", Number(length));
}

/** A valid address in the form of RFC 5952. IPv4-mapped counts as IPv4. */
export function canonicalAddress(address: string): string {
  if (!address.includes(":")) return address;
  const bits = bitsOf(address).replace(/^0{80}1{16}/, "");
  const numbers = (bits.match(bits.length === 32 ? /.{8}/g : /.{16}/g) ?? []).map((part) => Number.parseInt(part, 2));
  if (bits.length === 32) return numbers.join(".");
  const text = `:${numbers.map((group) => group.toString(16)).join(":")}:`;
  const [longest] = (text.match(/(?::0){2,}(?=:)/g) ?? []).toSorted((a, b) => b.length - a.length);
  const short = longest === undefined ? text : text.replace(`${longest}:`, "::");
  return short.replaceAll(/^:(?!:)|(?<!:):$/g, "");
}

export type SpecialRange = "link-local multicast" | "link-local" | "loopback" | "unspecified";

/** Patterns over the binary digits of an address. */
const specialRanges: readonly (readonly [SpecialRange, ipv4: RegExp, ipv6: RegExp])[] = [
  ["unspecified", /^0+$/, /^0+$/],
  ["loopback", /^01111111/, /^0+1$/],
  ["link-local", /^1010100111111110/, /^1111111010/],
  ["link-local multicast", /^1110{21}/, /^1{8}.{4}0010/],
];

/** The special range of a host-dependent address, such as loopback; otherwise undefined. IPv4-mapped counts as IPv4. */
export function specialRangeOf(address: string): SpecialRange | undefined {
  if (ipFamily(address) === undefined) return undefined;
  const bits = bitsOf(address).replace(/^0{80}1{16}/, "");
  return specialRanges.find(([, ipv4, ipv6]) => (bits.length === 32 ? ipv4 : ipv6).test(bits))?.[0];
}

/** 32 or 128 digits. */
export function bitsOf(address: string): string {
  const binary = (value: number, digits: number): string => value.toString(2).padStart(digits, "0");
  if (!address.includes(":"))
    return address
      .split(".")
      .map((part) => binary(Number(part), 8))
      .join("");
  const [head = "", tail = ""] = address.split("::").map((half) =>
    half
      .split(":")
      .filter((part) => part !== "")
      .map((part) => (part.includes(".") ? bitsOf(part) : binary(Number.parseInt(part, 16), 16)))
      .join(""),
  );
  return head + tail.padStart(128 - head.length, "0");
}
