// The TcpChallenges port over Linux's raw sockets (raw(7)), which take whole IP packets with any source address.
import { closeSync } from "node:fs";
import { endianness } from "node:os";
import { AppError, messageOf, must, parseIp } from "@keelson/base";
import type { TcpChallenge, TcpChallenges } from "@keelson/ports";
import { internetChecksum } from "./internet-checksum.ts";
import { AF_INET, AF_INET6, libcSockets, SOCK_CLOEXEC, SOCK_NONBLOCK, SOCK_RAW } from "./libc-sockets.ts";

const IPPROTO_TCP = 6;
const IPPROTO_RAW = 255;
const SYN = 0x02;
const ACK = 0x10;
const segmentBytes = 20;
const hopLimit = 64;

type Family = {
  readonly domain: number;
  /** The IP header up to its two addresses. The kernel fills in IPv4's length, identification and checksum. */
  readonly header: Uint8Array;
  /** The size of the family's struct sockaddr, and the position of the address in it. */
  readonly sockaddrBytes: number;
  readonly addressAt: number;
};

const ipv4: Family = {
  domain: AF_INET,
  header: Uint8Array.of(0x45, 0, 0, 0, 0, 0, 0, 0, hopLimit, IPPROTO_TCP, 0, 0),
  sockaddrBytes: 16,
  addressAt: 4,
};
const ipv6: Family = {
  domain: AF_INET6,
  header: Uint8Array.of(0x60, 0, 0, 0, 0, segmentBytes, IPPROTO_TCP, hopLimit),
  sockaddrBytes: 28,
  addressAt: 8,
};

export function createNodeTcpChallenges(): TcpChallenges {
  return {
    send: (challenges) => {
      const byFamily = Map.groupBy(challenges, ({ to }) => (to.address.includes(":") ? ipv6 : ipv4));
      for (const [family, own] of byFamily) sendAll(own, family);
    },
  };
}

function sendAll(challenges: readonly TcpChallenge[], family: Family): void {
  const libc = libcSockets();
  const socket = libc.socket(family.domain, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, IPPROTO_RAW);
  if (socket < 0) {
    const cause = libc.lastError();
    throw new AppError("net.cannot-listen", `cannot open a raw IP socket: ${messageOf(cause)}`, { cause });
  }
  const sockaddr = Buffer.alloc(family.sockaddrBytes);
  sockaddr[`writeUInt16${endianness()}`](family.domain);
  for (const challenge of challenges) {
    const source = must(parseIp(challenge.from.address), "a challenge comes from an IP address");
    const destination = must(parseIp(challenge.to.address), "a challenge goes to an IP address");
    const addresses = Buffer.concat([source, destination]);
    const packet = Buffer.concat([family.header, addresses, encodeSegment(challenge, addresses)]);
    sockaddr.set(destination, family.addressAt);
    // An error means that there is no route, or that a filter dropped the packet.
    libc.sendto(socket, packet, packet.length, 0, sockaddr, sockaddr.length);
  }
  closeSync(socket);
}

function encodeSegment({ from, to, receiver }: TcpChallenge, addresses: Uint8Array): Uint8Array {
  const segment = Buffer.alloc(segmentBytes);
  segment.writeUInt16BE(from.port, 0);
  segment.writeUInt16BE(to.port, 2);
  segment.writeUInt8((segmentBytes / 4) << 4, 12);
  segment.writeUInt8(receiver === "client" ? SYN | ACK : SYN, 13);
  // IPv6 pads and orders the fields of the pseudo-header differently, which gives the same sum.
  const pseudoHeader = [addresses, Uint8Array.of(0, IPPROTO_TCP, 0, segmentBytes)];
  segment.writeUInt16BE(internetChecksum(Buffer.concat([...pseudoHeader, segment])), 16);
  return segment;
}
