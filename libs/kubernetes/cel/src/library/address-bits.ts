// Parses IP addresses to numbers, and formats them canonically as Go does.
import { ipFamily } from "@keelson/base";

export type Address = { readonly family: 4 | 6; readonly bits: bigint };

/** Undefined for anything but a plain address: no zone, and no IPv4-mapped IPv6 address. */
export function parseAddress(text: string): Address | undefined {
  const family = ipFamily(text);
  if (family === undefined) return undefined;
  if (family === 4) return { family, bits: join(text.split(".").map(Number), 8n) };
  const groupsOf = (half: string): number[] =>
    half.split(":").flatMap((part) => {
      if (!part.includes(".")) return part === "" ? [] : [Number.parseInt(part, 16)];
      const bits = join(part.split(".").map(Number), 8n);
      return [Number(bits >> 16n), Number(bits & 0xffffn)];
    });
  const [head = [], tail = []] = text.split("::").map(groupsOf);
  const bits = join([...head, ...Array.from({ length: 8 - head.length - tail.length }, () => 0), ...tail], 16n);
  return bits >> 32n === 0xffffn ? undefined : { family, bits };
}

function join(parts: readonly number[], width: bigint): bigint {
  return parts.reduce((bits, part) => (bits << width) | BigInt(part), 0n);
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
  const [count, width] = family === 4 ? [4, 8n] : [8, 16n];
  const parts = Array.from(
    { length: count },
    (_, index) => (bits >> (width * BigInt(count - 1 - index))) & ((1n << width) - 1n),
  );
  if (family === 4) return parts.join(".");
  const text = parts.map((part) => part.toString(16)).join(":");
  const zeros = [...text.matchAll(/(?<=^|:)0(?::0)+(?=:|$)/g)].sort(
    (a, b) => b[0].length - a[0].length || a.index - b.index,
  )[0];
  if (zeros === undefined) return text;
  return `${text.slice(0, zeros.index).replace(/:$/, "")}::${text.slice(zeros.index + zeros[0].length).replace(/^:/, "")}`;
}
