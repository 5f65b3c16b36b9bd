// Remote procedure calls at message level: gRPC in production, direct delivery in the simulator. Services are described
// by data (see libs/platform/wire); a handler may respond with bytes that are already encoded.

import type { Init } from "@keelson/base";
import type { HttpHandler } from "./http.ts";

/** The name and codecs of one RPC. `path` is gRPC's `/package.Service/Method`. */
export interface RpcMethod<Request, Response> {
  readonly path: string;
  readonly requestStream: boolean;
  readonly responseStream: boolean;
  encodeRequest(message: Init<Request>): Uint8Array;
  /** An encoding in two parts. A stream may use it to send a large last field without copying it. */
  encodeRequestParts?(message: Init<Request>): readonly [front: Uint8Array, tail: Uint8Array];
  /** The same for the responses of a stream. */
  encodeResponseParts?(message: Init<Response>): readonly [front: Uint8Array, tail: Uint8Array];
  decodeRequest(bytes: Uint8Array): Request;
  encodeResponse(message: Init<Response>): Uint8Array;
  decodeResponse(bytes: Uint8Array): Response;
}

/** The gRPC status codes. */
export const rpcStatus = {
  ok: 0,
  canceled: 1,
  unknown: 2,
  invalidArgument: 3,
  deadlineExceeded: 4,
  notFound: 5,
  alreadyExists: 6,
  permissionDenied: 7,
  resourceExhausted: 8,
  failedPrecondition: 9,
  aborted: 10,
  outOfRange: 11,
  unimplemented: 12,
  internal: 13,
  unavailable: 14,
  dataLoss: 15,
  unauthenticated: 16,
} as const;

export type RpcStatusCode = (typeof rpcStatus)[keyof typeof rpcStatus];

/** What a handler throws, and what a client call rejects with. */
export class RpcError extends Error {
  readonly status: RpcStatusCode;
  /** True when the client knows that the request never left this process, so that it had no effect. */
  readonly unsent: boolean;
  /**
   * True when the call broke off without a status from the server, as when a proxy loses its backend. gRPC reports most such
   * cases as UNKNOWN or INTERNAL, which a server may also send.
   */
  readonly interrupted: boolean;

  constructor(status: RpcStatusCode, message: string, { unsent = false, interrupted = false } = {}) {
    super(message);
    this.name = "RpcError";
    this.status = status;
    this.unsent = unsent;
    this.interrupted = interrupted;
  }
}

/** Ascii metadata, lower-case names; the first value wins where a name repeats. */
export type RpcMetadata = Readonly<Record<string, string>>;

/** A client's connection. All its calls have the same object. */
export interface RpcConnection {
  /** Calls back when the client has read everything that was sent so far, and its answer has arrived. */
  ping(onPong: () => void): void;
  /**
   * Makes a client that balances over several servers use the others: its open calls go on, and its reconnection is left
   * waiting for `holdMs`, or until `isWanted` returns false. A client without another server would wait that long.
   */
  sendAway(holdMs: number, isWanted: () => boolean): void;
}

export interface RpcCallContext {
  readonly metadata: RpcMetadata;
  /** Absent if the call did not come over a gRPC connection. */
  readonly connection?: RpcConnection;
  /** Address of the caller, for logs. */
  readonly peer: string;
  /** Common name of the verified client certificate, if there was one. */
  readonly peerCommonName: string | undefined;
  readonly cancelled: boolean;
  /** Set if the transport collects the pieces of a response before it sends any: the most that it takes. */
  readonly bufferedBytesMax?: number;
  /** Called once when the caller goes away or its deadline passes; at once if it already has. */
  onCancel(callback: () => void): void;
  /** Called once when the call's buffers are released: its last byte was written to the socket, or it was aborted. */
  onClose(callback: () => void): void;
}

/**
 * A response too large to buffer: its exact encoded size, and its bytes in chunks that are pulled as fast as the caller
 * reads them. Too few or too many bytes, or an error, fail the call.
 */
export class RpcPieces {
  readonly byteLength: number;
  readonly pieces: AsyncIterable<Uint8Array>;

  constructor(byteLength: number, pieces: AsyncIterable<Uint8Array>) {
    this.byteLength = byteLength;
    this.pieces = pieces;
  }
}

/** The server's end of a response stream. */
export interface RpcSink<Response> {
  /** Queues one message, or its wire bytes. Returns false when the caller should wait for `drained`. */
  send(message: Init<Response> | Uint8Array): boolean;
  /** Sends one message as fast as the caller reads it. Nothing else may be sent meanwhile. A failure ends the call. */
  sendPieces?(message: RpcPieces): Promise<void>;
  /** Resolves when the transport takes more, or the call was cancelled. */
  drained(): Promise<void>;
  /** True while the other calls of its connection have so much unsent that this one should not add to it. */
  isCongested?(): boolean;
  /** Sends the initial metadata now, before the first message. */
  flushHeaders(): void;
}

export type UnaryHandler<Request, Response> = (
  request: Request,
  context: RpcCallContext,
) => Promise<Init<Response> | Uint8Array | RpcPieces>;

