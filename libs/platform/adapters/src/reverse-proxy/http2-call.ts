// Proxies one request, such as a gRPC call, over a shared HTTP/2 connection to a backend, with streaming in both
// directions. Trailers reach only clients that speak HTTP/2.
import type { IncomingMessage, ServerResponse } from "node:http";
import {
  type ClientHttp2Stream,
  constants,
  type Http2ServerRequest,
  type Http2ServerResponse,
  type IncomingHttpHeaders,
} from "node:http2";
import { pipeline } from "node:stream";
import { messageOf } from "@keelson/base";
import type { Passed, RelayTarget } from "@keelson/ports";
import { byName, edited, passedHeaders } from "./headers.ts";
import type { Http2Pool, PooledConnection } from "./http2-pool.ts";
import type { ReplayableBody } from "./replayable-body.ts";

type Failure = Extract<Passed, { kind: "failed" }>["reason"];

type Client = {
  readonly request: IncomingMessage | Http2ServerRequest;
  readonly response: ServerResponse | Http2ServerResponse;
  readonly body: ReplayableBody;
  /** Whether the request may be sent again although a backend may have processed it. */
  readonly isRepeatable: boolean;
};

/** The outcome of a request that the backend has certainly not processed, as when it was closing the connection. */
export const refusedStream: Passed = { kind: "unreached", reason: "the backend refused the stream" };

/** The host, and the path with its query, that the backend is asked for. */
type Resource = { readonly authority: string; readonly target: string };

export class Http2Call {
  readonly #request: Client["request"];
  readonly #response: Client["response"];
  readonly #body: ReplayableBody;
  readonly #isRepeatable: boolean;
  readonly #to: RelayTarget;
  readonly #outcome = Promise.withResolvers<Passed>();
  #isOver = false;
  #timer: NodeJS.Timeout | undefined;
  /** Ends the stream to the backend, once there is one. */
  #cancel: (() => void) | undefined;

  constructor({ request, response, body, isRepeatable }: Client, to: RelayTarget) {
    this.#request = request;
    this.#response = response;
    this.#body = body;
    this.#isRepeatable = isRepeatable;
    this.#to = to;
  }

  async pass(pool: Http2Pool, resource: Resource): Promise<Passed> {
    const { resolve, promise } = this.#outcome;
    const { timeoutMs } = this.#to;
    // Not the response's own event, which a HEAD request gets only after `end`.
    const client = "stream" in this.#request ? this.#request.stream : this.#request.socket;
    const done = (): void => resolve({ kind: "done", status: this.#sentStatus() });
    client.setMaxListeners(0).once("close", done);
    if (!("stream" in this.#response)) this.#response.once("finish", done);
    const deadline = timeoutMs === undefined ? undefined : setTimeout(() => this.#abort("silent"), timeoutMs);
    void this.#useConnection(pool, resource);
    const passed = await promise;
    this.#isOver = true;
    this.#cancel?.();
    this.#response.removeListener("finish", done);
    client.removeListener("close", done);
    clearTimeout(deadline);
    clearTimeout(this.#timer);
    return passed;
  }

  async #useConnection(pool: Http2Pool, resource: Resource): Promise<void> {
    const { resolve, promise } = this.#outcome;
    const connection = await pool.reserve(this.#to).catch((error: unknown) => new Error(messageOf(error)));
    if (connection instanceof Error) return resolve({ kind: "unreached", reason: connection.message });
    if (!connection.isOpen) resolve(refusedStream);
    else if (!this.#isOver) this.#guarded("bad-request", () => this.#send(connection, resource));
    const passed = await promise;
    // A connection on which a request has timed out may be dead.
    if (passed.kind === "unreached" || (passed.kind === "failed" && passed.reason === "silent")) connection.retire();
    connection.release();
  }

  #send(connection: PooledConnection, { authority, target }: Resource): void {
    const [request, to] = [this.#request, this.#to];
    const { host: _host, ...headers } = byName(edited(passedHeaders(request, to.headers), to.requestEdits));
    const pseudo = { ":method": request.method, ":path": target, ":authority": authority };
    // `stream.close` would first end the body, and the backend would take a part of it for the whole.
    const cancelling = new AbortController();
    const stream = connection.session.request(
      { ...headers, ...pseudo, te: "trailers" },
      { endStream: false, signal: cancelling.signal },
    );
    stream.on("error", () => undefined); // "close" follows
    stream.once("close", () => {
      const isRefused =
        stream.rstCode === constants.NGHTTP2_REFUSED_STREAM || (stream.id ?? 0) > connection.lastStreamId;
      if (!this.#body.isReplayable || !(isRefused || this.#isRepeatable)) this.#fail("disconnected");
      else this.#outcome.resolve(isRefused ? refusedStream : { kind: "unreached", reason: "disconnected" });
    });
    stream.once("finish", () => {
      if (!stream.destroyed) this.#timer = setTimeout(() => this.#fail("silent"), to.answerTimeoutMs);
    });
    stream.once("response", (answer, flags) => {
      this.#body.forget();
      const isComplete = (flags & constants.NGHTTP2_FLAG_END_STREAM) !== 0;
      this.#guarded("bad-response", () => this.#answer(stream, answer, isComplete));
    });
    const stopBody = this.#body.sendTo(stream, (bytes) => {
      if (bytes > to.bodyBytesMax) this.#fail("body-too-large");
    });
    this.#cancel = () => {
      stopBody();
      cancelling.abort();
    };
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
