// Proxies one request to a backend and its response back. Bodies are piped, with back-pressure in both directions.
// Node throws for a message that it cannot send; in an event handler that would end the process, so it is caught here.
import {
  type Agent,
  type ClientRequest,
  type IncomingMessage,
  request as startRequest,
  type ServerResponse,
} from "node:http";
import type { Http2ServerRequest, Http2ServerResponse } from "node:http2";
import { request as startSecureRequest } from "node:https";
import { type Duplex, pipeline } from "node:stream";
import type { TLSSocket } from "node:tls";
import { emptyBytes } from "@keelson/base";
import type { HttpHeaders, Passed, RelayExchange, RelayTarget } from "@keelson/ports";
import { acceptBareLineFeeds } from "../http/bare-line-feeds.ts";
import { flattenHeaders } from "../http/request.ts";
import { Attempt } from "./attempt.ts";
import { connectionTo } from "./backend-connection.ts";
import { byName, edited, hasBody, passedHeaders, problemOf, type RequestProblem } from "./headers.ts";
import { Http2Call, refusedStream } from "./http2-call.ts";
import type { Http2Pool } from "./http2-pool.ts";
import { stallTimeoutMs } from "./limits.ts";
import { ReplayableBody } from "./replayable-body.ts";

export type ClientSide = {
  readonly request: IncomingMessage | Http2ServerRequest;
  readonly response: ServerResponse | Http2ServerResponse;
  /** For an upgrade request: its socket, and the bytes that arrived after the request. */
  readonly upgrade: { readonly socket: Duplex; readonly head: Uint8Array } | undefined;
  readonly pools: { readonly http: Agent; readonly https: Agent; readonly http2: Http2Pool };
};

/** Idempotent methods, which may be retried when it is unknown whether they arrived (RFC 9110, section 9.2.2). */
const repeatable = new Set(["GET", "HEAD", "OPTIONS", "TRACE", "PUT", "DELETE"]);

/** The Server header of a response that has none. */
const serverName = "keelson-ingress";

export class NodeRelayExchange implements RelayExchange {
  readonly #client: ClientSide;
  readonly #hasBody: boolean;
  /** The attempts on HTTP/2 backends share it. */
  #body: ReplayableBody | undefined;
  readonly headers: HttpHeaders;
  readonly target: string;
  /** Set if the request must not be passed on. */
  readonly problem: RequestProblem | undefined;

