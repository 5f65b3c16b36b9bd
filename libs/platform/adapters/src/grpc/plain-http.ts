// Plain HTTP on the gRPC port: health probes, metrics, version and the JSON gateway. HTTP/1 goes through Node's server;
// HTTP/2 uses a stream of the gRPC connection and supports only small responses.
import type { IncomingMessage, Server, ServerResponse } from "node:http";
import { HeaderList, type MessageHead, type Stream } from "@keelson/http2";
import type { HttpHandler, Logger, PlainHttpAnswer, RpcListenOptions } from "@keelson/ports";
import { headerBytesMax, headersTimeoutMs, requestTimeoutMs, slowRequestsEveryMs } from "../http/limits.ts";
import { createServer } from "../http/node-http.ts";
import { wrapRequest } from "../http/request.ts";
import { wrapResponse } from "../http/response.ts";
import { isUpgradeRequest, serveUpgrades } from "../http/upgrade.ts";

/** A server without a socket of its own: connections are given to it. */
export function createPlainHttpServer(options: RpcListenOptions, logger: Logger): Server {
  const bounds = {
    requestTimeout: requestTimeoutMs,
    headersTimeout: headersTimeoutMs,
    maxHeaderSize: headerBytesMax,
    connectionsCheckingInterval: slowRequestsEveryMs,
  };
  const { http } = options;
  if (http !== undefined) {
    // `serveHandler` enforces the request timeout, and exempts a call that streams in both directions.
    const settings = { ...bounds, requestTimeout: 0, shouldUpgradeCallback: isUpgradeRequest };
    const server = createServer(settings, serveHandler(http, logger));
    serveUpgrades(server, http);
    return server;
  }
  return createServer(bounds, (request, response) => {
    const answer = options.plainHttp?.(request.method ?? "GET", request.url ?? "/");
    if (answer === undefined) {
      response.writeHead(404, { "content-type": "text/plain" }).end("404 page not found\n");
      return;
    }
    answer.then(
      ({ status, headers, body }) => response.writeHead(status, headers).end(body),
      (error: unknown) => {
        logger.log("error", "http handler failed", { url: request.url, cause: error });
        response.writeHead(500).end();
      },
    );
  });
}

function serveHandler(handler: HttpHandler, logger: Logger) {
  return (request: IncomingMessage, response: ServerResponse): void => {
    const wrapped = wrapResponse(response, true);
    const deadline = setTimeout(() => {
      if (!request.complete && (!response.headersSent || response.writableEnded)) request.destroy();
    }, requestTimeoutMs).unref();
    request.once("close", () => clearTimeout(deadline));
    handler(wrapRequest(request), wrapped).catch((error: unknown) => {
      logger.log("error", "http handler failed", { url: request.url, cause: error });
      if (!response.headersSent) wrapped.head(500, {});
      wrapped.end();
    });
  };
}

/** Serves a non-gRPC HTTP/2 request like an HTTP/1 one; 415 if the port serves only gRPC. */
export function answerPlainly(stream: Stream, head: MessageHead, server: PlainHttp): void {
  // As in HTTP/1, respond after the request has ended; the body is ignored.
  const answer = (): void => respondPlainly(stream, head, server);
  stream.receiver = {
    onData: (_bytes, _start, _end, ended) => {
      if (ended) answer();
    },
    onTrailers: answer,
    onReset: () => {},
    onDrain: () => {},
  };
  if (stream.remoteEnded) answer();
}

type PlainHttp = { readonly options: RpcListenOptions; readonly logger: Logger };

function respondPlainly(stream: Stream, head: MessageHead, { options, logger }: PlainHttp): void {
  const method = head.pseudo[":method"] ?? "GET";
  const target = head.pseudo[":path"] ?? "/";
  const respond = ({ status, headers, body }: PlainHttpAnswer): void => {
    const fields = Object.entries(headers).map(([name, value]): [string, string] => [name.toLowerCase(), value]);
    stream.headers(new HeaderList([], [[":status", String(status)], ...fields]));
    if (body.length > 0 && method !== "HEAD") stream.data(new TextEncoder().encode(body));
    stream.end();
  };
  const answer = options.plainHttp?.(method, target);
  if (answer === undefined) {
    respond({ status: 415, headers: {}, body: "" });
    return;
  }
  answer.then(respond, (error: unknown) => {
    logger.log("error", "http handler failed", { url: target, cause: error });
    respond({ status: 500, headers: {}, body: "" });
  });
}
