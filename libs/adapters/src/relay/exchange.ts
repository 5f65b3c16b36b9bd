// Proxies one request to a backend and its response back. Bodies are piped, with back-pressure in both directions.
import {
  type Agent,
  type ClientRequest,
  type IncomingMessage,
  request as startRequest,
  type ServerResponse,
} from "node:http";
import type { Http2ServerRequest, Http2ServerResponse } from "node:http2";
import type { Socket } from "node:net";
import { type Duplex, pipeline } from "node:stream";
import { emptyBytes } from "@keelson/base";
import type { HttpHeaders, Passed, RelayExchange, RelayTarget } from "@keelson/ports";
import { flattenHeaders } from "../http/request.ts";
import { splitAddress } from "../node/health-server.ts";
import { byName, hasBody, passedHeaders } from "./headers.ts";

export type ClientSide = {
  readonly request: IncomingMessage | Http2ServerRequest;
  readonly response: ServerResponse | Http2ServerResponse;
  /** For an upgrade request: its socket, and the bytes that arrived after the request. */
  readonly upgrade: { readonly socket: Duplex; readonly head: Uint8Array } | undefined;
  readonly pool: Agent;
};

/** Idempotent methods, which may be retried when it is unknown whether they arrived (RFC 9110, section 9.2.2). */
const repeatable = new Set(["GET", "HEAD", "OPTIONS", "TRACE", "PUT", "DELETE"]);

export class NodeRelayExchange implements RelayExchange {
  readonly #client: ClientSide;
  readonly #hasBody: boolean;
  readonly headers: HttpHeaders;

  constructor(client: ClientSide) {
    const { request } = client;
    this.#client = client;
    this.headers = flattenHeaders(request.headers);
    this.#hasBody = "stream" in request ? !request.stream.endAfterHeaders : hasBody(request);
  }

  get method(): string {
    return this.#client.request.method ?? "GET";
  }

  get target(): string {
    return this.#client.request.url ?? "/";
  }

  get remoteAddress(): string {
    return this.#client.request.socket.remoteAddress ?? "";
  }

  answer(status: number, text: string, headers: HttpHeaders = {}): void {
    const { request, response } = this.#client;
    if (response.headersSent || response.destroyed) return;
    // Do not wait for the rest of an unread body.
    const isOpen = this.#hasBody && !request.complete && !("stream" in request);
    const body = new TextEncoder().encode(text);
    const own = { "content-type": "text/plain; charset=utf-8", "content-length": String(body.length) };
    (response as ServerResponse).writeHead(status, { ...own, ...(isOpen ? { connection: "close" } : {}), ...headers });
    (response as ServerResponse).end(this.method === "HEAD" ? emptyBytes : body);
  }

