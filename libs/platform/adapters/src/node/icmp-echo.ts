// The IcmpEcho port over Linux's raw sockets (RFC 792, raw(7)). Nothing waits on them: messages stay in the kernel's
// buffer until they are taken, so they cost no wake-up, and a stalled process loses none.
import { closeSync } from "node:fs";
import { endianness } from "node:os";
import { AppError, messageOf, parseIp } from "@keelson/base";
import type { EchoMessage, EchoSocket, IcmpEcho } from "@keelson/ports";
import { internetChecksum } from "./internet-checksum.ts";
import { AF_INET, libcSockets, SOCK_CLOEXEC, SOCK_NONBLOCK, SOCK_RAW } from "./libc-sockets.ts";

const IPPROTO_ICMP = 1;
const SOL_SOCKET = 1;
const SO_SNDBUFFORCE = 32;
const SOL_RAW = 255;
const ICMP_FILTER = 1;
const ICMP_ECHOREPLY = 0;
const ICMP_ECHO = 8;

const headerBytes = 8;
const emptyRequestHeader = Uint8Array.of(ICMP_ECHO, 0, 0, 0, 0, 0, 0, 0);
/** Requests to a machine that is down wait for ARP in this buffer. If it were full, those to the others would be dropped. */
const sendBufferBytes = 4 * 1024 * 1024;
/** More than the kernel's default buffer holds. The bound ends a call during a flood. */
const takenMax = 1_024;

export function createNodeIcmpEcho(): IcmpEcho {
  return { open: () => new RawEchoSocket() };
}

class RawEchoSocket implements EchoSocket {
  // With one socket for both, a flood of requests would crowd out the replies.
  readonly #replies = openRawSocket(ICMP_ECHOREPLY);
  readonly #requests = openRawSocket(ICMP_ECHO);
  /** A longer packet is cut off. */
  readonly #received = Buffer.alloc(1_500);
  /** A struct sockaddr_in: the address family, a port that is not used, and the address. */
  readonly #destination = Buffer.alloc(16);
  #identifier = 0;

  constructor() {
    this.#destination[`writeUInt16${endianness()}`](AF_INET);
    // Without CAP_NET_ADMIN this fails, and the default size stays.
    setOption(this.#replies, { level: SOL_SOCKET, name: SO_SNDBUFFORCE, value: sendBufferBytes });
  }

  send({ address, payload }: EchoMessage): void {
    const ip = parseIp(address);
    if (ip?.length !== 4) return;
    this.#destination.set(ip, 4);
    this.#identifier = (this.#identifier + 1) & 0xffff;
    const packet = Buffer.allocUnsafe(headerBytes + payload.length);
    packet.set(emptyRequestHeader);
    packet.writeUInt16BE(this.#identifier, 4);
    packet.set(payload, headerBytes);
    packet.writeUInt16BE(internetChecksum(packet), 2);
    // An error means that there is no route, or that a filter dropped the request. Either way no reply comes.
    libcSockets().sendto(this.#replies, packet, packet.length, 0, this.#destination, this.#destination.length);
  }

  takeReplies(): readonly EchoMessage[] {
    return this.#take(this.#replies);
  }

  takeRequests(): readonly EchoMessage[] {
    return this.#take(this.#requests);
  }

  close(): void {
    closeSync(this.#replies);
    closeSync(this.#requests);
  }

  #take(socket: number): readonly EchoMessage[] {
    const packet = this.#received;
    const messages: EchoMessage[] = [];
    while (messages.length < takenMax) {
      const length = libcSockets().recv(socket, packet, packet.length, 0);
      if (length < 0) break;
      // A raw socket gets the IP header too, which gives its own length in words.
      const payloadAt = (packet.readUInt8(0) & 0x0f) * 4 + headerBytes;
      const address = `${packet[12]}.${packet[13]}.${packet[14]}.${packet[15]}`;
      messages.push({ address, payload: Buffer.from(packet.subarray(payloadAt, length)) });
    }
    return messages;
  }
}

/** Opens a socket that receives only ICMP messages of one type. */
function openRawSocket(type: number): number {
  const libc = libcSockets();
  const socket = libc.socket(AF_INET, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, IPPROTO_ICMP);
  if (socket >= 0 && setOption(socket, { level: SOL_RAW, name: ICMP_FILTER, value: ~(1 << type) })) return socket;
  const cause = libc.lastError();
  if (socket >= 0) closeSync(socket);
  throw new AppError("net.cannot-listen", `cannot open a raw ICMP socket: ${messageOf(cause)}`, { cause });
}

type SocketOption = { readonly level: number; readonly name: number; readonly value: number };

function setOption(socket: number, { level, name, value }: SocketOption): boolean {
  return libcSockets().setsockopt(socket, level, name, Int32Array.of(value), Int32Array.BYTES_PER_ELEMENT) === 0;
}
