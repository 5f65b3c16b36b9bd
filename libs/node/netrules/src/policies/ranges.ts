// Sets of addresses or ports, as sorted ranges that neither overlap nor touch.
import { numberToAddress, parseCidr } from "@keelson/api";
import type { Family } from "../services/addresses.ts";

/** Both ends are inclusive. */
export type Range = { readonly first: bigint; readonly last: bigint };

/** The ranges of those CIDRs that are of the family. */
export function rangesOfCidrs(cidrs: readonly string[], family: Family): readonly Range[] {
  return cidrs.flatMap((cidr) => parseCidr(cidr) ?? []).filter((range) => range.family === family);
}

/** Merges overlapping and adjacent ranges. */
export function mergeRanges(ranges: readonly Range[]): readonly Range[] {
  const united: Range[] = [];
  for (const range of [...ranges].sort((a, b) => Number(a.first - b.first))) {
    const before = united.at(-1);
    if (before === undefined || range.first > before.last + 1n) united.push(range);
    else if (range.last > before.last) united[united.length - 1] = { first: before.first, last: range.last };
  }
  return united;
}

/** What is in `whole` and in none of `holes`. */
export function without(whole: Range, holes: readonly Range[]): readonly Range[] {
  const left: Range[] = [];
  let { first } = whole;
  for (const hole of mergeRanges(holes)) {
    if (hole.first > first) left.push({ first, last: hole.first <= whole.last ? hole.first - 1n : whole.last });
    if (hole.last >= first) first = hole.last + 1n;
    if (first > whole.last) return left.filter((range) => range.first <= range.last);
  }
  return [...left, { first, last: whole.last }].filter((range) => range.first <= range.last);
}

/** Formats a range in nft's syntax: of addresses if a family is given, otherwise of ports. */
export function formatRange({ first, last }: Range, family?: Family): string {
  const format = (end: bigint): string => (family === undefined ? String(end) : numberToAddress(end, family));
  return first === last ? format(first) : `${format(first)}-${format(last)}`;
}
