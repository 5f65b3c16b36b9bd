// Proxies one gRPC call over its own HTTP/2 connection to a backend, with streaming in both directions and trailers.
import {
  type ClientHttp2Session,
  type ClientHttp2Stream,
  connect,
  constants,
  type Http2ServerRequest,
  type Http2ServerResponse,
  type IncomingHttpHeaders,
} from "node:http2";
import { pipeline } from "node:stream";
import type { Passed, RelayTarget } from "@keelson/ports";
import { connectionTo } from "./backend-connection.ts";
import { byName, passedHeaders } from "./headers.ts";

export class GrpcCall {
  readonly #request: Http2ServerRequest;
  readonly #response: Http2ServerResponse;
  readonly #to: RelayTarget;
  readonly #outcome = Promise.withResolvers<Passed>();
  #timer: NodeJS.Timeout | undefined;

  constructor(request: Http2ServerRequest, response: Http2ServerResponse, to: RelayTarget) {
    this.#request = request;
    this.#response = response;
    this.#to = to;
  }

  /** `authority`: the host that the client asked for. */
  async pass(authority: string): Promise<Passed> {
    const { resolve, promise } = this.#outcome;
    const { address, protocol, connectTimeoutMs } = this.#to;
    const options = { ...connectionTo(this.#to), settings: { enablePush: false } };
    const session = connect(`${protocol === "grpcs" ? "https" : "http"}://${address}`, options);
    let isConnected = false;
    this.#timer = setTimeout(() => resolve({ kind: "unreached", reason: "timed out connecting" }), connectTimeoutMs);
    session.on("error", (error: Error) => {
      if (!isConnected) resolve({ kind: "unreached", reason: error.message });
    });
    session.once("connect", () => {
      isConnected = true;
      clearTimeout(this.#timer);
      this.#guarded("bad-request", () => this.#send(session, authority));
    });
    // Not the response's own event, which a HEAD request gets only after `end`.
    this.#response.stream.once("close", () => resolve({ kind: "done", status: this.#sentStatus() }));
    const passed = await promise;
    clearTimeout(this.#timer);
    session.destroy();
    return passed;
  }

  #send(session: ClientHttp2Session, authority: string): void {
    const [request, to] = [this.#request, this.#to];
    const { host: _host, ...headers } = byName(passedHeaders(request, to.headers));
    const pseudo = { ":method": request.method, ":path": to.target ?? request.url, ":authority": authority };
    const stream = session.request({ ...headers, ...pseudo, te: "trailers" }, { endStream: false });
    stream.on("error", () => undefined); // "close" follows
    stream.once("close", () => this.#fail("disconnected"));
    stream.once("finish", () => {
      if (!stream.destroyed) this.#timer = setTimeout(() => this.#fail("silent"), to.answerTimeoutMs);
    });
    stream.once("response", (answer, flags) => {
      const isComplete = (flags & constants.NGHTTP2_FLAG_END_STREAM) !== 0;
      this.#guarded("bad-response", () => this.#answer(stream, answer, isComplete));
    });
    let left = to.bodyBytesMax;
    request.on("data", (chunk: Buffer) => {
      left -= chunk.length;
      if (left < 0) this.#fail("body-too-large");
    });
    request.pipe(stream);
  }

  #answer(stream: ClientHttp2Stream, headers: IncomingHttpHeaders, isComplete: boolean): void {
    const response = this.#response;
    // A call that fails at once has its status in the headers, and they must end the stream.
    response.stream.respond(headers, { endStream: isComplete, waitForTrailers: !isComplete });
    if (isComplete) return void this.#request.unpipe(stream).resume();
    let trailers: IncomingHttpHeaders = {};
    stream.once("trailers", (received: IncomingHttpHeaders) => (trailers = received));
    response.stream.removeAllListeners("wantTrailers");
    response.stream.once("wantTrailers", () => {
      this.#guarded("bad-response", () => response.stream.sendTrailers(trailers));
      this.#request.unpipe(stream).resume();
    });
    pipeline(stream, response.stream, () => undefined); // a failure resets the client's stream, which closes the response
  }

  /** Does nothing once the response has begun. */
  #fail(reason: Extract<Passed, { kind: "failed" }>["reason"]): void {
    if (!this.#response.headersSent) this.#outcome.resolve({ kind: "failed", reason });
  }

  /** Node throws for headers that it cannot send. */
  #guarded(reason: "bad-request" | "bad-response", step: () => void): void {
    try {
      step();
    } catch {
      if (this.#response.headersSent) this.#response.stream.close(constants.NGHTTP2_INTERNAL_ERROR);
      else this.#fail(reason);
    }
  }

  #sentStatus(): number {
    return Number(this.#response.stream.sentHeaders?.[":status"] ?? 0);
  }
}
