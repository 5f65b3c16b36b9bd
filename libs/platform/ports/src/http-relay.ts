// The reverse proxy port. The caller inspects a request and chooses its backend; the port forwards it, streaming bodies
// and upgraded connections in both directions.
import type { HttpHeaders, HttpListener } from "./http.ts";
import type { TlsMaterial } from "./rpc.ts";

export interface RelayExchange {
  readonly method: string;
  /** Path and query as sent, also if the client sent an absolute URL. */
  readonly target: string;
  /** For routing. The headers are forwarded as they were received. */
  readonly headers: HttpHeaders;
  readonly remoteAddress: string;
  /** The name that a TLS client sent in its handshake (SNI), in lower case. */
  readonly serverName?: string | undefined;
  /** Proxies the request to a backend. Resolves when the response is complete or the attempt has failed. */
  pass(to: RelayTarget): Promise<Passed>;
  /** Responds locally with plain text; the request is not forwarded afterwards. */
  answer(status: number, text: string, headers?: HttpHeaders): void;
}

export type RelayTarget = {
  /** `host:port`. */
  readonly address: string;
  /** By default `http`. The backend's certificate is not verified. gRPC needs a client that speaks HTTP/2; `h2c` does not. */
  readonly protocol?: "http" | "https" | "h2c" | "grpc" | "grpcs";
  /** Replaces the client's path and query. */
  readonly target?: string | undefined;
  /** If the host is a name: which of its IP addresses may be used. By default none. */
  readonly mayResolveTo?: (address: string) => boolean;
  /** Replace the client's headers of the same names. An empty value removes the header. */
  readonly headers: HttpHeaders;
  /** Applied in order, after `headers`. */
  readonly requestEdits?: readonly HeaderEdit[];
  readonly responseEdits?: readonly HeaderEdit[];
  /** Timeout for the whole exchange. If the response has begun by then, it is aborted. */
  readonly timeoutMs?: number | undefined;
  /** Timeout for connecting to the backend. */
  readonly connectTimeoutMs: number;
  /** Timeout from the end of the request to the response headers. */
  readonly answerTimeoutMs: number;
  /** The request is aborted if its body exceeds this. */
  readonly bodyBytesMax: number;
};

/** Names are compared in any letter case. `set` replaces all fields of that name; `add` appends one. */
export type HeaderEdit =
  | { readonly action: "set" | "add"; readonly name: string; readonly value: string }
  | { readonly action: "remove"; readonly name: string };

export type Passed =
  /** The response was sent, or the client disconnected. */
  | { readonly kind: "done"; readonly status: number }
  /** The backend never received the request, or it is safe to repeat: it can be retried on another backend. */
  | { readonly kind: "unreached"; readonly reason: string }
  /** Nothing was sent to the client yet. The backend may have acted on the request. */
  | {
      readonly kind: "failed";
      readonly reason: "silent" | "client-silent" | "disconnected" | "body-too-large" | "bad-request" | "bad-response";
    }
  /** The response was aborted midway, which the client sees on its connection. */
  | { readonly kind: "cut"; readonly status: number };

export type ServerCertificate = Pick<TlsMaterial, "certificate" | "key">;

export type RelayListenOptions = {
  /** `host:port`. */
  readonly address: string;
  /** Undefined for plain HTTP/1.1. Otherwise TLS with HTTP/2 too; called at each handshake with the SNI name. */
  readonly certificateFor: ((serverName: string) => ServerCertificate | undefined) | undefined;
  /** Without TLS: also serves clients that start with HTTP/2 (h2c with prior knowledge). */
  readonly acceptsH2c?: boolean;
  /** Further connections are closed at once. */
  readonly connectionsMax: number;
};

export interface HttpRelay {
  /** Rejects with AppError `net.address-in-use` when the port is taken. */
  listen(options: RelayListenOptions, handler: (exchange: RelayExchange) => Promise<void>): Promise<HttpListener>;
  /** The DNS names in a certificate. Undefined if it is malformed or does not belong to its key. */
  certificateNames(certificate: ServerCertificate): readonly string[] | undefined;
  /** Closes idle connections to servers. */
  close(): void;
}
