// The HttpClient port over Node's HTTP/1.1 client, with one keep-alive pool per origin, or over HTTP/2 for heavy users
// of one server (http2-origin.ts). Redirects are never followed. A request that fails on a reused connection is not
// retried here, since only the caller knows whether that is safe.
import type { IncomingMessage, RequestOptions } from "node:http";
import { Agent as HttpsAgent, request as httpsRequest } from "node:https";
import { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { AppError, messageOf } from "@keelson/base";
import type {
  ClientTls,
  HttpClient,
  HttpClientRequest,
  HttpClientResponse,
  HttpOrigin,
  HttpUpgrade,
} from "@keelson/ports";
import { acceptBareLineFeeds } from "./bare-line-feeds.ts";
import { byteStreamOf } from "./byte-stream.ts";
import { Http2Origin } from "./http2-origin.ts";
import { clientIdleMs, clientSocketsMax, clientTimeoutMs, streamKeepAliveMs } from "./limits.ts";
import { Agent as HttpAgent, request as httpRequest } from "./node-http.ts";
import { flattenHeaders } from "./request.ts";

export type NodeHttpClientOptions = {
  /** Use HTTP/2 with TLS servers that support it. Those connections stay open until `close`. */
  readonly http2?: boolean;
};

export function createNodeHttpClient({ http2 = false }: NodeHttpClientOptions = {}): HttpClient {
  return {
    origin: (address, tls) => {
      const url = new URL(address);
      const http1 = http1Origin(url, tls);
      // Probes skip verification and send a single request, so they stay on HTTP/1.1.
      const takesHttp2 = http2 && url.protocol === "https:" && tls?.isUnverified !== true;
      return takesHttp2 ? new Http2Origin(url, tls, http1) : http1;
    },
  };
}

function http1Origin(url: URL, tls: ClientTls | undefined): HttpOrigin {
  const secure = url.protocol === "https:";
  const pool = { keepAlive: true, maxSockets: clientSocketsMax, maxFreeSockets: 16, timeout: clientIdleMs };
  const agent = secure ? new HttpsAgent(pool) : new HttpAgent(pool);
  const base: RequestOptions = {
    host: url.hostname.replace(/^\[|\]$/g, ""),
    port: url.port === "" ? (secure ? 443 : 80) : url.port,
    agent,
  };
  // The pool is keyed by TLS credentials, so old connections are not used after these change.
  const sendTo = (request: HttpClientRequest): Promise<HttpUpgrade> =>
    secure ? send(httpsRequest, { ...base, ...tlsOptions(tls) }, request) : send(httpRequest, base, request);
  return {
    request: async (request) => {
      const answer = await sendTo(request);
      if (!answer.switched) return answer.response;
      answer.stream.cut();
      throw new AppError("net.disconnected", "the server switched protocols without being asked", { retryable: true });
    },
    upgrade: (request) => sendTo({ ...request, headers: { ...request.headers, connection: "Upgrade" } }),
    close: () => agent.destroy(),
  };
}

function tlsOptions(tls: ClientTls | undefined): Record<string, string | boolean> {
  return {
    ...(tls?.isUnverified === true ? { rejectUnauthorized: false } : {}),
    ...(tls?.certificate === undefined ? {} : { cert: tls.certificate }),
    ...(tls?.key === undefined ? {} : { key: tls.key }),
    ...(tls?.ca === undefined ? {} : { ca: tls.ca }),
  };
}

function send(start: typeof httpRequest, base: RequestOptions, request: HttpClientRequest): Promise<HttpUpgrade> {
  return new Promise((resolve, reject) => {
    const timeoutMs = request.timeoutMs ?? clientTimeoutMs;
    const repeated = Object.entries(request.repeated ?? {}).map(([name, values]): [string, string[]] => [
      name,
      [...values],
    ]);
    const headers: Record<string, string | string[]> = { ...request.headers, ...Object.fromEntries(repeated) };
    const { body, pieces } = request;
    if (body !== undefined) headers["content-length"] = String(body.length);
    let outgoing: ReturnType<typeof start>;
    try {
      outgoing = start({ ...base, method: request.method, path: request.target, headers });
    } catch (error) {
      // A key that does not match its certificate, or an invalid path: nothing was sent.
      reject(new AppError("net.unreachable", messageOf(error), { retryable: true, cause: error }));
      return;
    }
    const deadline = setTimeout(() => {
      reject(new AppError("net.timeout", `no answer within ${timeoutMs} ms`, { retryable: true }));
      outgoing.destroy();
    }, timeoutMs);
    outgoing.on("error", (error: NodeJS.ErrnoException) => {
      clearTimeout(deadline);
      const connected = outgoing.socket?.connecting === false && error.code !== "ECONNREFUSED";
      const code = connected ? "net.disconnected" : "net.unreachable";
      reject(new AppError(code, messageOf(error), { retryable: true, cause: error }));
    });
    outgoing.on("response", (incoming) => {
      clearTimeout(deadline);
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
