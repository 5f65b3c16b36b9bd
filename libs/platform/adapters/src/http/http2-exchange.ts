// One request and its response on a stream of @keelson/http2. Implements the HttpRequest and HttpResponse ports
// directly, without Node's stream objects.
import { AppError, concatBytes } from "@keelson/base";
import { HeaderList, joinValues, type MessageHead, type Stream, type StreamReceiver } from "@keelson/http2";
import type { HttpHeaders, HttpRequest, HttpResponse } from "@keelson/ports";
import { apiHeaderBytesMax, earlyResponseLingerMs, responseBytesMax } from "./limits.ts";

/** The client of one connection. */
export type Client = Pick<HttpRequest, "remoteAddress" | "connectionId" | "clientCertificate"> & {
  closeConnection(): void;
};

type RequestHead = Pick<HttpRequest, "method" | "path" | "query" | "headers" | "repeated"> & {
  readonly isTooLarge: boolean;
};

type BodyReader = {
  readonly maxBytes: number;
  readonly resolve: (body: Uint8Array) => void;
  readonly reject: (error: AppError) => void;
};

export class Http2Exchange implements HttpRequest, HttpResponse, StreamReceiver {
  readonly #stream: Stream;
  readonly #client: Client;
  readonly #head: RequestHead;
  readonly #promisedBytes: number;
  // The request's body.
  #chunks: Uint8Array[] = [];
  #chunkBytes = 0;
  #isWhole: boolean;
  #isDropped = false;
  #reader: BodyReader | undefined;
  #wake: (() => void) | undefined;
  // The response.
  #answerHead: HeaderList | undefined;
  #hasHead = false;
  #ended = false;
  #closed = false;
  /** Runs while a complete response waits for the end of its request. */
  #linger: NodeJS.Timeout | undefined;
  #left: (() => void)[] | undefined;
  #drained: (() => void)[] | undefined;

