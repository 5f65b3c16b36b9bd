// One listening socket for gRPC and plain HTTP: HTTP/2 goes to the gRPC server, HTTP/1 (health probes, metrics,
// version) to an HTTP handler. With TLS, ALPN selects the protocol; otherwise the first bytes do, and they also detect
// TLS on a port that accepts both. Owning the socket gives exact errors for a port in use. Used only by rpc-server.ts.
import { once } from "node:events";
import { unlinkSync } from "node:fs";
import { connect, createServer, isIP, type Server, type Socket } from "node:net";
import { createServer as createTlsServer, type SecureContextOptions, type TLSSocket } from "node:tls";
import { AppError, messageOf } from "@keelson/base";
import type { RpcTraffic, ServerTls } from "@keelson/ports";
import { plainSerial } from "../identity/revocation-list.ts";
import type { ConnectionBudget } from "../node/connection-budget.ts";
import { clientCertificateOf } from "../identity/client-certificate.ts";
import { splitAddress } from "../node/health-server.ts";
import { chainLengthMax, prefaceTimeoutMs } from "./limits.ts";

export interface Acceptor {
  /** `host:port` with the port that was bound, or `unix:/path`. */
  readonly address: string;
  /** No new connections; existing ones stay. */
  stop(): void;
  /** The total over all sockets, including closed ones. */
  traffic(): RpcTraffic;
  /** Destroys every connection. */
  destroy(): void;
}

export type AcceptorOptions = {
  readonly address: string;
  readonly tls: ServerTls | undefined;
  readonly alsoPlain: boolean;
  readonly budget?: ConnectionBudget | undefined;
  readonly onHttp2: (socket: Socket) => void;
  readonly onHttp1: (socket: Socket) => void;
};

/** Listens. Rejects with AppError `net.address-in-use`, `net.cannot-listen` or `net.bad-certificate`. */
export async function openAcceptor(options: AcceptorOptions): Promise<Acceptor> {
  const sockets = new Set<Socket>();
  let [receivedBytes, sentBytes] = [0, 0];
  const track = (socket: Socket): void => {
    sockets.add(socket);
    socket.setNoDelay(true);
    socket.on("error", () => socket.destroy());
    socket.once("close", () => {
      sockets.delete(socket);
      receivedBytes += socket.bytesRead;
      sentBytes += socket.bytesWritten;
    });
  };
  const server = buildServer(options, track);
  options.budget?.cover(server);
  await listen(server, options.address);
  return {
    address: boundAddress(server, options.address),
    stop: () => void server.close(),
    traffic: () => {
      const sum = { receivedBytes, sentBytes };
      for (const { bytesRead, bytesWritten } of sockets) {
        sum.receivedBytes += bytesRead;
        sum.sentBytes += bytesWritten;
      }
      return sum;
    },
    destroy: () => {
      server.close();
      for (const socket of sockets) socket.destroy();
    },
  };
}

function buildServer(options: AcceptorOptions, track: (socket: Socket) => void): Server {
  if (options.tls === undefined) return plainServer(options, track);
  try {
    return options.alsoPlain ? mixedServer(options, options.tls, track) : tlsServer(options, options.tls, track);
  } catch (error) {
    const text = `cannot use the certificate, key, CA or revocation list for ${options.address}: ${messageOf(error)}`;
    throw new AppError("net.bad-certificate", text, { cause: error });
  }
}

function plainServer(options: AcceptorOptions, track: (socket: Socket) => void): Server {
  return createServer((socket) => {
    track(socket);
    route(socket, options);
  });
}

/** TLS records of a handshake begin with this byte; no HTTP request does. */
const tlsHandshake = 22;

function mixedServer(options: AcceptorOptions, tls: ServerTls, track: (socket: Socket) => void): Server {
  // This server has no socket of its own. TLS traffic is counted on the outer socket.
  const secured = tlsServer(options, tls, (socket) => void socket.on("error", () => socket.destroy()));
  const server = createServer((socket) => {
    track(socket);
    onFirstBytes(socket, (head) => {
      if (head[0] === tlsHandshake) secured.emit("connection", socket);
      else handOver(socket, head, options);
    });
  });
  return server.once("close", () => secured.emit("close"));
}

/** Dispatches the connection by its first bytes. */
function route(socket: Socket, options: AcceptorOptions): void {
  onFirstBytes(socket, (head) => handOver(socket, head, options));
}

function handOver(socket: Socket, head: Buffer, options: AcceptorOptions): void {
  // "PRI * HTTP/2.0" opens every HTTP/2 connection; PRI is no HTTP/1 method.
  if (head.subarray(0, 3).equals(http2Preface.subarray(0, Math.min(3, head.length)))) options.onHttp2(socket);
  else options.onHttp1(socket);
}

