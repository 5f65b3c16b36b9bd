// Kept-alive HTTP/1.1 connections to one server, direct or through a proxy. The HttpClient port is built on it; callers
// that need Node's own request and response objects use it directly.
import type { Agent, ClientRequest, ClientRequestArgs } from "node:http";
import { Agent as HttpsAgent, request as httpsRequest } from "node:https";
import type { Duplex } from "node:stream";
import { callbackify } from "node:util";
import type { ClientTls, ProxyChoice } from "@keelson/ports";
import { hostOf, portOf, tcpOptions, tlsOptionsFor } from "../dial/client-options.ts";
import { proxyFor } from "../dial/proxy-choice.ts";
import { isSocks, openTunnel, proxyAuthorization, type ProxyRoute } from "../dial/tunnel.ts";
import { clientIdleMs, clientSocketsMax, responseHeaderBytesMax } from "./limits.ts";
import { Agent as HttpAgent, request as httpRequest } from "./node-http.ts";

export type PoolRequest = Pick<ClientRequestArgs, "method" | "signal" | "timeout"> & {
  /** With the query. */
  readonly path: string;
  readonly headers: Readonly<Record<string, string | string[]>>;
};

export class Http1Pool {
  readonly #server: URL;
  readonly #tls: ClientTls;
  readonly #proxyChoice: ProxyChoice | undefined;
  readonly #tunnel: ProxyRoute["tunnel"];
  readonly #socketsMax: number;
  #closing: AbortController | undefined;
  #route: { readonly agent: Agent; readonly proxy: URL | undefined } | undefined;

  constructor(server: URL, tls: ClientTls | undefined, proxy?: ProxyChoice, socketsMax = clientSocketsMax) {
    this.#socketsMax = socketsMax;
    this.#server = server;
    this.#tls = tls ?? {};
    this.#proxyChoice = proxy;
    this.#tunnel = typeof proxy === "object" ? proxy.tunnel : undefined;
  }

  /** Whether it has been used since it was created or closed. */
  get isOpen(): boolean {
    return this.#route !== undefined;
  }

  /** Whether it is open and uses no proxy. */
  get isDirect(): boolean {
    return this.#route !== undefined && this.#route.proxy === undefined;
  }

  /** Throws, with nothing sent, for an invalid path, header, proxy, CA bundle or key. */
  request(request: PoolRequest): ClientRequest {
    const server = this.#server;
    const { agent, proxy } = (this.#route ??= this.#chooseRoute());
    const address = { host: hostOf(server), port: portOf(server), ...tcpOptions };
    const options = { ...request, ...address, agent, maxHeaderSize: responseHeaderBytesMax };
    if (server.protocol === "https:") {
      const name = serverNameOf(server, this.#tls, request.headers["host"]);
      const { ca, certificate: cert, key } = this.#tls;
      // The agent keys its connections by `ca`, `cert`, `key` and `servername`, so old ones are not used after a change.
      const secure = { ...options, ca, cert, key, servername: name, handshake: tlsOptionsFor(name, this.#tls) };
      return httpsRequest(secure);
    }
    if (proxy === undefined || isSocks(proxy) || this.#tunnel !== undefined) return httpRequest(options);
    const headers = { ...request.headers, ...proxyAuthorization(proxy) };
    return httpRequest({ ...options, path: `${server.origin}${request.path}`, headers });
  }

  close(): void {
    this.#closing?.abort();
    this.#route?.agent.destroy();
    this.#route = undefined;
  }

  #chooseRoute(): { readonly agent: Agent; readonly proxy: URL | undefined } {
    const proxy = proxyFor(this.#server, this.#proxyChoice, process.env);
    const isSecure = this.#server.protocol === "https:";
    const pool = { keepAlive: true, maxSockets: this.#socketsMax, maxFreeSockets: 16, timeout: clientIdleMs };
    const agent = isSecure ? new HttpsAgent(pool) : new HttpAgent(pool);
    const connectAgent = agent.createConnection.bind(agent);
    // These options are added only here: Node reuses no connection of a request that has its own `checkServerIdentity`.
    const connect = (options: ClientRequestArgs & { handshake?: object }, tunnel?: { socket: Duplex }) => {
      const secure = { ...options, ...options.handshake, ...tunnel, ALPNProtocols: ["http/1.1"] };
      return isSecure ? connectAgent(secure) : (tunnel?.socket ?? connectAgent(options));
    };
    if (proxy === undefined) {
      agent.createConnection = (options) => connect(options);
      return { agent, proxy };
    }
    const { signal } = (this.#closing = new AbortController());
    const connectThroughProxy = callbackify(async (options: ClientRequestArgs) => {
      const socket = await openTunnel(this.#server, { proxy, tls: this.#tls, tunnel: this.#tunnel, signal });
      return connect(options, { socket }) as Duplex;
    });
    agent.createConnection = (options, done) => {
      connectThroughProxy(options, (error, socket) => done?.(error, socket));
      return undefined;
    };
    return { agent, proxy };
  }
}

/** The name that the server's certificate must have: the configured one, or else that of the Host header or the URL. */
export function serverNameOf(server: URL, tls: ClientTls | undefined, host: string | string[] | undefined): string {
  const named = typeof host === "string" ? URL.parse(`https://${host}`) : null;
  return tls?.serverName ?? hostOf(named ?? server);
}
