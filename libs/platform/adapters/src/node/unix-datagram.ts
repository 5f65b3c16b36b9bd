// Sends a datagram to a Unix socket on Linux. Node has no such sockets, so this calls the C library through koffi, which
// is loaded at the first use.
import { closeSync } from "node:fs";
import { createRequire } from "node:module";
import { endianness } from "node:os";
import { getSystemErrorName } from "node:util";
import type * as Koffi from "koffi";

const AF_UNIX = 1;
const SOCK_DGRAM = 2;
const SOCK_NONBLOCK = 0x800;

let libc: ReturnType<typeof loadLibc> | undefined;

function loadLibc() {
  const koffi = createRequire(import.meta.url)("koffi") as typeof Koffi;
  const library = koffi.load(null);
  return {
    socket: library.func("int socket(int, int, int)") as (domain: number, type: number, protocol: number) => number,
    sendto: library.func("long sendto(int, const void *, size_t, int, const void *, unsigned int)") as (
      ...args: readonly (number | Buffer)[]
    ) => number,
    lastError: () => new Error(getSystemErrorName(-koffi.errno())),
  };
}

/** A path that starts with `@` is in the abstract namespace. Never blocks; throws if the datagram was not sent. */
export function sendUnixDatagram(path: string, text: string): void {
  libc ??= loadLibc();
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
