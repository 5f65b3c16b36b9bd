// Rules for fields that hold an IP address or a CIDR. Texts that parsers read differently are rejected: leading zeros,
// IPv4-mapped IPv6 addresses, and host bits in a CIDR (upstream's StrictIPCIDRValidation).
import { ipFamily } from "@keelson/base";
import { canonicalAddress, isCidr, isIpv4Mapped } from "../values/ip-address.ts";
import { hasHostBits } from "../values/ip-numbers.ts";

const mapped = "must not be an IPv4-mapped IPv6 address";

export function ipProblems(text: string): string[] {
  if (ipFamily(text) !== undefined) return isIpv4Mapped(text) ? [mapped] : [];
  if (ipFamily(withoutLeadingZeros(text)) !== undefined) return ["must not have leading 0s"];
  return ["must be a valid IP address, (e.g. 10.9.8.7 or 2001:db8::ffff)"];
}

/** Also requires the canonical form of RFC 5952, as newer fields do. */
export function canonicalIpProblems(text: string): string[] {
  const problems = ipProblems(text);
  if (problems.length > 0 || canonicalAddress(text) === text) return problems;
  return [`must be in canonical form ("${canonicalAddress(text)}")`];
}

export function cidrProblems(text: string): string[] {
  if (isCidr(text)) {
    if (isIpv4Mapped(text.slice(0, text.indexOf("/")))) return ["must not have an IPv4-mapped IPv6 address"];
    return hasHostBits(text) ? ["must not have bits set beyond the prefix length"] : [];
  }
  if (isCidr(withoutLeadingZeros(text))) return ["must not have leading 0s in IP or prefix length"];
  return ["must be a valid CIDR value, (e.g. 10.9.8.0/24 or 2001:db8::/64)"];
}

/** Warns about an address that is not written canonically. A text that is no address gets no warning. */
export function ipWarnings(text: string | undefined, path: string): string[] {
  const plain = withoutLeadingZeros(text ?? "");
  if (text === undefined || ipFamily(plain) === undefined) return [];
  const canonical = canonicalAddress(plain);
  if (canonical === text) return [];
  return ipProblems(text).length === 0
    ? [`${path}: IPv6 address "${text}" should be in RFC 5952 canonical format ("${canonical}")`]
    : [
        `${path}: non-standard IP address "${text}" will be considered invalid in a future Kubernetes release: use "${canonical}"`,
      ];
}

export function cidrWarnings(text: string, path: string): string[] {
  if (cidrProblems(text).length > 0) return [];
  const [address = "", length = ""] = text.split("/");
  const canonical = `${canonicalAddress(address)}/${length}`;
  return canonical === text
    ? []
    : [`${path}: IPv6 CIDR value "${text}" should be in RFC 5952 canonical format ("${canonical}")`];
}

/** Removes the leading zeros of the decimal numbers in an address or CIDR. */
export function withoutLeadingZeros(text: string): string {
  return text.replaceAll(/(?<=^|[./])0+(?=\d+(?:[./]|$))/g, "");
}
