// IPv4 addresses as numbers, and sets of them as sorted ranges that neither overlap nor touch.
import { ipFamily, isCidr } from "@keelson/api";

/** Both ends are inclusive. Also used for ports. */
export type Range = { readonly first: number; readonly last: number };

/** Undefined if the text is not an IPv4 CIDR. Policies may name IPv6 blocks, but no pod has such an address. */
export function rangeOfCidr(cidr: string): Range | undefined {
  const [address = "", length] = cidr.split("/");
  if (!isCidr(cidr) || ipFamily(address) !== 4) return undefined;
  const size = 2 ** (32 - Number(length));
  const first = Math.floor(numberOfAddress(address) / size) * size;
  return { first, last: first + size - 1 };
}

export function numberOfAddress(address: string): number {
  return address.split(".").reduce((sum, part) => sum * 256 + Number(part), 0);
}

export function formatAddress(number: number): string {
  return [24, 16, 8, 0].map((shift) => Math.floor(number / 2 ** shift) % 256).join(".");
}

/** Merges overlapping and adjacent ranges. */
export function mergeRanges(ranges: readonly Range[]): readonly Range[] {
  const united: Range[] = [];
  for (const range of [...ranges].sort((a, b) => a.first - b.first)) {
    const before = united.at(-1);
    if (before === undefined || range.first > before.last + 1) united.push(range);
    else if (range.last > before.last) united[united.length - 1] = { first: before.first, last: range.last };
  }
  return united;
}

/** What is in `whole` and in none of `holes`. */
export function without(whole: Range, holes: readonly Range[]): readonly Range[] {
  const left: Range[] = [];
  let { first } = whole;
  for (const hole of mergeRanges(holes)) {
    if (hole.first > first) left.push({ first, last: Math.min(hole.first - 1, whole.last) });
    first = Math.max(first, hole.last + 1);
    if (first > whole.last) return left.filter((range) => range.first <= range.last);
  }
  return [...left, { first, last: whole.last }].filter((range) => range.first <= range.last);
}

/** Formats a range in nft's syntax. */
export function formatRange({ first, last }: Range, format: (end: number) => string = String): string {
  return first === last ? format(first) : `${format(first)}-${format(last)}`;
}
