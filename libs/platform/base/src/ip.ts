// IP addresses as text, as 4 or 16 bytes, and as numbers. The syntax is that of Go's `netip.ParseAddr` without zones:
// no leading zeros in IPv4, and an IPv4-mapped address such as `::ffff:10.0.0.1` is IPv6.

export type IpFamily = 4 | 6;

const octet = String.raw`(25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d)`;
const ipv4Syntax = new RegExp(String.raw`^${octet}\.${octet}\.${octet}\.${octet}$`);
const groupSyntax = /^[\da-fA-F]{1,4}$/;

/** Undefined when the text is not an address. */
export function ipFamily(text: string): IpFamily | undefined {
  if (ipv4Syntax.test(text)) return 4;
  return parseIpv6(text) === undefined ? undefined : 6;
}

/** 4 or 16 bytes; undefined when the text is not an address. */
export function parseIp(text: string): Uint8Array | undefined {
  const match = ipv4Syntax.exec(text);
  if (match === null) return parseIpv6(text);
  return Uint8Array.of(Number(match[1]), Number(match[2]), Number(match[3]), Number(match[4]));
}

/** The canonical text (RFC 5952), as Go's `netip.Addr` prints it. */
export function formatIp(ip: Uint8Array): string {
  const unmapped = unmapIp(ip);
  if (unmapped !== ip) return `::ffff:${unmapped.join(".")}`;
  if (ip.length === 4) return ip.join(".");
  const groups = hexGroups(ip);
  // `::` replaces the first of the longest runs of zeros, and never a single zero.
  let longest = { start: 0, length: 0 };
  let length = 0;
  for (const [index, group] of groups.entries()) {
    length = group === "0" ? length + 1 : 0;
    if (length > longest.length) longest = { start: index + 1 - length, length };
  }
  if (longest.length < 2) return groups.join(":");
  return `${groups.slice(0, longest.start).join(":")}::${groups.slice(longest.start + longest.length).join(":")}`;
}

/** Like `formatIp`, but IPv6 always has eight groups, without leading zeros. */
export function formatIpUncompressed(ip: Uint8Array): string {
  return ip.length === 4 ? ip.join(".") : hexGroups(ip).join(":");
}

/** The IPv4 address inside an IPv4-mapped one. Any other address is returned itself. */
export function unmapIp(ip: Uint8Array): Uint8Array {
  const isMapped = ip[10] === 0xff && ip[11] === 0xff && ip.subarray(0, 10).every((byte) => byte === 0);
  return isMapped ? ip.subarray(12) : ip;
}

/** The address as an unsigned number of 32 or 128 bits. */
export function ipToNumber(ip: Uint8Array): bigint {
  return ip.reduce((value, byte) => (value << 8n) | BigInt(byte), 0n);
}

/** The address in the low 32 or 128 bits of `value`. */
export function ipFromNumber(value: bigint, family: IpFamily): Uint8Array {
  const ip = new Uint8Array(family === 4 ? 4 : 16);
  for (let at = ip.length - 1, rest = value; at >= 0; at--, rest >>= 8n) ip[at] = Number(rest & 0xffn);
  return ip;
}

function parseIpv6(text: string): Uint8Array | undefined {
  const [before = "", after, extra] = text.split("::", 3);
  const head = bytesOfGroups(before, after === undefined);
  const tail = bytesOfGroups(after ?? "", true);
  if (head === undefined || tail === undefined || extra !== undefined) return undefined;
  // `::` stands for at least one group.
  if (after === undefined ? head.length !== 16 : head.length + tail.length >= 16) return undefined;
  const ip = new Uint8Array(16);
  ip.set(head);
  ip.set(tail, 16 - tail.length);
  return ip;
}

/** Groups separated by colons. The last four bytes of an address may be written as IPv4. */
function bytesOfGroups(text: string, endsAddress: boolean): readonly number[] | undefined {
  const bytes: number[] = [];
  const groups = text === "" ? [] : text.split(":");
  for (const [index, group] of groups.entries()) {
    if (groupSyntax.test(group)) {
      const value = Number.parseInt(group, 16);
      bytes.push(value >> 8, value & 0xff);
    } else if (endsAddress && index === groups.length - 1 && ipv4Syntax.test(group)) {
      bytes.push(...group.split(".").map(Number));
    } else return undefined;
  }
  return bytes;
}

function hexGroups(ip: Uint8Array): readonly string[] {
  const groups: string[] = [];
  for (let at = 0; at < ip.length; at += 2) groups.push((((ip[at] ?? 0) << 8) | (ip[at + 1] ?? 0)).toString(16));
  return groups;
}
