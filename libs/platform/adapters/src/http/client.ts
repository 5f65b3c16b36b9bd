// The HttpClient port. An origin speaks HTTP/1.1 (http1-origin.ts), or HTTP/2 for heavy users of one server
// (http2-origin.ts), and changes to the other if its server needs that.
import { AppError } from "@keelson/base";
import type { ClientTls, HttpClient, HttpOrigin, OriginOptions, ProxyChoice } from "@keelson/ports";
import { acceptingGzip } from "./gzip-responses.ts";
import { http1Origin } from "./http1-origin.ts";
import { serverNameOf } from "./http1-pool.ts";
import { Http2Origin } from "./http2-origin.ts";
import { followingRedirects } from "./redirects.ts";

export type NodeHttpClientOptions = {
  /** Use HTTP/2 with TLS servers that support it. Those connections stay open until `close`. */
  readonly http2?: boolean;
  /** HTTP/1.1 connections to one server, beyond which requests wait. Each watch holds one. */
  readonly socketsMax?: number;
};

export function createNodeHttpClient({ http2 = false, socketsMax }: NodeHttpClientOptions = {}): HttpClient {
  return {
    origin: (address, tls, options: OriginOptions = {}) => {
      const { proxy, isThirdParty = false, followsRedirects = isThirdParty, acceptsGzip = isThirdParty } = options;
      const url = new URL(address);
      if (followsRedirects || acceptsGzip) {
        const open = (other: URL): HttpOrigin => http1First(other, tls, { proxy, socketsMax });
        const home = open(url);
        const origin = followsRedirects ? followingRedirects(home, { url, open, keepsWrites: !isThirdParty }) : home;
        return acceptsGzip ? acceptingGzip(origin) : origin;
      }
      // Probes skip verification and send a single request, so they stay on HTTP/1.1.
      const takesHttp2 = http2 && url.protocol === "https:" && tls?.isUnverified !== true && proxy === undefined;
      return takesHttp2
        ? new Http2Origin(url, tls, http1Origin(url, tls, proxy, socketsMax))
        : http1First(url, tls, { proxy, socketsMax });
    },
  };
}

/** Sends a request over HTTP/2 if the server rejects HTTP/1.1 in the TLS handshake. Nothing has been sent by then. */
function http1First(
  url: URL,
  tls: ClientTls | undefined,
  { proxy, socketsMax }: { readonly proxy: ProxyChoice | undefined; readonly socketsMax: number | undefined },
): HttpOrigin {
  const http1 = http1Origin(url, tls, proxy, socketsMax);
  const byServerName = new Map<string, Http2Origin>();
  return {
    request: async (request) => {
      if (url.protocol !== "https:") return await http1.request(request);
      const serverName = serverNameOf(url, tls, request.headers?.["host"]);
      const http2 = byServerName.get(serverName);
      if (http2 !== undefined) return await http2.request(request);
      try {
        return await http1.request(request);
      } catch (error) {
        // HTTP/2 connections are direct, so they would bypass a proxy.
        if (!isProtocolRefusal(error) || !http1.isDirect()) throw error;
        const other = byServerName.get(serverName) ?? new Http2Origin(url, tls, http1, serverName);
        byServerName.set(serverName, other);
        return await other.request(request);
      }
    },
    upgrade: (request) => http1.upgrade(request),
    close: () => {
      for (const origin of [http1, ...byServerName.values()]) origin.close();
    },
  };
}

/** The alert no_application_protocol. If a write meets it, Node passes on only OpenSSL's text. */
function isProtocolRefusal(error: unknown): boolean {
  return error instanceof AppError && error.message.includes("alert no application protocol");
}
