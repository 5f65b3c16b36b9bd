// IP addresses in DNS: as bytes in records, and as names under in-addr.arpa and ip6.arpa.
import { ipFamily } from "@keelson/api";
import { equalBytes } from "@keelson/base";

/** 4 or 16 bytes; undefined when the text is not an address. */
export function addressBytes(text: string): Uint8Array | undefined {
  const family = ipFamily(text);
  if (family === undefined) return undefined;
  return family === 4 ? Uint8Array.from(text.split("."), Number) : ipv6Bytes(text);
}

function ipv6Bytes(text: string): Uint8Array {
  const [head = "", tail] = text.split("::");
  const before = groupsOf(head);
  const after = tail === undefined ? [] : groupsOf(tail);
  const bytes = new Uint8Array(16);
  const write = (group: number, at: number): void => {
    bytes[at * 2] = group >> 8;
    bytes[at * 2 + 1] = group & 0xff;
  };
  before.forEach(write);
  after.forEach((group, index) => write(group, 8 - after.length + index));
  return bytes;
}

function groupsOf(text: string): readonly number[] {
  if (text === "") return [];
  return text.split(":").flatMap((part) => {
    if (!part.includes(".")) return [Number.parseInt(part, 16)];
    const [a = 0, b = 0, c = 0, d = 0] = part.split(".").map(Number);
    return [(a << 8) | b, (c << 8) | d];
  });
}

/** The canonical text: `10.3.0.1`, or eight groups without leading zeros and without `::`. */
export function addressText(bytes: Uint8Array): string {
  if (bytes.length === 4) return bytes.join(".");
  const groups: string[] = [];
  for (let at = 0; at + 1 < bytes.length; at += 2)
    groups.push((((bytes[at] as number) << 8) | (bytes[at + 1] as number)).toString(16));
  return groups.join(":");
}

/** Whether two texts denote the same address, however they are written. */
export function isSameAddress(a: string, b: string): boolean {
  if (a === b) return true;
  const [first, second] = [addressBytes(a), addressBytes(b)];
  return first !== undefined && second !== undefined && equalBytes(first, second);
}

/** The address that a name under `in-addr.arpa` or `ip6.arpa` stands for; undefined for any other name. */
export function addressOfReverseName(labels: readonly string[]): Uint8Array | undefined {
  const [top, zone] = [labels.at(-1), labels.at(-2)];
  const parts = labels.slice(0, -2).reverse();
  if (top !== "arpa") return undefined;
  if (zone === "in-addr") return parts.length === 4 ? addressBytes(parts.join(".")) : undefined;
  if (zone !== "ip6" || parts.length !== 32 || !parts.every((digit) => /^[0-9a-f]$/.test(digit))) return undefined;
  return Uint8Array.from({ length: 16 }, (_, at) => Number.parseInt(`${parts[at * 2]}${parts[at * 2 + 1]}`, 16));
}