/** Serves a stream in either or both directions; the call ends with OK when the promise resolves, with its RpcError when it rejects. */
export type StreamHandler<Request, Response> = (
  requests: AsyncIterable<Request>,
  sink: RpcSink<Response>,
  context: RpcCallContext,
) => Promise<void>;

export type RpcRegistration =
  | { readonly kind: "unary"; readonly method: RpcMethod<never, never>; readonly handler: UnaryHandler<never, never> }
  | {
      readonly kind: "stream";
      readonly method: RpcMethod<never, never>;
      readonly handler: StreamHandler<never, never>;
    };

/** Binds a method without streams to its handler. */
export function unary<Request, Response>(
  method: RpcMethod<Request, Response>,
  handler: UnaryHandler<Request, Response>,
): RpcRegistration {
  return { kind: "unary", method, handler } as unknown as RpcRegistration;
}

/** Binds a method with at least one stream to its handler. */
export function streaming<Request, Response>(
  method: RpcMethod<Request, Response>,
  handler: StreamHandler<Request, Response>,
): RpcRegistration {
  return { kind: "stream", method, handler } as unknown as RpcRegistration;
}

export interface TlsMaterial {
  /** PEM. */
  readonly certificate: string;
  /** PEM. */
  readonly key: string;
  /** PEM bundle that peers are verified against. */
  readonly ca: string | undefined;
  /** A client skips verification of the server's certificate. */
  readonly isUnverified?: boolean;
}

/** A listener's TLS settings. They are read at each use, since they may come from files that change. */
export interface ServerTls extends TlsMaterial {
  readonly requireClientCertificate: boolean;
  /** Revoked certificates: serial numbers in upper-case hex without leading zeros. */
  readonly revoked?: ReadonlySet<string> | undefined;
  /** Client certificates must have one of these common names, or be valid for one of these hosts. */
  readonly allowedCommonNames?: readonly string[] | undefined;
  readonly allowedHostnames?: readonly string[] | undefined;
  /** Cipher suites of TLS 1.2 by OpenSSL's names, joined by colons; absent: the platform's. */
  readonly ciphers?: string | undefined;
  /** Key exchange groups by OpenSSL's names, joined by colons; absent: the platform's. */
  readonly curves?: string | undefined;
  /** Default: TLSv1.2 and TLSv1.3. */
  readonly minVersion?: "TLSv1.2" | "TLSv1.3";
  readonly maxVersion?: "TLSv1.2" | "TLSv1.3";
  /**
   * Calls back after the certificates change; the callback throws if they are unusable. Returns an unsubscribe
   * function.
   */
  readonly onChange?: (callback: () => void) => () => void;
}

export interface RpcListenOptions {
  /** `host:port`, or `unix:/path`. */
  readonly address: string;
  readonly tls: ServerTls | undefined;
  /** Also accept plaintext clients on the TLS port. */
  readonly alsoPlain?: boolean;
  readonly maxRequestBytes: number;
  /** Serves HTTP/1 requests on the same port, with bodies and streamed answers; absent: `plainHttp` does. */
  readonly http?: HttpHandler;
  /** Answers HTTP/1 requests on the same port (health probes, metrics); absent: 404. `target` is path and query. */
  readonly plainHttp?: (method: string, target: string) => Promise<PlainHttpAnswer>;
}

/** A small complete HTTP answer. */
export interface PlainHttpAnswer {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
}

export interface RpcServer {
  /** Rejects with AppError `net.address-in-use` when the port is taken. */
  listen(options: RpcListenOptions, registrations: readonly RpcRegistration[]): Promise<RpcListener>;
}

export interface RpcListener {
  readonly address: string;
  /** Bytes received and sent so far. */
  traffic?(): RpcTraffic;
  /** Stops accepting, lets calls in progress finish for `graceMs`, then cancels them with `unavailable`. */
  close(graceMs: number): Promise<void>;
}

export interface RpcTraffic {
  readonly receivedBytes: number;
  readonly sentBytes: number;
}

export interface RpcCallOptions {
  readonly metadata?: RpcMetadata;
  readonly timeoutMs?: number;
}

/** The client's end of a call with streams. */
export interface RpcStream<Request, Response> {
  send(message: Init<Request>): boolean;
  /** Writes what was sent to the network now, instead of together with the rest of this turn's output. */
  flush?(): void;
  drained(): Promise<void>;
  /** No more requests. */
  end(): void;
  readonly responses: AsyncIterable<Response>;
  cancel(): void;
}

export interface RpcChannel {
  unary<Request, Response>(
    method: RpcMethod<Request, Response>,
    request: Init<Request>,
    options?: RpcCallOptions,
  ): Promise<Response>;
  stream<Request, Response>(
    method: RpcMethod<Request, Response>,
    options?: RpcCallOptions,
  ): RpcStream<Request, Response>;
  close(): void;
}

export interface RpcClient {
  /**
   * `address`: `host:port` or `unix:/path`. Connects lazily and reconnects by itself within 500 ms. The server's
   * certificate has to be for `serverName`; default: the host of the address.
   */
  connect(address: string, tls: Partial<TlsMaterial> | undefined, serverName?: string): RpcChannel;
}