  constructor(stream: Stream, head: MessageHead, client: Client) {
    this.#stream = stream;
    this.#client = client;
    // Many streams share the same header block, so parse it once.
    this.#head = (head.memo ??= readHead(head)) as RequestHead;
    this.#promisedBytes = head.contentLength ?? 0;
    this.#isWhole = stream.remoteEnded;
    // Until the handler reads the body, the client can send only one flow-control window.
    if (!this.#isWhole) stream.pause();
  }

  get isTooLarge(): boolean {
    return this.#head.isTooLarge;
  }

  // HttpRequest

  get method(): string {
    return this.#head.method;
  }

  get path(): string {
    return this.#head.path;
  }

  get query(): string {
    return this.#head.query;
  }

  get headers(): HttpHeaders {
    return this.#head.headers;
  }

  get repeated(): HttpRequest["repeated"] {
    return this.#head.repeated;
  }

  get remoteAddress(): string {
    return this.#client.remoteAddress;
  }

  get connectionId(): string | undefined {
    return this.#client.connectionId;
  }

  get clientCertificate(): HttpRequest["clientCertificate"] {
    return this.#client.clientCertificate;
  }

  body(maxBytes: number): Promise<Uint8Array> {
    return new Promise((resolve, reject) => {
      this.#reader = { maxBytes, resolve, reject };
      this.#read();
      this.#stream.resume();
    });
  }

  async *pieces(): AsyncGenerator<Uint8Array> {
    for (;;) {
      const chunks = this.#takeChunks();
      yield* chunks;
      if (chunks.length > 0) continue;
      if (this.#isDropped) throw disconnected();
      if (this.#isWhole) return;
      if (this.#closed) throw disconnected();
      const more = new Promise<void>((resolve) => (this.#wake = resolve));
      // Grant credit only for the bytes that were consumed.
      this.#stream.resume();
      this.#stream.pause();
      await more;
    }
  }

  /** Resolves or rejects the pending read of the body, if possible. */
  #read(): void {
    const reader = this.#reader;
    if (reader === undefined) return;
    if (this.#promisedBytes > reader.maxBytes || this.#chunkBytes > reader.maxBytes) {
      this.#isDropped = true;
      this.#takeChunks();
      reader.reject(new AppError("http.body-too-large", `the body is larger than ${reader.maxBytes} bytes`));
    } else if (this.#isDropped) reader.reject(disconnected());
    else if (this.#isWhole) {
      const chunks = this.#takeChunks();
      reader.resolve(chunks.length === 1 ? (chunks[0] as Uint8Array) : concatBytes(chunks));
    } else if (this.#closed) reader.reject(disconnected());
    else return;
    this.#reader = undefined;
  }

  #takeChunks(): readonly Uint8Array[] {
    const chunks = this.#chunks;
    if (chunks.length > 0) this.#chunks = [];
    this.#chunkBytes = 0;
    return chunks;
  }

  #arrived(): void {
    if (this.#linger !== undefined && (this.#isWhole || this.#closed)) this.#endStream();
    if (this.#reader !== undefined) this.#read();
    const wake = this.#wake;
    this.#wake = undefined;
    wake?.();
  }

  // StreamReceiver

  onData(bytes: Uint8Array, start: number, end: number, ended: boolean): void {
    if (end > start && !this.#isDropped) {
      this.#chunks.push(bytes.slice(start, end));
      this.#chunkBytes += end - start;
    }
    if (ended) this.#isWhole = true;
    this.#arrived();
  }

  onTrailers(): void {
    this.#isWhole = true;
    this.#arrived();
  }

  onReset(): void {
    if (this.#ended) return;
    const left = this.#left ?? [];
    this.#left = undefined;
    for (const callback of left) callback();
  }

  onDrain(): void {
    const drained = this.#drained ?? [];
    this.#drained = undefined;
    for (const resolve of drained) resolve();
  }

  onClosed(): void {
    this.#closed = true;
    this.onDrain();
    this.#arrived();
  }

  // HttpResponse

  head(status: number, headers: HttpHeaders, options?: { readonly flush?: boolean }): void {
    if (this.#closed || this.#hasHead) return;
    this.#hasHead = true;
    this.#answerHead = answerHead(status, headers);
    if (options?.flush === true) this.#sendHead();
  }

  #sendHead(): void {
    if (this.#answerHead === undefined) return;
    this.#stream.headers(this.#answerHead);
    this.#answerHead = undefined;
  }

  write(bytes: Uint8Array): boolean {
    if (this.#closed || this.#ended) return true;
    this.#sendHead();
    if (this.method !== "HEAD") this.#stream.data(bytes);
    return this.#stream.queuedBytes < responseBytesMax;
  }

  drained(): Promise<void> {
    return new Promise((resolve) => {
      if (this.#closed || this.#stream.queuedBytes < responseBytesMax) return resolve();
      (this.#drained ??= []).push(resolve);
      this.#stream.wantsDrain = true;
    });
  }

  end(body?: Uint8Array): void {
    if (this.#closed || this.#ended) return;
    const bytes = this.method === "HEAD" ? undefined : body;
    this.#ended = true;
    if (!this.#isWhole) {
      this.#endEarly(bytes);
      return;
    }
    if (bytes !== undefined && bytes.length > 0) {
      this.#sendHead();
      this.#stream.last(bytes);
      return;
    }
    const head = this.#answerHead;
    this.#answerHead = undefined;
    this.#stream.end(head);
  }

  /**
   * A response that is complete before its request, such as a 401, is sent at once, but its stream stays open for a moment.
   * Ending it now takes RST_STREAM (RFC 9113 §8.1), after which errors in the rest of the request have to be ignored.
   */
  #endEarly(bytes: Uint8Array | undefined): void {
    this.#isDropped = true;
    this.#takeChunks();
    this.#linger = setTimeout(() => this.#endStream(), earlyResponseLingerMs);
    this.#sendHead();
    if (bytes !== undefined && bytes.length > 0) this.#stream.data(bytes);
  }

  #endStream(): void {
    clearTimeout(this.#linger);
    this.#linger = undefined;
    if (!this.#closed) this.#stream.end();
  }

  closeHttp2Connection(): void {
    this.#client.closeConnection();
  }

  get closed(): boolean {
    return this.#closed;
  }

  onClose(callback: () => void): void {
    if (!this.#closed) (this.#left ??= []).push(callback);
    else if (!this.#ended) callback();
  }
}

function disconnected(): AppError {
  return new AppError("net.disconnected", "the client went away while sending its request");
}

/** Single-valued request headers: later values are ignored. */
const single: ReadonlySet<string> = new Set(["authorization", "content-length", "content-type", "host", "user-agent"]);

function readHead({ pseudo, headers, repeated, oversized }: MessageHead): RequestHead {
  const target = pseudo[":path"] ?? "/";
  const mark = target.indexOf("?");
  const all = Object.create(null) as Record<string, string>;
  const authority = pseudo[":authority"];
  let bytes = target.length;
  for (const [name, first] of Object.entries(headers)) {
    const values = single.has(name) ? undefined : repeated?.[name];
    const value = values === undefined ? first : joinValues(name, values);
    all[name] = value;
    bytes += name.length + value.length;
  }
  if (authority !== undefined) all["host"] ??= authority;
  return {
    method: pseudo[":method"] ?? "GET",
    path: mark < 0 ? target : target.slice(0, mark),
    query: mark < 0 ? "" : target.slice(mark + 1),
    headers: all,
    repeated,
    isTooLarge: oversized || bytes > apiHeaderBytesMax,
  };
}

/** Headers that repeat across responses and are worth an entry in the HPACK table. */
const lasting: ReadonlySet<string> = new Set([
  "cache-control",
  "content-encoding",
  "content-type",
  "vary",
  "x-kubernetes-pf-flowschema-uid",
  "x-kubernetes-pf-prioritylevel-uid",
]);

/** Connection-specific HTTP/1.1 headers, which HTTP/2 forbids. */
const connectionHeaders: ReadonlySet<string> = new Set(["connection", "keep-alive", "transfer-encoding", "upgrade"]);

type Field = [name: string, value: string];

function answerHead(status: number, headers: HttpHeaders): HeaderList {
  const often: Field[] = [[":status", String(status)]];
  const once: Field[] = [["date", dateNow()]];
  for (const [name, value] of Object.entries(headers)) {
    const key = name.toLowerCase();
    if (!connectionHeaders.has(key)) (lasting.has(key) ? often : once).push([key, value]);
  }
  return new HeaderList(often, once);
}

let date = { second: 0, text: "" };

function dateNow(): string {
  const second = Math.floor(Date.now() / 1_000);
  if (second !== date.second) date = { second, text: new Date(second * 1_000).toUTCString() };
  return date.text;
}
