// IP addresses in DNS: their comparison, and their names under in-addr.arpa and ip6.arpa.
import { isSameAddress as isSameIp } from "@keelson/api";
import { parseIp } from "@keelson/base";

/** Whether two texts denote the same address, however they are written. */
export function isSameAddress(a: string, b: string): boolean {
  return a === b || isSameIp(a, b);
}

/** The address that a name under `in-addr.arpa` or `ip6.arpa` stands for; undefined for any other name. */
export function addressOfReverseName(labels: readonly string[]): Uint8Array | undefined {
  const [top, zone] = [labels.at(-1), labels.at(-2)];
  const parts = labels.slice(0, -2).reverse();
  if (top !== "arpa") return undefined;
  if (zone === "in-addr") return parts.length === 4 ? parseIp(parts.join(".")) : undefined;
  if (zone !== "ip6" || parts.length !== 32 || !parts.every((digit) => /^[0-9a-f]$/.test(digit))) return undefined;
  return Uint8Array.from({ length: 16 }, (_, at) => Number.parseInt(`${parts[at * 2]}${parts[at * 2 + 1]}`, 16));
}
