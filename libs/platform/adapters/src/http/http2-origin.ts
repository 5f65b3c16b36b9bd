// Requests to one server over @keelson/http2. They are multiplexed on a connection, where HTTP/1.1 needs one connection
// each and several times the CPU on both ends. Falls back to HTTP/1.1 if the server needs it. Nothing is retried here.
import { AppError } from "@keelson/base";
import type { ClientTls, HttpClientRequest, HttpClientResponse, HttpOrigin } from "@keelson/ports";
import { ClientLink } from "../grpc/client-link.ts";
import { Http2Request, type RequestOwner } from "./http2-request.ts";
import { connectionsPerOriginMax, openingTimeoutMs } from "./limits.ts";

/** The TLS credentials that a connection was opened with; those of the `ClientTls` may change. */
type Identity = Pick<ClientTls, "ca" | "certificate" | "key">;

type Connection = {
  readonly link: ClientLink<Http2Request>;
  readonly identity: Identity;
  readonly sinceMs: number;
};

export class Http2Origin implements HttpOrigin, RequestOwner {
  readonly #authority: string;
  readonly #address: string;
  readonly #tls: ClientTls | undefined;
  readonly #serverName: string | undefined;
  /** For servers without HTTP/2, and for protocol upgrades. */
  readonly #http1: HttpOrigin;
  /** Those that take requests, and at most one that is being opened. */
  readonly #connections: Connection[] = [];
  #opening: Connection | undefined;
  #waiting: Http2Request[] = [];
  #speaksHttp1 = false;

  constructor(url: URL, tls: ClientTls | undefined, http1: HttpOrigin, serverName = tls?.serverName) {
    this.#serverName = serverName;
    this.#authority = url.host;
    this.#address = `${url.hostname}:${url.port === "" ? 443 : url.port}`;
    this.#tls = tls;
    this.#http1 = http1;
  }

  async request(request: HttpClientRequest): Promise<HttpClientResponse> {
    // Streamed bodies, which only proxies need, use HTTP/1.1.
    if (this.#speaksHttp1 || request.pieces !== undefined) return await this.#http1.request(request);
    const answer = await new Promise<HttpClientResponse | "HTTP/1.1">((resolve, reject) => {
      this.#submit(new Http2Request(this, request, { authority: this.#authority, resolve, reject }));
    });
    return answer === "HTTP/1.1" ? await this.#http1.request(request) : answer;
  }

  upgrade(request: HttpClientRequest): ReturnType<HttpOrigin["upgrade"]> {
    return this.#http1.upgrade(request);
  }

  close(): void {
    for (const { link } of this.#connections.splice(0)) link.retire();
    this.#opening?.link.retire();
    this.#http1.close();
  }

  distrust(silent: unknown): void {
    if (silent !== undefined) {
      const connection = this.#connections.find(({ link }) => link === silent);
      if (connection !== undefined) this.#retire(connection);
    } else if (this.#opening !== undefined && performance.now() - this.#opening.sinceMs >= openingTimeoutMs)
      this.#opening.link.retire();
  }

  #submit(request: Http2Request): void {
    this.#dropOldIdentity();
    const free = this.#connections.find(({ link }) => link.usable && link.hasRoom);
    const [first] = this.#connections;
    if (free !== undefined) free.link.open(request);
    else if (first !== undefined && this.#connections.length >= connectionsPerOriginMax) first.link.open(request);
    else {
      this.#waiting.push(request);
      this.#opening ??= this.#connect();
    }
  }

  /** After the credentials change, old connections take no new requests; those in flight continue. */
  #dropOldIdentity(): void {
    const { ca, certificate, key } = this.#tls ?? {};
    const isOld = ({ identity }: Connection): boolean =>
      identity.certificate !== certificate || identity.key !== key || identity.ca !== ca;
    if (this.#connections.some(isOld)) for (const old of this.#connections.filter(isOld)) this.#retire(old);
  }

  /** Lets the connection finish its requests; new ones use other connections. */
  #retire(connection: Connection): void {
    connection.link.retire();
    this.#remove(connection);
  }

  #connect(): Connection {
    const { ca, certificate, key, isUnverified = false } = this.#tls ?? {};
    const identity = { ca, certificate, key };
    const link = new ClientLink<Http2Request>(
      { address: this.#address, tls: { ...identity, isUnverified }, serverName: this.#serverName, offersHttp1: true },
      {
        onReady: () => {
          this.#connections.push(connection);
          this.#opening = undefined;
          for (const request of this.#waiting.splice(0)) if (!request.over) this.#submit(request);
        },
        onGoaway: () => this.#remove(connection),
        onLost: (problem) => {
          if (this.#opening === connection) this.#failedToOpen(link, problem);
          else this.#remove(connection);
        },
      },
    );
    const connection: Connection = { link, identity, sinceMs: performance.now() };
    return connection;
  }

  #failedToOpen(link: ClientLink<Http2Request>, problem: string): void {
    this.#opening = undefined;
    this.#speaksHttp1 = link.speaksHttp1;
    for (const request of this.#waiting.splice(0)) {
      if (link.speaksHttp1) request.passOn();
      else request.fail(new AppError("net.unreachable", problem, { retryable: true }));
    }
  }

  #remove(connection: Connection): void {
    const at = this.#connections.indexOf(connection);
    if (at >= 0) this.#connections.splice(at, 1);
    for (const request of connection.link.takeWaiting()) if (!request.over) this.#submit(request);
  }
}
