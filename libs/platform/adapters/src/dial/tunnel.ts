// Opens a connection to a server through a proxy, with HTTP's CONNECT (RFC 9110, section 9.3.6) or with SOCKS5 (RFC 1928
// and 1929). The proxy resolves the server's name.
import { once } from "node:events";
import { connect, isIPv4, type Socket } from "node:net";
import { unescape } from "node:querystring";
import { connect as connectTls } from "node:tls";
import type { ClientTls, ProxyChoice } from "@keelson/ports";
import { connectProblem, hostOf, portOf, tcpOptions, tlsOptionsFor } from "./client-options.ts";
import { tunnelHeadBytesMax, tunnelTimeoutMs } from "./limits.ts";

export type ProxyRoute = {
  readonly proxy: URL;
  /** Also verifies a proxy that has TLS, as in Go. */
  readonly tls: ClientTls;
  readonly tunnel?: Exclude<ProxyChoice, string>["tunnel"];
  readonly signal: AbortSignal;
};

/** Reads exactly `length` bytes. */
type Read = (length: number) => Promise<Buffer>;

export function isSocks({ protocol }: URL): boolean {
  return protocol.startsWith("socks");
}

/** The header with the credentials of the proxy's URL, if it has any. */
export function proxyAuthorization(proxy: URL): Readonly<Record<string, string>> {
  if (proxy.username === "" && proxy.password === "") return {};
  const credentials = Buffer.from(`${unescape(proxy.username)}:${unescape(proxy.password)}`);
  return { "Proxy-Authorization": `Basic ${credentials.toString("base64")}` };
}

/**
 * A connection that leads to `server`. For plain HTTP through an HTTP proxy, it leads to the proxy, and each request
 * names the server, unless the route has `tunnel`.
 */
export async function openTunnel(server: URL, { proxy, tls, tunnel, signal: closed }: ProxyRoute): Promise<Socket> {
  const signal = AbortSignal.any([closed, AbortSignal.timeout(tunnelTimeoutMs)]);
  const address = { host: hostOf(proxy), port: portOf(proxy), ...tcpOptions };
  const isSecure = proxy.protocol === "https:";
  const socket = isSecure
    ? connectTls({ ...address, ...tlsOptionsFor(tunnel?.tls?.serverName ?? address.host, tunnel?.tls ?? tls) })
    : connect(tunnel?.socketPath === undefined ? address : { path: tunnel.socketPath });
  socket.setNoDelay(true).on("error", () => undefined); // reported by `once`, and later by the socket's user
  const read: Read = async (length) => {
    for (;;) {
      const bytes = socket.read(length) as Buffer | null;
      if (bytes?.length === length) return bytes;
      if (bytes !== null || socket.readableEnded || socket.destroyed) throw new Error("unexpected EOF");
      await Promise.race([once(socket, "readable", { signal }), ended]);
    }
  };
  const ended = new Promise((resolve) => socket.once("close", resolve));
  try {
    await once(socket, isSecure ? "secureConnect" : "connect", { signal });
    if (isSocks(proxy)) await socksConnect(socket, read, { server, proxy });
    else if (server.protocol === "https:" || tunnel !== undefined) await httpConnect(socket, read, { server, proxy });
    return socket;
  } catch (error) {
    socket.destroy();
    throw new Error(`proxyconnect ${proxy.host}: ${connectProblem(signal.reason ?? error)}`, { cause: error });
  }
}

type Ends = { readonly server: URL; readonly proxy: URL };

async function httpConnect(socket: Socket, read: Read, { server, proxy }: Ends): Promise<void> {
  const target = `${server.hostname}:${portOf(server)}`;
  const headers = Object.entries({ Host: target, ...proxyAuthorization(proxy) });
  socket.write(`CONNECT ${target} HTTP/1.1\r\n${headers.map(([name, value]) => `${name}: ${value}\r\n`).join("")}\r\n`);
  let head = "";
  while (!/\n\r?\n$/.test(head.slice(-3))) {
    if (head.length === tunnelHeadBytesMax) throw new Error("the response to CONNECT is too long");
    head += (await read(1)).toString("latin1");
  }
  const [, status = "not an HTTP response"] = /^HTTP\/1\.[01] ([ -~]{3,100})/.exec(head) ?? [];
  if (!/^200( |$)/.test(status)) throw new Error(status);
}

const socks = { version: 5, anonymous: 0, password: 2, connect: 1, ipv4: 1, domain: 3, ipv6: 4, success: 0 } as const;

async function socksConnect(socket: Socket, read: Read, { server, proxy }: Ends): Promise<void> {
  const methods = proxy.username === "" ? [socks.anonymous] : [socks.anonymous, socks.password];
  socket.write(Buffer.of(socks.version, methods.length, ...methods));
  const [version, method] = await read(2);
  if (version !== socks.version) throw new Error("not a SOCKS5 proxy");
  if (!methods.some((offered) => offered === method)) throw new Error("no acceptable authentication methods");
  if (method === socks.password) {
    socket.write(Buffer.of(1, ...withLength(unescape(proxy.username)), ...withLength(unescape(proxy.password))));
    if ((await read(2))[1] !== socks.success) throw new Error("username/password authentication failed");
  }
  const [host, port] = [hostOf(server), portOf(server)];
  const address = isIPv4(host) ? [socks.ipv4, ...host.split(".").map(Number)] : [socks.domain, ...withLength(host)];
  socket.write(Buffer.of(socks.version, socks.connect, 0, ...address, port >> 8, port & 0xff));
  const [, reply, , type] = await read(4);
  if (reply !== socks.success) throw new Error(`cannot connect to ${server.host}: SOCKS5 reply ${reply}`);
  // The address and port that the proxy has bound.
  const addressBytes = type === socks.ipv4 ? 4 : type === socks.ipv6 ? 16 : (await read(1)).readUInt8();
  await read(addressBytes + 2);
}

function withLength(text: string): readonly number[] {
  const bytes = Buffer.from(text);
  if (bytes.length > 0xff) throw new Error("a name or password is too long for SOCKS5");
  return [bytes.length, ...bytes];
}
