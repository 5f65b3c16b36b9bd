// Sends a datagram to a Unix socket on Linux.
import { closeSync } from "node:fs";
import { endianness } from "node:os";
import { libcSockets, SOCK_NONBLOCK } from "./libc-sockets.ts";

const AF_UNIX = 1;
const SOCK_DGRAM = 2;

/** A path that starts with `@` is in the abstract namespace. Never blocks; throws if the datagram was not sent. */
export function sendUnixDatagram(path: string, text: string): void {
  const libc = libcSockets();
  // struct sockaddr_un: the address family in two bytes, then the path.
  const address = Buffer.concat([Buffer.alloc(2), Buffer.from(path.replace(/^@/, "\0"))]);
  address[`writeUInt16${endianness()}`](AF_UNIX);
  const message = Buffer.from(text);
  const socket = libc.socket(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK, 0);
  if (socket < 0) throw libc.lastError();
  try {
    if (libc.sendto(socket, message, message.length, 0, address, address.length) < 0) throw libc.lastError();
  } finally {
    closeSync(socket);
  }
}
