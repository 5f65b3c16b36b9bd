// Allow lists and deny lists of client addresses.
import { ipFamily, isCidr, isSameAddress, isStrictlyWithin } from "@keelson/api";

export type SourceRanges = { readonly allowed: readonly string[] | undefined; readonly denied: readonly string[] };

/** Parses a comma-separated list of CIDRs and addresses; undefined if an entry is neither. */
export function parseRanges(list: string): readonly string[] | undefined {
  const ranges = list.split(",").map((entry) => (entry.includes("/") ? entry.trim() : hostRange(entry.trim())));
  return ranges.every((range) => isCidr(range)) ? ranges : undefined;
}

/** A client whose address is unknown is admitted only if every client is. */
export function admits({ allowed, denied }: SourceRanges, address: string | undefined): boolean {
  if (address === undefined) return denied.length === 0 && (allowed?.includes("0.0.0.0/0") ?? true);
  const covers = (range: string): boolean =>
    isStrictlyWithin(hostRange(address), range) || isSameAddress(address, range.split("/")[0] ?? "");
  return !denied.some(covers) && (allowed?.some(covers) ?? true);
}

function hostRange(address: string): string {
  return `${address}/${ipFamily(address) === 4 ? 32 : 128}`;
}
