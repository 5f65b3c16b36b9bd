// The HttpServer port: HTTPS that speaks HTTP/2 and HTTP/1.1 on one port (ALPN), or plain HTTP/1.1 without TLS.
// Every connection has deadlines for its handshake, headers and body, and bounds on header size and streams.
import type { IncomingMessage, Server as Http1Server, ServerResponse } from "node:http";
import { createServer as createTlsServer, type SecureContextOptions, type TLSSocket } from "node:tls";
import type { HttpHandler, HttpListener, HttpListenOptions, HttpServer, TlsMaterial } from "@keelson/ports";
import { Http2Connections } from "./http2-connections.ts";
import {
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
import { wrapRequest } from "./request.ts";
import { wrapResponse } from "./response.ts";
import { asksToLeave, serveUpgrades } from "./upgrade.ts";

export function createNodeHttpServer(): HttpServer {
  return {
    listen: (options, handler) =>
      options.tls === undefined
        ? listenOn(http1Server(handler), options.address)
        : listenSecurely(options.address, options.tls, handler),
  };
}

/** What a client may ask of one HTTP/2 connection of Node's; those of HTTP/1.1 are served on the same port. */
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

function http1Server(handler: HttpHandler): Http1Server {
  const serve = (request: IncomingMessage, response: ServerResponse): void => {
    const wrapped = wrapResponse(response, true);
    handler(wrapRequest(request), wrapped).catch(() => {
      // The handler answers its own failures; one that escapes must not leave the client waiting.
      if (!response.headersSent) wrapped.head(500, {});
      wrapped.end();
    });
  };
  const bounds = {
    maxHeaderSize: headerBytesMax,
    headersTimeout: headersTimeoutMs,
    requestTimeout: requestTimeoutMs,
    keepAliveTimeout: keepAliveTimeoutMs,
    connectionsCheckingInterval: slowRequestsEveryMs,
  };
  const server = createHttpServer({ ...bounds, requireHostHeader: false, shouldUpgradeCallback: asksToLeave }, serve);
  serveUpgrades(server, handler);
  return server;
}

/** HTTP/2 on our own core; a client that speaks HTTP/1.1 is handed to a server without a socket of its own. */
async function listenSecurely(
  address: string,
  tls: NonNullable<HttpListenOptions["tls"]>,
  handler: HttpHandler,
): Promise<HttpListener> {
  const http1 = http1Server(handler);
  const http2 = new Http2Connections(handler);
  const server = createTlsServer(
    {
      ...secureContext(tls),
      ALPNProtocols: ["h2", "http/1.1"],
      requestCert: tls.ca !== undefined,
      rejectUnauthorized: false, // an unverified certificate is ignored; authentication decides
      handshakeTimeout: handshakeTimeoutMs,
      // A watcher whose machine is gone says nothing.
      keepAlive: true,
      keepAliveInitialDelay: streamKeepAliveMs,
    },
    (socket) => {
      if (socket.alpnProtocol === "h2") acceptLater(http2, socket);
      else http1.emit("connection", socket);
    },
  );
  server.on("tlsClientError", () => undefined); // scanners and plain-text clients
  // New connections get the new material; those that exist live on.
  const off = tls.onChange?.(() => server.setSecureContext(secureContext(tls)));
  server.once("close", () => {
    off?.();
    http1.close(); // ends its watch over slow requests
  });
  const listener = await listenOn(server, address, () => {
    http2.drain();
    // Closing an idle connection loses a request that is just being sent. Active clients are first told with a response.
    http1.prependListener("request", (_request, response) => void (response.shouldKeepAlive = false));
    setTimeout(() => http1.closeIdleConnections(), idleCloseDelayMs).unref();
  });
  http1.emit("listening"); // starts that watch
  return listener;
}

/**
 * OpenSSL still holds what it found wrong with a client's certificate, and would take it for the failure of the first write. It
 * is gone with the next turn.
 */
function acceptLater(http2: Http2Connections, socket: TLSSocket): void {
  if (socket.authorized) return http2.accept(socket);
  socket.on("error", () => undefined);
  setImmediate(() => {
    if (!socket.destroyed) http2.accept(socket);
  });
}

function secureContext({ certificate, key, ca }: TlsMaterial): SecureContextOptions {
  return { cert: certificate, key, minVersion: "TLSv1.2", ...(ca === undefined ? {} : { ca }) };
}
