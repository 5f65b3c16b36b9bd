// The client side of one request on an HTTP/2 stream. The response body is streamed, with back-pressure on the server.
// Created by http2-origin.ts.
import { AppError, toHeaderValue } from "@keelson/base";
import { errorCode, HeaderList, joinValues, type MessageHead, type Stream } from "@keelson/http2";
import type { HttpClientRequest, HttpClientResponse, HttpHeaders } from "@keelson/ports";
import type { CallLink, LinkCall } from "../grpc/client-link.ts";
import { clientTimeoutMs, unreadBytesMax } from "./limits.ts";

/** The origin that made the request. */
export interface RequestOwner {
  /**
   * A request timed out and its connection received nothing meanwhile. `link` is undefined if it never had a
   * connection.
   */
  distrust(link: unknown): void;
}

type Answering = {
  readonly authority: string;
  readonly resolve: (answer: HttpClientResponse | "HTTP/1.1") => void;
  readonly reject: (error: AppError) => void;
};

type Link = CallLink & { readonly receivedBytes: number };

export class Http2Request implements LinkCall, HttpClientResponse {
  readonly head: HeaderList;
  readonly #owner: RequestOwner;
  readonly #sentBody: Uint8Array | undefined;
  readonly #answering: Answering;
  readonly #timeoutMs: number;
  readonly #deadline: NodeJS.Timeout;
  #link: Link | undefined;
  #heardBytes = 0;
  #stream: Stream | undefined;
  /** The response headers arrived, or the request failed; the body may still be arriving. */
  over = false;
  status = 0;
  headers: HttpHeaders = {};
  #pieces: Uint8Array[] = [];
  #unreadBytes = 0;
  #isWhole = false;
  #isCancelled = false;
  #failure: AppError | undefined;
  #wake: (() => void) | undefined;

  constructor(owner: RequestOwner, request: HttpClientRequest, answering: Answering) {
    this.#owner = owner;
    this.#sentBody = request.body;
    this.#answering = answering;
    this.head = requestHead(request, answering.authority);
    this.#timeoutMs = request.timeoutMs ?? clientTimeoutMs;
    this.#deadline = setTimeout(() => this.#expire(), this.#timeoutMs);
  }

  /** The server speaks only HTTP/1.1; nothing was sent. */
  passOn(): void {
    if (this.over) return;
    this.#settled();
    this.#answering.resolve("HTTP/1.1");
  }

  fail(error: AppError): void {
    if (this.over) return;
    this.#settled();
    this.#answering.reject(error);
  }

  #settled(): void {
    this.over = true;
    clearTimeout(this.#deadline);
  }

  #expire(): void {
    if (this.over) return;
    const link = this.#link;
    this.#stream?.reset(errorCode.cancel);
    this.fail(new AppError("net.timeout", `no answer within ${this.#timeoutMs} ms`, { retryable: true }));
    if (link === undefined || link.receivedBytes === this.#heardBytes) this.#owner.distrust(link);
  }

  // LinkCall

  begin(stream: Stream, link: CallLink): void {
    this.#stream = stream;
    this.#link = link as Link;
    this.#heardBytes = this.#link.receivedBytes;
    if (this.#sentBody === undefined || this.#sentBody.length === 0) stream.end();
    else stream.last(this.#sentBody);
  }

  onHead(head: MessageHead, ended: boolean): void {
    if (this.over) return;
    this.#settled();
    this.status = Number(head.pseudo[":status"]);
    this.headers = (head.memo ??= joined(head)) as HttpHeaders;
    this.#isWhole = ended;
    this.#answering.resolve(this);
  }

  onData(bytes: Uint8Array, start: number, end: number, ended: boolean): void {
    if (end > start && !this.#isCancelled) {
      this.#pieces.push(bytes.slice(start, end));
      this.#unreadBytes += end - start;
      if (this.#unreadBytes > unreadBytesMax) this.#stream?.pause();
    }
    if (ended) this.#isWhole = true;
    this.#arrived();
  }

  onTrailers(): void {
    this.#isWhole = true;
    this.#arrived();
  }

  onReset(code: number): void {
    if (this.#isWhole) return; // the server did not want the rest of the request
    const isRefused = code === errorCode.refusedStream;
    const text = this.#link?.lost === true ? "the connection was lost" : `the stream was reset with code ${code}`;
    // REFUSED_STREAM, also after a GOAWAY, means that the server did not process the request.
    const failure = new AppError(isRefused ? "net.unreachable" : "net.disconnected", text, { retryable: true });
    this.#failure = failure;
    this.fail(failure);
    this.#arrived();
  }

  onDrain(): void {}

  onClosed(): void {
    this.#link?.next();
  }

  // HttpClientResponse

  get body(): AsyncIterable<Uint8Array> {
    return this.#read();
  }

  cancel(): void {
    this.#isCancelled = true;
    this.#pieces = [];
    this.#stream?.reset(errorCode.cancel);
    this.#arrived();
  }

  async *#read(): AsyncGenerator<Uint8Array> {
    try {
      for (;;) {
        const pieces = this.#pieces;
        if (pieces.length > 0) {
          this.#pieces = [];
          this.#unreadBytes = 0;
          this.#stream?.resume();
          yield* pieces;
        } else if (this.#isWhole || this.#isCancelled) return;
        else if (this.#failure !== undefined) throw this.#failure;
        else await new Promise<void>((resolve) => (this.#wake = resolve));
      }
    } finally {
      if (!this.#isWhole && this.#failure === undefined) this.cancel();
    }
  }

  #arrived(): void {
    const wake = this.#wake;
    this.#wake = undefined;
    wake?.();
  }
}

/** Headers that repeat across requests and are worth an entry in the HPACK table. */
const lasting: ReadonlySet<string> = new Set([
  "accept",
  "authorization",
  "content-type",
  "keelson-watch-trace",
  "user-agent",
]);

/** Connection-specific HTTP/1.1 headers, and those that are sent as pseudo-headers. */
const left: ReadonlySet<string> = new Set(["connection", "host", "keep-alive", "transfer-encoding", "upgrade"]);

function requestHead(request: HttpClientRequest, authority: string): HeaderList {
  const { method, target, headers = {}, repeated = {}, body } = request;
  const often: [string, string][] = [
    [":method", method],
    [":scheme", "https"],
    [":authority", headers["host"] ?? authority],
  ];
  const once: [string, string][] = [];
  for (const [name, value] of Object.entries(headers))
    if (!left.has(name) && !Object.hasOwn(repeated, name)) (lasting.has(name) ? often : once).push(field(name, value));
  for (const [name, values] of Object.entries(repeated))
    if (!left.has(name)) for (const value of values) once.push(field(name, value));
  if (body !== undefined) once.push(["content-length", String(body.length)]);
  return new HeaderList(often, once, toHeaderValue(target));
}

/** Rejects what HTTP/1.1 rejects. A character that is no byte would otherwise be sent as another one. */
function field(name: string, value: string): [string, string] {
  if (/[^\t\x20-\x7e\x80-\xff]/.test(value))
    throw new AppError("net.unreachable", `the header ${name} has an invalid character`, { retryable: true });
  return [name, value];
}

function joined({ headers, repeated }: MessageHead): HttpHeaders {
  if (repeated === undefined) return headers;
  const values = Object.entries(repeated).map(([name, all]) => [name, joinValues(name, all)] as const);
  return { ...headers, ...Object.fromEntries(values) };
}
