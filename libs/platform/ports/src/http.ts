// HTTP at request level, for the API server and its clients. The reader of a body sets its size limit. An upgrade
// request (exec, port-forward) is handled like any other until its handler switches protocols.

import type { ByteStream } from "./byte-stream.ts";
import type { ServerTls, TlsMaterial } from "./rpc.ts";

/**
 * Lower-case names. A header that came more than once is joined with ", ". A value has one character for each byte, in both
 * directions: text needs `toHeaderValue` and `fromHeaderValue` of @keelson/base.
 */
export type HttpHeaders = Readonly<Record<string, string>>;

export interface HttpRequest {
  readonly method: string;
  /** Path as sent, still percent-encoded, without the query. */
  readonly path: string;
  /** Without the leading "?"; empty when absent. */
  readonly query: string;
  readonly headers: HttpHeaders;
  /** The separate values of each header that came more than once. Names of users and groups are read with `headerTexts`. */
  readonly repeated?: Readonly<Record<string, readonly string[]>> | undefined;
  readonly remoteAddress: string;
  /** Equal for the requests of one HTTP/2 connection, and different from that of any other. */
  readonly connectionId?: string | undefined;
  /** Subject of the verified client certificate. One without a common name counts as none. */
  readonly clientCertificate:
    | {
        readonly commonName: string;
        readonly organizations: readonly string[];
        /** The certificate's SHA-256, in hex. */
        readonly fingerprint?: string;
        /** The values of Kubernetes' UID attribute in the subject, if it has any. */
        readonly uids?: readonly string[];
        /** When it expires. */
        readonly endsMs?: number;
      }
    | undefined;
  /** Reads the whole body; rejects with AppError `http.body-too-large` beyond `maxBytes`. */
  body(maxBytes: number): Promise<Uint8Array>;
  /** Streams a body of any length, instead of `body`; throws AppError `net.disconnected` if the connection breaks. */
  pieces(): AsyncIterable<Uint8Array>;
}

export interface HttpResponse {
  /** Sends status and headers at once when `flush` is set, else with the first bytes. */
  head(status: number, headers: HttpHeaders, options?: { readonly flush?: boolean }): void;
  /** Queues bytes. Returns false when the caller should wait for `drained`. */
  write(bytes: Uint8Array): boolean;
  drained(): Promise<void>;
  end(bytes?: Uint8Array): void;
  readonly closed: boolean;
  /** Called once when the client went away before `end`; at once if it already has. */
  onClose(callback: () => void): void;
  /** Present only for HTTP/2: the connection takes no further requests, and closes after those in progress. */
  closeHttp2Connection?(): void;
  /**
   * Present only for an `Upgrade` request: responds with 101 and hands over the connection. For a WebSocket,
   * `sec-websocket-accept` is added unless it is given.
   */
  readonly switchProtocols?: (headers: HttpHeaders) => ByteStream;
}

export type HttpHandler = (request: HttpRequest, response: HttpResponse) => Promise<void>;

export interface HttpListenOptions {
  /** `host:port`. */
  readonly address: string;
  /** A client certificate is requested and verified if sent, but not required. */
  readonly tls: (TlsMaterial & Pick<ServerTls, "ciphers" | "curves" | "minVersion" | "onChange">) | undefined;
  /** False: TLS clients are offered only HTTP/1.1. */
  readonly hasHttp2?: boolean;
  /** Extends the minute in which an HTTP/1.1 request must arrive, once its handler has called `pieces`. */
  readonly uploadTimeoutMs?: number;
}

export interface HttpServer {
  /** Rejects with AppError `net.address-in-use` when the port is taken. */
  listen(options: HttpListenOptions, handler: HttpHandler): Promise<HttpListener>;
}

export interface HttpListener {
  readonly address: string;
  /** Stops accepting, lets responses in progress finish for `graceMs`, then aborts them. */
  close(graceMs: number): Promise<void>;
}

export interface HttpClientRequest {
  readonly method: string;
  /** Path with query, percent-encoded. */
  readonly target: string;
  readonly headers?: HttpHeaders;
  /** Sent as one header line per value, for servers that do not split lists. They replace `headers` of the same name. */
  readonly repeated?: HttpRequest["repeated"];
  readonly body?: Uint8Array;
  /** A streamed body of any length, instead of `body`. */
  readonly pieces?: AsyncIterable<Uint8Array>;
  /** Sending it twice does no harm, so it is sent again if a kept-alive connection closes before any response. */
  readonly isIdempotent?: boolean;
  /** Timeout until the response headers arrive. */
  readonly timeoutMs?: number;
}

export interface HttpClientResponse {
  readonly status: number;
  readonly headers: HttpHeaders;
  /** Chunks as they arrive; throws AppError `net.disconnected` when the connection is cut. */
  readonly body: AsyncIterable<Uint8Array>;
  /** Discards the rest of the body. */
  cancel(): void;
}

/** The result of an `Upgrade` request: the server switched protocols (101), or sent an ordinary response. */
export type HttpUpgrade =
  | { readonly switched: true; readonly headers: HttpHeaders; readonly stream: ByteStream }
  | { readonly switched: false; readonly response: HttpClientResponse };

/** One origin (`https://host:port`), connections kept alive and reused. */
export interface HttpOrigin {
  /** Rejects with AppError `net.unreachable`, `net.timeout` or `net.disconnected`, all retryable. */
  request(request: HttpClientRequest): Promise<HttpClientResponse>;
  /** Sends a request whose headers name another protocol in `upgrade`. Rejects like `request`. */
  upgrade(request: HttpClientRequest): Promise<HttpUpgrade>;
  close(): void;
}

/**
 * A client's CA bundle, certificate and key. They are read for each request, since they may come from files that
 * change.
 */
export type ClientTls = { readonly [Name in keyof TlsMaterial]?: TlsMaterial[Name] | undefined } & {
  /** Skips verification of the server's certificate, as probes do. */
  readonly isUnverified?: boolean;
  /** The name that the server's certificate must have. By default that of the Host header, or else of the address. */
  readonly serverName?: string | undefined;
};

/** The proxy that `HTTP_PROXY`, `HTTPS_PROXY` and `NO_PROXY` choose, or an `http`, `https` or `socks5` proxy. */
export type ProxyChoice =
  | "environment"
  | {
      readonly url: string;
      /** Every connection is opened with CONNECT, also one for plain HTTP. */
      readonly tunnel?: {
        /** A Unix socket that takes the place of the URL's address. */
        readonly socketPath?: string;
        /** For the connection to the proxy, instead of the server's settings. */
        readonly tls?: ClientTls;
      };
    };

export type OriginOptions = {
  /** Without one, connections are direct. */
  readonly proxy?: ProxyChoice | undefined;
  /** The network that the server is in, for a client that has a route for each. */
  readonly network?: "cluster" | "controlplane" | undefined;
  /** The server was written for Go's HTTP client, as a webhook is: redirects are followed, and gzip is decoded. */
  readonly isThirdParty?: boolean;
  /** Follows redirects, but none that would change the method or the query of a write. */
  readonly followsRedirects?: boolean;
  /** Asks for gzip, and decodes it. */
  readonly acceptsGzip?: boolean;
};

export interface HttpClient {
  origin(url: string, tls: ClientTls | undefined, options?: OriginOptions): HttpOrigin;
}
