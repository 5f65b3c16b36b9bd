// Proxies one request, such as a gRPC call, over its own HTTP/2 connection to a backend, with streaming in both
// directions. Trailers reach only clients that speak HTTP/2.
import type { IncomingMessage, ServerResponse } from "node:http";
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
import { byName, edited, passedHeaders } from "./headers.ts";

type Failure = Extract<Passed, { kind: "failed" }>["reason"];

type Client = {
  readonly request: IncomingMessage | Http2ServerRequest;
  readonly response: ServerResponse | Http2ServerResponse;
};

/** The host, and the path with its query, that the backend is asked for. */
type Resource = { readonly authority: string; readonly target: string };

export class Http2Call {
  readonly #request: Client["request"];
  readonly #response: Client["response"];
  readonly #to: RelayTarget;
  readonly #outcome = Promise.withResolvers<Passed>();
  #timer: NodeJS.Timeout | undefined;

  constructor({ request, response }: Client, to: RelayTarget) {
    this.#request = request;
    this.#response = response;
    this.#to = to;
  }

  async pass(resource: Resource): Promise<Passed> {
    const { resolve, promise } = this.#outcome;
    const { address, protocol, connectTimeoutMs, timeoutMs } = this.#to;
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
      this.#guarded("bad-request", () => this.#send(session, resource));
    });
    // Not the response's own event, which a HEAD request gets only after `end`.
    const client = "stream" in this.#request ? this.#request.stream : this.#request.socket;
    const done = (): void => resolve({ kind: "done", status: this.#sentStatus() });
    client.setMaxListeners(0).once("close", done);
    if (!("stream" in this.#response)) this.#response.once("finish", done);
    const deadline = timeoutMs === undefined ? undefined : setTimeout(() => this.#abort("silent"), timeoutMs);
    const passed = await promise;
    client.removeListener("close", done);
    clearTimeout(deadline);
    clearTimeout(this.#timer);
    session.destroy();
    return passed;
  }

  #send(session: ClientHttp2Session, { authority, target }: Resource): void {
    const [request, to] = [this.#request, this.#to];
    const { host: _host, ...headers } = byName(edited(passedHeaders(request, to.headers), to.requestEdits));
    const pseudo = { ":method": request.method, ":path": target, ":authority": authority };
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

  #answer(stream: ClientHttp2Stream, answer: IncomingHttpHeaders, isComplete: boolean): void {
    const response = this.#response;
    const { ":status": status, ...fields } = answer;
    const received = Object.entries(fields).flatMap(([name, values = []]) =>
      [values].flat().flatMap((value) => [name, value]),
    );
    const lines = edited(received, this.#to.responseEdits);
    if (!("stream" in response)) {
      response.writeHead(Number(status), lines).flushHeaders();
      return void pipeline(stream, response, () => undefined); // a failure closes the client's connection
    }
    const headers = { ...byName(lines), ":status": status };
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
  #fail(reason: Failure): void {
    if (!this.#response.headersSent) this.#outcome.resolve({ kind: "failed", reason });
  }

  /** Node throws for headers that it cannot send. */
  #guarded(reason: "bad-request" | "bad-response", step: () => void): void {
    try {
      step();
    } catch {
      this.#abort(reason);
    }
  }

  #abort(reason: Failure): void {
    const response = this.#response;
    if (!response.headersSent) this.#fail(reason);
    else if ("stream" in response) response.stream.close(constants.NGHTTP2_INTERNAL_ERROR);
    else response.destroy();
  }

  #sentStatus(): number {
    const response = this.#response;
    if ("stream" in response) return Number(response.stream.sentHeaders?.[":status"] ?? 0);
    return response.headersSent ? response.statusCode : 0;
  }
}
