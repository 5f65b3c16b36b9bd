// The HttpRelay port (a reverse proxy) over Node's HTTP servers and client.
import { Agent, createServer, type IncomingMessage, type ServerResponse } from "node:http";
import {
  createSecureServer,
  createServer as createH2cServer,
  type Http2ServerRequest,
  type Http2ServerResponse,
} from "node:http2";
import { Agent as SecureAgent } from "node:https";
import type { Server, Socket } from "node:net";
import type { HttpRelay, RelayExchange, RelayListenOptions } from "@keelson/ports";
import { listenOn } from "../http/listener.ts";
import { headersTimeoutMs, keepAliveTimeoutMs } from "../http/limits.ts";
import { http2Bounds } from "../http/server.ts";
import { isUpgradeRequest, responseOn } from "../http/upgrade.ts";
import { type ClientSide, NodeRelayExchange } from "./exchange.ts";
import { shareWithH2c } from "./h2c.ts";
import { Http2Pool } from "./http2-pool.ts";
import { idleServerConnectionMs, idleServerConnectionsMax, requestHeaderBytesMax } from "./limits.ts";
import { certificateNames, followDefaultCertificate, sniCallback } from "./server-certificates.ts";

type Handler = (exchange: RelayExchange) => Promise<void>;

export function createNodeHttpRelay(): HttpRelay {
  const pooling = {
    keepAlive: true,
    maxFreeSockets: idleServerConnectionsMax,
    timeout: idleServerConnectionMs,
    scheduling: "lifo",
  } as const;
  const pools = { http: new Agent(pooling), https: new SecureAgent(pooling), http2: new Http2Pool() };
  return {
    listen: async (options, handler) => {
      const server = build(options, pools, handler);
      server.maxConnections = options.connectionsMax;
      return listenOn(server, options.address);
    },
    certificateNames,
    close: () => {
      for (const pool of Object.values(pools)) pool.destroy();
    },
  };
}

function build(options: RelayListenOptions, pools: ClientSide["pools"], handler: Handler): Server {
  const serve = (
    request: IncomingMessage | Http2ServerRequest,
    response: ServerResponse | Http2ServerResponse,
  ): void => {
    run(new NodeRelayExchange({ request, response, upgrade: undefined, pools }), handler);
  };
  const { certificateFor } = options;
  const settings = { ...http2Bounds.settings, maxHeaderListSize: requestHeaderBytesMax };
  const http1 = { shouldUpgradeCallback: isUpgradeRequest };
  const http2 = { ...http2Bounds, settings };
  const server =
    certificateFor === undefined
      ? createServer(http1, serve)
      : createSecureServer({ ...http2, ...http1, SNICallback: sniCallback(certificateFor) }, serve);
  if (certificateFor !== undefined && "setSecureContext" in server) followDefaultCertificate(server, certificateFor);
  else if (options.acceptsH2c === true) shareWithH2c(server, createH2cServer(http2, serve));
  server.on("upgrade", (request: IncomingMessage, socket: Socket, head: Buffer) => {
    const response = responseOn(request, socket);
    if (response !== undefined)
      run(new NodeRelayExchange({ request, response, upgrade: { socket, head }, pools }), handler);
  });
  server.on("connect", (request: IncomingMessage | Http2ServerRequest, peer: Socket | Http2ServerResponse) => {
    if ("stream" in peer) peer.writeHead(400).end();
    else
      responseOn(request as IncomingMessage, peer)
        ?.writeHead(400)
        .end();
  });
  server.on("sessionError", () => undefined);
  server.on("tlsClientError", () => undefined);
  // Bodies may take hours, but headers must arrive promptly.
  Object.assign(server, { headersTimeout: headersTimeoutMs, requestTimeout: 0, keepAliveTimeout: keepAliveTimeoutMs });
  return Object.assign(server, { maxHeaderSize: requestHeaderBytesMax });
}

function run(exchange: NodeRelayExchange, handler: Handler): void {
  if (exchange.problem !== undefined) return exchange.answer(exchange.problem.status, `${exchange.problem.text}\n`);
  handler(exchange).catch(() => exchange.answer(500, "internal error\n"));
}
