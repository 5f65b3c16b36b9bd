// Canonical forms of addresses and prefixes, so that different spellings give the same key.
import { type CidrRange, parseCidr } from "@keelson/api";
import { formatIpUncompressed, ipFamily, ipFromNumber, parseIp } from "@keelson/base";

export type Family = 4 | 6;

export type Address = { readonly text: string; readonly family: Family };

/** Undefined when the text is not an address. IPv6 comes out as eight groups without leading zeros. */
export function readAddress(text: string): Address | undefined {
  // A valid IPv4 address has only one spelling.
  if (!text.includes(":")) return ipFamily(text) === 4 ? { family: 4, text } : undefined;
  const ip = parseIp(text);
  return ip === undefined ? undefined : { family: 6, text: formatIpUncompressed(ip) };
}

/** The addresses of one family, each once. */
export function addressesOf(texts: readonly (string | undefined)[], family: Family): readonly string[] {
  const found = texts.flatMap((text) => {
    const address = readAddress(text?.trim() ?? "");
    return address?.family === family ? [address.text] : [];
  });
  return [...new Set(found)];
}

/** The prefixes of one family, without those contained in another: packet filters reject overlapping sets. */
export function prefixesOf(texts: readonly string[], family: Family): readonly string[] {
  const prefixes = texts
    .flatMap((text) => parseCidr(text.trim()) ?? [])
    .filter((prefix) => prefix.family === family)
    .sort((a, b) => a.prefixLength - b.prefixLength);
  const kept: CidrRange[] = [];
  for (const prefix of prefixes)
    if (!kept.some(({ first, last }) => first <= prefix.first && prefix.first <= last)) kept.push(prefix);
  return kept.map(({ first, prefixLength }) => `${formatIpUncompressed(ipFromNumber(first, family))}/${prefixLength}`);
}

/** Whether the address lies within one of the prefixes. */
export function coversAddress(prefixes: readonly string[], address: string, family: Family): boolean {
  const known = prefixesOf(prefixes, family);
  return prefixesOf([...known, `${address}/${family === 4 ? 32 : 128}`], family).length === known.length;
}
