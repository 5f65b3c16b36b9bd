// Requests to one server over Node's HTTP/1.1 client. As in Go, a request that meets a kept-alive connection which the
// server has closed is sent again only if its method is safe, or if the caller says that it is idempotent.
import type { ClientRequest, IncomingMessage } from "node:http";
import { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { AppError, messageOf } from "@keelson/base";
import type {
  ClientTls,
  HttpClientRequest,
  HttpClientResponse,
  HttpOrigin,
  HttpUpgrade,
  ProxyChoice,
} from "@keelson/ports";
import { connectProblem } from "../dial/client-options.ts";
import { acceptBareLineFeeds } from "./bare-line-feeds.ts";
import { byteStreamOf } from "./byte-stream.ts";
import { Http1Pool } from "./http1-pool.ts";
import { clientTimeoutMs, streamKeepAliveMs } from "./limits.ts";
import { flattenHeaders } from "./request.ts";

const safeMethods: ReadonlySet<string> = new Set(["GET", "HEAD", "OPTIONS", "TRACE"]);

export type Http1Origin = HttpOrigin & { isDirect(): boolean };

export function http1Origin(
  url: URL,
  tls: ClientTls | undefined,
  proxy: ProxyChoice | undefined,
  socketsMax?: number,
): Http1Origin {
  const pool = new Http1Pool(url, tls, proxy, socketsMax);
  return {
    request: async (request) => {
      const answer = await send(pool, request);
      if (!answer.switched) return answer.response;
      answer.stream.cut();
      throw new AppError("net.disconnected", "the server switched protocols without being asked", { retryable: true });
    },
    upgrade: (request) => send(pool, { ...request, headers: { ...request.headers, connection: "Upgrade" } }),
    close: () => pool.close(),
    isDirect: () => pool.isDirect,
  };
}

function send(pool: Http1Pool, request: HttpClientRequest): Promise<HttpUpgrade> {
  return new Promise((resolve, reject) => {
    const timeoutMs = request.timeoutMs ?? clientTimeoutMs;
    const repeated = Object.entries(request.repeated ?? {}).map(([name, values]): [string, string[]] => [
      name,
      [...values],
    ]);
    const headers: Record<string, string | string[]> = { ...request.headers, ...Object.fromEntries(repeated) };
    const { body, pieces } = request;
    if (body !== undefined) headers["content-length"] = String(body.length);
    const startedMs = performance.now();
    let outgoing: ClientRequest;
    try {
      outgoing = pool.request({ method: request.method, path: request.target, headers });
    } catch (error) {
      // A key that does not match its certificate, or an invalid path: nothing was sent.
      reject(new AppError("net.unreachable", messageOf(error), { retryable: true, cause: error }));
      return;
    }
    // After a response or the timeout, an error is that of the body or of our own `destroy`.
    let mayRepeat = (safeMethods.has(request.method) || request.isIdempotent === true) && pieces === undefined;
    const deadline = setTimeout(() => {
      mayRepeat = false;
      reject(new AppError("net.timeout", `no answer within ${timeoutMs} ms`, { retryable: true }));
      outgoing.destroy();
    }, timeoutMs);
    outgoing.on("error", (error: NodeJS.ErrnoException) => {
      clearTimeout(deadline);
      const isStale = outgoing.reusedSocket && (error.code === "ECONNRESET" || error.code === "EPIPE");
      // Each repetition uses up an idle connection, and a new one is not stale.
      if (mayRepeat && isStale && pool.isOpen)
        return resolve(
          send(pool, { ...request, timeoutMs: Math.max(1, Math.ceil(startedMs + timeoutMs - performance.now())) }),
        );
      const connected = outgoing.socket?.connecting === false && error.code !== "ECONNREFUSED";
      const code = connected ? "net.disconnected" : "net.unreachable";
      reject(new AppError(code, connectProblem(error), { retryable: true, cause: error }));
    });
    outgoing.on("response", (incoming) => {
      clearTimeout(deadline);
      mayRepeat = false;
      incoming.socket.setTimeout(0); // the pool's idle timeout must not cut a quiet watch
      resolve({ switched: false, response: responseOf(incoming, outgoing) });
    });
    outgoing.on("upgrade", (incoming, socket, head) => {
      clearTimeout(deadline);
      socket.setKeepAlive(true, streamKeepAliveMs);
      resolve({ switched: true, headers: flattenHeaders(incoming.headers), stream: byteStreamOf(socket, head) });
    });
    outgoing.on("socket", (socket) => acceptBareLineFeeds(socket.setTimeout(0)));
    if (pieces === undefined) outgoing.end(body);
    // The caller learns of a failure from the response, or from its absence.
    else pipeline(Readable.from(pieces, { objectMode: false }), outgoing).catch(() => undefined);
  });
}

function responseOf(incoming: IncomingMessage, outgoing: { destroy(): unknown }): HttpClientResponse {
  let cancelled = false;
  incoming.on("error", () => undefined); // reported by the iterator below
  return {
    status: incoming.statusCode ?? 0,
    headers: flattenHeaders(incoming.headers),
    body: {
      async *[Symbol.asyncIterator]() {
        try {
          for await (const chunk of incoming) yield chunk as Uint8Array;
        } catch (error) {
          if (!cancelled) throw new AppError("net.disconnected", messageOf(error), { retryable: true, cause: error });
        }
      },
    },
    cancel: () => {
      cancelled = true;
      incoming.destroy();
      outgoing.destroy();
    },
  };
}