  constructor(client: ClientSide) {
    const { request } = client;
    this.#client = client;
    const { url = "/" } = request;
    // The host of an absolute URL overrides the Host header (RFC 9112, section 3.2.2).
    const [, host, rest = ""] = /^https?:\/\/([^/?#]*)\/?(.*)$/is.exec(url) ?? [];
    const headers = flattenHeaders(request.headers);
    this.headers = host === undefined ? headers : { ...headers, host };
    this.target = host === undefined ? url : `/${rest}`;
    this.problem = problemOf(request);
    this.#hasBody = "stream" in request ? !request.stream.endAfterHeaders : hasBody(request);
  }

  get method(): string {
    return this.#client.request.method ?? "GET";
  }

  get remoteAddress(): string {
    return this.#client.request.socket.remoteAddress ?? "";
  }

  get serverName(): string | undefined {
    const { servername } = this.#client.request.socket as Partial<TLSSocket>;
    return typeof servername === "string" ? servername.toLowerCase() : undefined;
  }

  answer(status: number, text: string, headers: HttpHeaders = {}): void {
    const { request, response } = this.#client;
    if (response.headersSent || response.destroyed) return;
    // Do not wait for the rest of an unread body.
    const isOpen = this.#hasBody && !request.complete && !("stream" in request);
    const body = new TextEncoder().encode(text);
    const own = { "content-type": "text/plain; charset=utf-8", "content-length": String(body.length) };
    try {
      (response as ServerResponse).writeHead(status, {
        ...own,
        ...(isOpen ? { connection: "close" } : {}),
        ...headers,
      });
      (response as ServerResponse).end(this.method === "HEAD" ? emptyBytes : body);
    } catch {
      response.destroy();
    }
  }

  async pass(to: RelayTarget): Promise<Passed> {
    const { request, response } = this.#client;
    if (this.#isClientGone()) return { kind: "done", status: 0 };
    const isRepeatable = !this.#hasBody && this.#client.upgrade === undefined && repeatable.has(this.method);
    if (to.protocol === "h2c" || to.protocol === "grpc" || to.protocol === "grpcs") {
      const isPossible = "stream" in request || (to.protocol === "h2c" && this.#client.upgrade === undefined);
      if (!isPossible) return { kind: "failed", reason: "bad-request" };
      return await this.#passOverHttp2(to, isRepeatable);
    }
    // A backend may close an idle connection while a request is in transit, so a request that cannot be retried gets a
    // new connection.
    const outgoing = this.#start(to, isRepeatable);
    if (outgoing === undefined) return { kind: "failed", reason: "bad-request" };
    const { promise, resolve } = Promise.withResolvers<Passed>();
    const attempt = new Attempt(outgoing, to, resolve);
    const guarded = (backend: { destroy(): unknown }, send: () => void): void => {
      attempt.answered();
      try {
        send();
      } catch {
        backend.destroy();
        response.destroy();
        resolve({ kind: "cut", status: 502 });
      }
    };
    outgoing.on("socket", (socket) => {
      acceptBareLineFeeds(socket);
      attempt.onConnected(socket, () => this.#sendBody(outgoing, to, attempt));
    });
    outgoing.on("response", (answer) => guarded(outgoing, () => this.#sendAnswer(answer, to, resolve)));
    outgoing.on("upgrade", (answer, socket, head) => {
      socket.on("error", () => undefined); // the pipes report it
      guarded(socket, () => this.#switchProtocols({ answer, socket, head }, resolve));
    });
    outgoing.on("error", (error: NodeJS.ErrnoException) => attempt.failed(error, isRepeatable));
    const onClose = (): void => {
      if (attempt.isSwitched) return;
      outgoing.destroy();
      resolve({ kind: "done", status: response.headersSent ? response.statusCode : 0 });
    };
    // A response that waits behind a pipelined request has no socket yet, and is not told when that closes.
    const client = "stream" in request ? request.stream : request.socket;
    client.setMaxListeners(0).once("close", onClose);
    const deadline = to.timeoutMs === undefined ? undefined : setTimeout(() => attempt.expire(), to.timeoutMs);
    const passed = await promise;
    clearTimeout(deadline);
    client.removeListener("close", onClose);
    return passed;
  }

  async #passOverHttp2(to: RelayTarget, isRepeatable: boolean): Promise<Passed> {
    const { pools, request, response } = this.#client;
    this.#body ??= new ReplayableBody(request);
    const client = { request, response, body: this.#body, isRepeatable };
    const resource = { authority: to.headers["host"] ?? this.headers["host"] ?? "", target: to.target ?? this.target };
    const passed = await new Http2Call(client, to).pass(pools.http2, resource);
    if (passed !== refusedStream || this.#isClientGone()) return passed;
    // A healthy server may close a connection for its age, while a request is in transit.
    return await new Http2Call(client, to).pass(pools.http2, resource);
  }

  #isClientGone(): boolean {
    const { request } = this.#client;
    return "stream" in request ? request.stream.destroyed : request.socket.destroyed;
  }

  /** Undefined if HTTP/1.1 cannot express the request. */
  #start(to: RelayTarget, isPooled: boolean): ClientRequest | undefined {
    const scheme = to.protocol === "https" ? "https" : "http";
    try {
      return (scheme === "https" ? startSecureRequest : startRequest)({
        ...connectionTo(to),
        method: this.method,
        path: to.target ?? this.target,
        headers: this.#headersFor(to),
        setHost: false,
        agent: isPooled ? this.#client.pools[scheme] : false,
      });
    } catch {
      return undefined;
    }
  }

  #sendAnswer(answer: IncomingMessage, to: RelayTarget, resolve: (passed: Passed) => void): void {
    const { request, response } = this.#client;
    const status = answer.statusCode ?? 0;
    // Node's HTTP/2 server sends no status above 599.
    if (status < 200 || ("stream" in response && status > 599)) {
      answer.destroy();
      return resolve({ kind: "failed", reason: "bad-response" });
    }
    const received = passedHeaders(answer, status === 204 ? { "content-length": "" } : {});
    if (answer.headers["server"] === undefined) received.push("Server", serverName);
    const headers = edited(received, to.responseEdits);
    if ("stream" in response) response.writeHead(status, byName(headers));
    else {
      response.writeHead(status, answer.statusMessage?.replaceAll(/[^ -~]/g, ""), headers);
      // The first event of a stream may be far off.
      if (answer.headers["content-length"] === undefined) response.flushHeaders();
    }
    // The response is paused while the client does not read. A backend that has nothing to send is not a stall.
    const stall = setTimeout(() => (answer.isPaused() ? answer.destroy() : stall.refresh()), stallTimeoutMs);
    pipeline(answer, response as ServerResponse, (error) => {
      clearTimeout(stall);
      resolve({ kind: error === undefined || error === null || request.destroyed ? "done" : "cut", status });
    });
    answer.on("data", () => stall.refresh());
  }

  #switchProtocols(server: ServerSide, resolve: (passed: Passed) => void): void {
    const { upgrade } = this.#client;
    if (upgrade !== undefined) return splice(upgrade, server, () => resolve({ kind: "done", status: 101 }));
    server.socket.destroy();
    resolve({ kind: "failed", reason: "bad-response" });
  }

  #headersFor(to: RelayTarget): string[] {
    const { request, upgrade } = this.#client;
    const { host = "", cookie } = this.headers;
    // HTTP/2 splits cookies into several fields; HTTP/1.1 allows one (RFC 9113, section 8.2.3).
    const replaced = { host, ...(cookie === undefined ? {} : { cookie }), ...to.headers };
    const lines = edited(passedHeaders(request, replaced), to.requestEdits);
    if (upgrade !== undefined) lines.push("connection", "Upgrade", "upgrade", this.headers["upgrade"] ?? "");
    else if (this.#hasBody && this.headers["content-length"] === undefined) lines.push("transfer-encoding", "chunked");
    return lines;
  }

  /** Starts only once connected; until then the body can still go to another backend. */
  #sendBody(outgoing: ClientRequest, to: RelayTarget, attempt: Attempt): void {
    const { request } = this.#client;
    if (!this.#hasBody) return void outgoing.end();
    let left = to.bodyBytesMax;
    attempt.bodyMoved();
    request.on("data", (chunk: Buffer) => {
      attempt.bodyMoved();
      left -= chunk.length;
      if (left < 0) attempt.giveUp("body-too-large");
    });
    request.pipe(outgoing);
  }
}

type ServerSide = { readonly answer: IncomingMessage; readonly socket: Duplex; readonly head: Uint8Array };

/** After an upgrade: copies bytes in both directions until both sides have closed. */
function splice(client: NonNullable<ClientSide["upgrade"]>, server: ServerSide, done: () => void): void {
  const { answer, socket } = server;
  const lines = [`HTTP/1.1 ${answer.statusCode} ${answer.statusMessage}`];
  for (let at = 0; at + 1 < answer.rawHeaders.length; at += 2)
    lines.push(`${answer.rawHeaders[at]}: ${answer.rawHeaders[at + 1]}`);
  client.socket.write(`${lines.join("\r\n")}\r\n\r\n`);
  if (server.head.length > 0) client.socket.write(server.head);
  if (client.head.length > 0) socket.write(client.head);
  let open = 2;
  const ended = (): void => {
    if (--open === 0) done();
  };
  pipeline(client.socket, socket, ended);
  pipeline(socket, client.socket, ended);
}
