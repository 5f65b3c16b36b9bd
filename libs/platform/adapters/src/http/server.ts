// The HttpServer port: HTTPS that speaks HTTP/2 and HTTP/1.1 on one port (ALPN), or plain HTTP/1.1 without TLS.
// Every connection has deadlines for its handshake, headers and body, and bounds on header size and streams.
import type { IncomingMessage, Server as Http1Server, ServerResponse } from "node:http";
import { createServer as createTlsServer, type SecureContextOptions, type TLSSocket } from "node:tls";
import type { HttpHandler, HttpListener, HttpListenOptions, HttpRequest, HttpServer } from "@keelson/ports";
import type { ConnectionBudget } from "../node/connection-budget.ts";
import { Http2Connections } from "./http2-connections.ts";
import {
  apiHeaderBytesMax,
  handshakeTimeoutMs,
  headerBytesMax,
  headersTimeoutMs,
  idleCloseDelayMs,
  keepAliveTimeoutMs,
  requestTimeoutMs,
  slowRequestsEveryMs,
  streamKeepAliveMs,
  streamsPerSessionMax,
} from "./limits.ts";
import { listenOn } from "./listener.ts";
import { createServer as createHttpServer } from "./node-http.ts";
import { answerMalformedRequests } from "./malformed-requests.ts";
import { wrapRequest } from "./request.ts";
import { wrapResponse } from "./response.ts";
import { isUpgradeRequest, serveUpgrades } from "./upgrade.ts";

export function createNodeHttpServer({ budget }: { readonly budget?: ConnectionBudget } = {}): HttpServer {
  return {
    listen: (options, handler) => {
      if (options.tls !== undefined) return listenSecurely(options, { tls: options.tls, budget }, handler);
      const server = http1Server(handler, options.uploadTimeoutMs);
      budget?.cover(server);
      return listenOn(server, options.address);
    },
  };
}

/** Limits for Node's own HTTP/2 server, which also serves HTTP/1.1 on the same port. */
export const http2Bounds = {
  allowHTTP1: true,
  handshakeTimeout: handshakeTimeoutMs,
  maxHeaderListPairs: 128,
  maxSessionInvalidFrames: 100,
  streamResetBurst: 1000,
  streamResetRate: 33,
  settings: {
    maxConcurrentStreams: streamsPerSessionMax,
    maxHeaderListSize: headerBytesMax,
    initialWindowSize: 1 << 20,
  },
} as const;

function http1Server(handler: HttpHandler, uploadTimeoutMs: number | undefined): Http1Server {
  const serve = (request: IncomingMessage, response: ServerResponse): void => {
    const wrapped = wrapResponse(response, true);
    handler(uploadTimeoutMs === undefined ? wrapRequest(request) : wrapPossibleUpload(request), wrapped).catch(() => {
      // The handler reports its own failures; one that escapes must not leave the client waiting.
      if (!response.headersSent) wrapped.head(500, {});
      wrapped.end();
    });
  };
  const bounds = {
    maxHeaderSize: apiHeaderBytesMax,
    headersTimeout: headersTimeoutMs,
    requestTimeout: uploadTimeoutMs ?? requestTimeoutMs,
    keepAliveTimeout: keepAliveTimeoutMs,
    connectionsCheckingInterval: slowRequestsEveryMs,
  };
  const server = createHttpServer(
    { ...bounds, requireHostHeader: false, shouldUpgradeCallback: isUpgradeRequest },
    serve,
  );
  answerMalformedRequests(server);
  serveUpgrades(server, handler);
  return server;
}

/** Node has one timeout for all requests of a server. This applies the usual one to those that the handler does not stream. */
function wrapPossibleUpload(request: IncomingMessage): HttpRequest {
  const { socket } = request;
  const timer = setTimeout(() => request.complete || socket.destroy(), requestTimeoutMs).unref();
  request.once("end", () => clearTimeout(timer));
  const wrapped = wrapRequest(request);
  return {
    ...wrapped,
    pieces: () => {
      clearTimeout(timer);
      return wrapped.pieces();
    },
  };
}

/**
 * Serves HTTP/2 with @keelson/http2; HTTP/1.1 connections are handed to a Node server that has no socket of its own.
 */
async function listenSecurely(
  { address, hasHttp2 = true, uploadTimeoutMs }: HttpListenOptions,
  {
    tls,
    budget,
  }: { readonly tls: NonNullable<HttpListenOptions["tls"]>; readonly budget: ConnectionBudget | undefined },
  handler: HttpHandler,
): Promise<HttpListener> {
  const http1 = http1Server(handler, uploadTimeoutMs);
  const http2 = new Http2Connections(handler);
  const server = createTlsServer(
    {
      ...secureContext(tls),
      ALPNProtocols: hasHttp2 ? ["h2", "http/1.1"] : ["http/1.1"],
      requestCert: tls.ca !== undefined,
      rejectUnauthorized: false, // an unverified certificate is ignored; authentication decides
      handshakeTimeout: handshakeTimeoutMs,
      // TCP keepalive detects watch clients whose machine is gone.
      keepAlive: true,
      keepAliveInitialDelay: streamKeepAliveMs,
    },
    (socket) => {
      if (socket.alpnProtocol === "h2") acceptLater(http2, socket);
      else http1.emit("connection", socket);
    },
  );
  server.on("tlsClientError", () => undefined); // scanners and plain-text clients
  // New connections get the new certificates; existing ones are unaffected.
  const off = tls.onChange?.(() => server.setSecureContext(secureContext(tls)));
  server.once("close", () => {
    off?.();
    http1.close(); // stops its request timeout checks
  });
  budget?.cover(server);
  const listener = await listenOn(server, address, () => {
    http2.drain();
    // Closing an idle connection loses a request that is just being sent. Active clients are first told with a response.
    http1.prependListener("request", (_request, response) => void (response.shouldKeepAlive = false));
    setTimeout(() => http1.closeIdleConnections(), idleCloseDelayMs).unref();
  });
  http1.emit("listening"); // starts those checks
  return listener;
}

/**
 * Waits one turn: OpenSSL's error queue still holds the failed verification of a client certificate, which would be
 * reported as a failure of the first write.
 */
function acceptLater(http2: Http2Connections, socket: TLSSocket): void {
  if (socket.authorized) return http2.accept(socket);
  socket.on("error", () => undefined);
  setImmediate(() => {
    if (!socket.destroyed) http2.accept(socket);
  });
}

function secureContext(tls: NonNullable<HttpListenOptions["tls"]>): SecureContextOptions {
  const { certificate, key, ca, ciphers, curves, minVersion = "TLSv1.2" } = tls;
  return { cert: certificate, key, ciphers, ecdhCurve: curves, minVersion, ...(ca === undefined ? {} : { ca }) };
}
