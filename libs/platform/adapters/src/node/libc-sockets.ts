// The C library's socket calls on Linux, for the kinds of socket that Node lacks. koffi is loaded at the first use.
import { createRequire } from "node:module";
import { getSystemErrorName } from "node:util";
import type * as Koffi from "koffi";

export const AF_INET = 2;
export const AF_INET6 = 10;
export const SOCK_RAW = 3;
export const SOCK_NONBLOCK = 0x800;
export const SOCK_CLOEXEC = 0x80000;

/** Each call returns a negative number if it fails, and `lastError` then says why. */
export type LibcSockets = {
  readonly socket: (domain: number, type: number, protocol: number) => number;
  readonly setsockopt: (socket: number, level: number, name: number, value: Int32Array, length: number) => number;
  readonly sendto: (...args: readonly (number | Uint8Array)[]) => number;
  readonly recv: (socket: number, into: Uint8Array, length: number, flags: number) => number;
  readonly lastError: () => Error;
};

let loaded: LibcSockets | undefined;

export function libcSockets(): LibcSockets {
  if (loaded !== undefined) return loaded;
  const koffi = createRequire(import.meta.url)("koffi") as typeof Koffi;
  const library = koffi.load(null);
  loaded = {
    socket: library.func("int socket(int, int, int)"),
    setsockopt: library.func("int setsockopt(int, int, int, const void *, unsigned int)"),
    sendto: library.func("long sendto(int, const void *, size_t, int, const void *, unsigned int)"),
    recv: library.func("long recv(int, void *, size_t, int)"),
    lastError: () => new Error(getSystemErrorName(-koffi.errno())),
  };
  return loaded;
}