/** Peeks at the first bytes without consuming them. A client that sends nothing in time is disconnected. */
function onFirstBytes(socket: Socket, next: (head: Buffer) => void): void {
  const timer = setTimeout(() => socket.destroy(), prefaceTimeoutMs);
  socket.once("close", () => clearTimeout(timer));
  socket.once("readable", () => {
    clearTimeout(timer);
    const head = socket.read() as Buffer | null;
    if (head === null) return;
    socket.unshift(head);
    next(head);
  });
}

const http2Preface = Buffer.from("PRI");

function tlsServer(options: AcceptorOptions, tls: ServerTls, track: (socket: Socket) => void): Server {
  const server = createTlsServer(
    {
      ...secureContext(tls),
      requestCert: tls.ca !== undefined,
      rejectUnauthorized: tls.requireClientCertificate,
      handshakeTimeout: prefaceTimeoutMs,
      // gRPC clients offer only h2. One that also offers HTTP/1.1 is a browser, a probe or curl, and wants plain HTTP.
      ALPNCallback: ({ protocols }) => ["http/1.1", "h2"].find((name) => protocols.includes(name)),
    },
    (socket) => {
      track(socket);
      if (!isAllowed(socket, tls)) socket.destroy();
      else if (socket.alpnProtocol === "h2") options.onHttp2(socket);
      else if (socket.alpnProtocol === "http/1.1") options.onHttp1(socket);
      else route(socket, options);
    },
  ).on("tlsClientError", (_error, socket) => socket.destroy());
  // New connections get the new certificates and new session ticket keys; existing ones are unaffected.
  const off = tls.onChange?.(() => server.setSecureContext(secureContext(tls)));
  if (off !== undefined) server.once("close", off);
  return server;
}

function secureContext(tls: ServerTls): SecureContextOptions {
  return {
    cert: tls.certificate,
    key: tls.key,
    minVersion: tls.minVersion ?? "TLSv1.2",
    maxVersion: tls.maxVersion ?? "TLSv1.3",
    ...(tls.ciphers === undefined ? {} : { ciphers: tls.ciphers }),
    ...(tls.ca === undefined ? {} : { ca: tls.ca }),
  };
}

/** Whether a verified certificate is not revoked and has the required name. */
function isAllowed(socket: TLSSocket, tls: ServerTls): boolean {
  if (tls.revoked !== undefined && hasRevoked(socket, tls.revoked)) return false;
  const { allowedCommonNames, allowedHostnames } = tls;
  if (allowedCommonNames === undefined && allowedHostnames === undefined) return true;
  const certificate = socket.authorized ? socket.getPeerX509Certificate() : undefined;
  if (certificate === undefined) return false;
  const commonName = clientCertificateOf(socket)?.commonName;
  if (allowedCommonNames?.every((name) => name !== commonName) === true) return false;
  const isValidFor = (host: string): boolean =>
    (isIP(host) === 0 ? certificate.checkHost(host) : certificate.checkIP(host)) !== undefined;
  return allowedHostnames?.some(isValidFor) ?? true;
}

/** Checks the whole chain, not only the client's certificate. */
function hasRevoked(socket: TLSSocket, revoked: ReadonlySet<string>): boolean {
  let certificate = socket.getPeerX509Certificate();
  for (let depth = 0; certificate !== undefined && depth < chainLengthMax; depth++) {
    if (revoked.has(plainSerial(certificate.serialNumber))) return true;
    certificate = certificate.issuerCertificate;
  }
  return false;
}

async function listen(server: Server, address: string): Promise<void> {
  try {
    await bind(server, address);
  } catch (error) {
    const code = error instanceof Error && "code" in error ? error.code : undefined;
    if (code === "EADDRINUSE" && address.startsWith("unix:") && (await isStale(unixPath(address)))) {
      unlinkSync(unixPath(address));
      return bind(server, address);
    }
    if (code === "EADDRINUSE") {
      throw new AppError("net.address-in-use", `cannot listen on ${address}: the address is already in use`, {
        cause: error,
      });
    }
    throw new AppError("net.cannot-listen", `cannot listen on ${address}: ${messageOf(error)}`, { cause: error });
  }
}

async function bind(server: Server, address: string): Promise<void> {
  const [host, port] = splitAddress(address);
  if (address.startsWith("unix:")) server.listen({ path: unixPath(address) });
  else server.listen({ host, port, backlog: 1024 });
  await once(server, "listening");
}

/** True when a socket file is left over from a process that no longer listens. */
async function isStale(path: string): Promise<boolean> {
  const probe = connect({ path });
  try {
    await once(probe, "connect");
    return false;
  } catch {
    return true; // refused: nothing listens on it
  } finally {
    probe.destroy();
  }
}

function unixPath(address: string): string {
  return address.replace(/^unix:(\/\/(?=\/))?/, "");
}

function boundAddress(server: Server, asked: string): string {
  const bound = server.address();
  if (bound === null || typeof bound === "string") return asked;
  return `${asked.slice(0, asked.lastIndexOf(":"))}:${bound.port}`;
}
