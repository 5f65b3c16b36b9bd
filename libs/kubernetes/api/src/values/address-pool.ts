// Pools of IPv4 and IPv6 addresses, written as single addresses, CIDRs and ranges such as `192.0.2.10-192.0.2.20`.
import { formatIp, ipFamily, ipFromNumber, must, unmapIp } from "@keelson/base";
import { isCidr, isIpv4Mapped, specialRangeOf } from "./ip-address.ts";
import { addressToNumber, parseCidr } from "./ip-numbers.ts";

/** Both ends are included. */
type AddressRange = { readonly family: 4 | 6; readonly first: bigint; readonly last: bigint };

export type AddressPool = readonly AddressRange[];

/** Returns an error message for the first item that is not a range of unicast addresses that other hosts can reach. */
export function parseAddressPool(items: readonly string[]): AddressPool | string {
  const pool: AddressRange[] = [];
  for (const item of items) {
    const range = isCidr(item) ? usableOfCidr(item) : rangeOfEnds(item);
    if (range === undefined) return `"${item}" is not an address, a CIDR or a range such as 192.0.2.10-192.0.2.20`;
    for (const end of [range.first, range.last]) {
      const address = textOf(end, range.family);
      const isMulticast = range.family === 4 ? end >> 29n === 7n : end >> 120n === 255n;
      const special = specialRangeOf(address) ?? (isMulticast ? "multicast or reserved" : undefined);
      if (special !== undefined) return `"${item}" contains ${special} addresses`;
    }
    pool.push(range);
  }
  return pool;
}

export function poolContains(pool: AddressPool, address: string): boolean {
  const family = ipFamily(address);
  if (family === undefined) return false;
  const value = addressToNumber(address);
  return pool.some((range) => range.family === family && range.first <= value && value <= range.last);
}

/** Whether the pool has an address in the CIDR, which must be valid. */
export function poolOverlaps(pool: AddressPool, cidr: string): boolean {
  const { family, first, last } = must(parseCidr(cidr), "a valid CIDR");
  return pool.some((range) => range.family === family && range.first <= last && first <= range.last);
}

/** The first address that is not in `taken`, which holds canonical addresses. Takes at most `taken.size` + 1 steps per range. */
export function firstFreeAddress(pool: AddressPool, family: 4 | 6, taken: ReadonlySet<string>): string | undefined {
  for (const range of pool.filter((one) => one.family === family))
    for (let value = range.first; value <= range.last; value++) {
      const address = textOf(value, family);
      if (!taken.has(address)) return address;
    }
  return undefined;
}

function rangeOfEnds(text: string): AddressRange | undefined {
  const [from = "", to = from, ...more] = text.split("-");
  const family = ipFamily(from);
  if (family === undefined || family !== ipFamily(to) || more.length > 0 || [from, to].some(isIpv4Mapped))
    return undefined;
  const [first, last] = [addressToNumber(from), addressToNumber(to)];
  return first <= last ? { family, first, last } : undefined;
}

/** A CIDR of 256 addresses or more is likely a whole subnet, so its network and broadcast addresses are left out. */
function usableOfCidr(cidr: string): AddressRange | undefined {
  if (isIpv4Mapped(cidr.split("/")[0] ?? "")) return undefined;
  const { family, first, last } = must(parseCidr(cidr), "a valid CIDR");
  if (last - first < 255n) return { family, first, last };
  return { family, first: first + 1n, last: family === 4 ? last - 1n : last };
}

function textOf(value: bigint, family: 4 | 6): string {
  return formatIp(unmapIp(ipFromNumber(value, family)));
}
