// Canonical forms of addresses and prefixes, so that different spellings give the same key.
import { ipFamily, isCidr } from "@keelson/api";

export type Family = 4 | 6;

export type Address = { readonly text: string; readonly family: Family };

/** Undefined when the text is not an address. IPv6 comes out as eight groups without leading zeros. */
export function readAddress(text: string): Address | undefined {
  const family = ipFamily(text);
  if (family === undefined) return undefined;
  return {
    family,
    text:
      family === 4
        ? text
        : groupsOf(text)
            .map((group) => group.toString(16))
            .join(":"),
  };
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
    .map((text) => text.trim())
    .filter(isCidr)
    .flatMap((text) => {
      const [address = "", length = ""] = text.split("/");
      return ipFamily(address) === family ? [prefixOf(address, Number(length), family)] : [];
    })
    .sort((a, b) => a.length - b.length);
  const kept: Prefix[] = [];
  for (const prefix of prefixes)
    if (!kept.some(({ start, length }) => start === (prefix.start & maskOf(length, family)))) kept.push(prefix);
  return kept.map(({ start, length }) => `${textOf(start, family)}/${length}`);
}

/** Whether the address lies within one of the prefixes. */
export function coversAddress(prefixes: readonly string[], address: string, family: Family): boolean {
  const known = prefixesOf(prefixes, family);
  return prefixesOf([...known, `${address}/${family === 4 ? 32 : 128}`], family).length === known.length;
}

type Prefix = { readonly start: bigint; readonly length: number };

function prefixOf(address: string, length: number, family: Family): Prefix {
  return { start: numberOf(address, family) & maskOf(length, family), length };
}

function maskOf(length: number, family: Family): bigint {
  const bits = family === 4 ? 32n : 128n;
  return ((1n << BigInt(length)) - 1n) << (bits - BigInt(length));
}

function numberOf(address: string, family: Family): bigint {
  const [parts, bits] = family === 4 ? [address.split(".").map(Number), 8n] : [groupsOf(address), 16n];
  return parts.reduce((all, part) => (all << bits) | BigInt(part), 0n);
}

function textOf(value: bigint, family: Family): string {
  const [count, bits, base, join] = family === 4 ? ([4, 8n, 10, "."] as const) : ([8, 16n, 16, ":"] as const);
  const parts: string[] = [];
  for (let i = count - 1; i >= 0; i--) parts.push(((value >> (BigInt(i) * bits)) & ((1n << bits) - 1n)).toString(base));
  return parts.join(join);
}

/** The eight groups of an IPv6 address, whose last two may be written as an IPv4 address. */
function groupsOf(text: string): readonly number[] {
  const [head = "", tail] = text.split("::");
  const before = partsOf(head);
  if (tail === undefined) return before;
  const after = partsOf(tail);
  return [...before, ...Array.from({ length: 8 - before.length - after.length }, () => 0), ...after];
}

function partsOf(half: string): readonly number[] {
  if (half === "") return [];
  return half.split(":").flatMap((part) => {
    if (!part.includes(".")) return [Number.parseInt(part, 16)];
    const [a = 0, b = 0, c = 0, d = 0] = part.split(".").map(Number);
    return [a * 256 + b, c * 256 + d];
  });
}