  pass(to: RelayTarget): Promise<Passed> {
    const { request, response, upgrade, pool } = this.#client;
    if (response.destroyed) return Promise.resolve({ kind: "done", status: 0 });
    const [host, port] = splitAddress(to.address);
    // A backend may close an idle connection while a request is in transit, so a request that cannot be retried gets a
    // new connection.
    const isRepeatable = !this.#hasBody && upgrade === undefined && repeatable.has(this.method);
    const outgoing = startRequest({
      host,
      port,
      method: this.method,
      path: this.target,
      headers: this.#headersFor(to),
      setHost: false,
      agent: isRepeatable ? pool : false,
    });
    return new Promise((resolve) => {
      const attempt = new Attempt(outgoing, to, resolve);
      outgoing.on("socket", (socket) => attempt.onConnected(socket, () => this.#sendBody(outgoing, to, attempt)));
      outgoing.on("response", (answer) => {
        attempt.answered();
        sendAnswer(answer, response, request.httpVersionMajor, (error) => {
          const status = answer.statusCode ?? 0;
          resolve(
            error === undefined || error === null || request.destroyed
              ? { kind: "done", status }
              : { kind: "cut", status },
          );
        });
      });
      outgoing.on("upgrade", (answer, socket, head) => {
        attempt.answered();
        if (upgrade === undefined) return void socket.destroy(); // the client asked for no upgrade
        splice(upgrade, { answer, socket, head }, () => resolve({ kind: "done", status: 101 }));
      });
      outgoing.on("error", (error: NodeJS.ErrnoException) => attempt.failed(error, isRepeatable));
      response.once("close", () => {
        if (response.writableFinished || upgrade !== undefined) return;
        outgoing.destroy();
        resolve({ kind: "done", status: 0 });
      });
    });
  }

  #headersFor(to: RelayTarget): string[] {
    const { request, upgrade } = this.#client;
    const lines = passedHeaders(request as IncomingMessage, { host: this.headers["host"] ?? "", ...to.headers });
    if (upgrade !== undefined) lines.push("connection", "Upgrade", "upgrade", this.headers["upgrade"] ?? "");
    else if (this.#hasBody && this.headers["content-length"] === undefined) lines.push("transfer-encoding", "chunked");
    return lines;
  }

  /** Starts only once connected; until then the body can still go to another backend. */
  #sendBody(outgoing: ClientRequest, to: RelayTarget, attempt: Attempt): void {
    const { request } = this.#client;
    if (!this.#hasBody) return void outgoing.end();
    let left = to.bodyBytesMax;
    request.on("data", (chunk: Buffer) => {
      left -= chunk.length;
      if (left < 0) attempt.giveUp("body-too-large");
    });
    request.pipe(outgoing);
  }
}

/** One attempt on a backend, until its response starts: timeouts, and classification of failures. */
class Attempt {
  readonly #outgoing: ClientRequest;
  readonly #to: RelayTarget;
  readonly #resolve: (passed: Passed) => void;
  #timer: NodeJS.Timeout | undefined;
  #isConnected = false;
  #isAnswered = false;

  constructor(outgoing: ClientRequest, to: RelayTarget, resolve: (passed: Passed) => void) {
    this.#outgoing = outgoing;
    this.#to = to;
    this.#resolve = resolve;
    outgoing.on("finish", () => {
      if (!this.#isAnswered) this.#timer = setTimeout(() => this.giveUp("silent"), to.answerTimeoutMs);
    });
  }

  onConnected(socket: Socket, begin: () => void): void {
    const connected = (): void => {
      clearTimeout(this.#timer);
      this.#isConnected = true;
      begin();
    };
    if (!socket.connecting) return connected();
    socket.setNoDelay(true);
    this.#timer = setTimeout(() => {
      this.#resolve({ kind: "unreached", reason: "timed out connecting" });
      this.#outgoing.destroy();
    }, this.#to.connectTimeoutMs);
    socket.once("connect", connected);
  }

  answered(): void {
    clearTimeout(this.#timer);
    this.#isAnswered = true;
  }

  giveUp(reason: "silent" | "body-too-large"): void {
    if (this.#isAnswered) return;
    this.#resolve({ kind: "failed", reason });
    this.#outgoing.destroy();
  }

  failed(error: NodeJS.ErrnoException, isRepeatable: boolean): void {
    clearTimeout(this.#timer);
    if (this.#isAnswered) return; // the pipe to the client reports it
    if (this.#isConnected && !isRepeatable) this.#resolve({ kind: "failed", reason: "disconnected" });
    else this.#resolve({ kind: "unreached", reason: error.code ?? error.message });
  }
}

function sendAnswer(
  answer: IncomingMessage,
  response: ClientSide["response"],
  httpVersionMajor: number,
  done: (error: Error | null | undefined) => void,
): void {
  const headers = passedHeaders(answer);
  const status = answer.statusCode ?? 502;
  if (httpVersionMajor === 1) (response as ServerResponse).writeHead(status, answer.statusMessage, headers);
  else (response as Http2ServerResponse).writeHead(status, byName(headers));
  pipeline(answer, response as ServerResponse, done);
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
