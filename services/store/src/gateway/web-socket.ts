// The gateway over a WebSocket, as etcd serves it: the client's messages form the request body, and each line of the
// response is one text message. The token is sent as the subprotocol list `Bearer, TOKEN`.
import { concatBytes, emptyBytes, utf8 } from "@keelson/base";
import type { ByteStream, HttpRequest, HttpResponse } from "@keelson/ports";
import { WebSocketEnd } from "@keelson/streams";
import { gatewayPieceLength } from "../limits.ts";
import { jsonObjects } from "./json-values.ts";

const newline = 0x0a;
const normalClosure = 1000;

export function isWebSocketRequest({ method, headers }: Pick<HttpRequest, "method" | "headers">): boolean {
  return method === "GET" && headers["upgrade"]?.toLowerCase() === "websocket" && "sec-websocket-key" in headers;
}

/** Completes the handshake, and presents the connection as one POST request with its response. */
export function overWebSocket(
  request: HttpRequest,
  switchProtocols: NonNullable<HttpResponse["switchProtocols"]>,
): { readonly request: HttpRequest; readonly response: HttpResponse } {
  const token = /^Bearer,\s*(\S+)/.exec(request.headers["sec-websocket-protocol"] ?? "")?.[1];
  const socket = new WebSocketExchange(
    switchProtocols(token === undefined ? {} : { "sec-websocket-protocol": "Bearer" }),
  );
  return {
    request: {
      ...request,
      method: "POST",
      headers: token === undefined ? request.headers : { ...request.headers, authorization: `Bearer ${token}` },
      pieces: () => socket.pieces(),
      // A WebSocket's request has no end, so a call with one request takes the first.
      body: async (bytesMax) => {
        for await (const text of jsonObjects(socket.pieces(), bytesMax)) return utf8(text);
        return emptyBytes;
      },
    },
    response: socket,
  };
}

class WebSocketExchange implements HttpResponse {
  readonly #stream: ByteStream;
  readonly #socket: WebSocketEnd;
  #received: Uint8Array[] = [];
  #receivedBytes = 0;
  /** False once the call takes no more requests. Later messages are dropped. */
  #isWanted = true;
  #change = Promise.withResolvers<void>();
  #line: Uint8Array[] = [];
  #closed = false;
  readonly #onClose: (() => void)[] = [];

  constructor(stream: ByteStream) {
    this.#stream = stream;
    this.#socket = new WebSocketEnd((bytes) => {
      if (!this.#isWanted) return;
      this.#received.push(bytes);
      this.#receivedBytes += bytes.length;
    });
    const close = (): void => this.#close();
    this.#read().then(close, close);
  }

  get closed(): boolean {
    return this.#closed;
  }

  async *pieces(): AsyncGenerator<Uint8Array> {
    try {
      while (!this.#closed || this.#received.length > 0) {
        if (this.#received.length === 0) await this.#change.promise;
        else {
          this.#receivedBytes = 0;
          this.#notify();
          yield* this.#received.splice(0);
        }
      }
    } finally {
      this.#dropRequests();
    }
  }

  /** The handshake was the head. A failure is reported by its body alone. */
  head(): void {}

  write(bytes: Uint8Array): boolean {
    let start = 0;
    for (let end = bytes.indexOf(newline); end >= 0; end = bytes.indexOf(newline, start)) {
      this.#socket.sendLine(concatBytes([...this.#line, bytes.subarray(start, end)]));
      this.#line = [];
      start = end + 1;
    }
    if (start < bytes.length) this.#line.push(bytes.subarray(start));
    return this.#flush();
  }

  drained(): Promise<void> {
    return this.#stream.drained();
  }

  end(bytes: Uint8Array = emptyBytes): void {
    this.write(bytes);
    if (this.#line.length > 0) this.write(Uint8Array.of(newline));
    this.#socket.close(normalClosure);
    this.#flush();
    this.#onClose.length = 0;
    this.#close();
  }

  onClose(callback: () => void): void {
    if (this.#closed) callback();
    else this.#onClose.push(callback);
  }

  /** Keeps reading while the call runs, to answer pings and to notice the end of the connection. */
  async #read(): Promise<void> {
    for await (const bytes of this.#stream.incoming) {
      this.#socket.receive(bytes);
      this.#notify();
      if (!this.#flush()) await this.#stream.drained();
      if (this.#socket.over) return;
      while (this.#isWanted && this.#receivedBytes > gatewayPieceLength) await this.#change.promise;
    }
  }

  #flush(): boolean {
    let hasRoom = true;
    for (const frame of this.#socket.take()) hasRoom = this.#stream.write(frame);
    return hasRoom;
  }

  #notify(): void {
    this.#change.resolve();
    this.#change = Promise.withResolvers();
  }

  #dropRequests(): void {
    this.#isWanted = false;
    this.#received = [];
    this.#notify();
  }

  #close(): void {
    this.#closed = true;
    this.#dropRequests();
    this.#stream.end();
    for (const callback of this.#onClose.splice(0)) callback();
  }
}
