// The HTTP/2 connections to backends. Requests share them, so that a gRPC call costs no TCP or TLS handshake.
import { type ClientHttp2Session, connect } from "node:http2";
import type { RelayTarget } from "@keelson/ports";
import { connectionTo } from "./backend-connection.ts";
import {
  connectionMemoryMbMax,
  connectionWindowBytes,
  idleServerConnectionMs,
  requestsPerConnectionMax,
  stallTimeoutMs,
  streamsPerConnectionMax,
} from "./limits.ts";

export class Http2Pool {
  readonly #byUrl = new Map<string, Set<PooledConnection>>();

  /** Reserves a stream, which the caller must `release`. Resolves with the error if the backend cannot be reached. */
  async reserve(to: RelayTarget): Promise<PooledConnection | Error> {
    const url = `${to.protocol === "grpcs" ? "https" : "http"}://${to.address}`;
    const shared = this.#byUrl
      .get(url)
      ?.values()
      .find(({ hasRoom }) => hasRoom);
    if (shared !== undefined) {
      const position = shared.reserve();
      const failure = await shared.ready;
      // The server's limit is known only now. A stream above it would wait for the others, which may never end.
      if (failure !== undefined || position <= shared.streamsMax) return failure ?? shared;
      shared.release();
    }
    const own = this.#connect(url, to);
    own.reserve();
    return (await own.ready) ?? own;
  }

  destroy(): void {
    for (const connections of this.#byUrl.values()) for (const { session } of connections) session.destroy();
  }

  #connect(url: string, to: RelayTarget): PooledConnection {
    const connection = new PooledConnection(url, to);
    const connections = this.#byUrl.get(url) ?? new Set();
    this.#byUrl.set(url, connections.add(connection));
    connection.session.once("close", () => {
      connections.delete(connection);
      if (connections.size === 0) this.#byUrl.delete(url);
    });
    return connection;
  }
}

export class PooledConnection {
  readonly session: ClientHttp2Session;
  /** Resolves once the server has sent its settings, or with the error that came first. */
  readonly ready: Promise<Error | undefined>;
  streamsMax = streamsPerConnectionMax;
  /** After a GOAWAY, the server has not processed the streams above this one. */
  lastStreamId = Infinity;
  #streams = 0;
  #requests = 0;
  #isRetired = false;
  #idleTimer: NodeJS.Timeout | undefined;

  constructor(url: string, to: RelayTarget) {
    const options = { ...connectionTo(to), settings: { enablePush: false }, maxSessionMemory: connectionMemoryMbMax };
    const session = connect(url, options);
    const { promise, resolve } = Promise.withResolvers<Error | undefined>();
    this.session = session;
    this.ready = promise;
    const timeOut = (): void => {
      resolve(new Error("timed out connecting"));
      session.destroy();
    };
    let timer = setTimeout(timeOut, to.connectTimeoutMs);
    session.once("connect", () => {
      clearTimeout(timer);
      if (session.destroyed) return;
      // The kernel of a busy server accepts long before its process answers.
      timer = setTimeout(timeOut, stallTimeoutMs);
      session.setLocalWindowSize(connectionWindowBytes);
    });
    session.on("remoteSettings", ({ maxConcurrentStreams = Infinity }) => {
      clearTimeout(timer);
      this.streamsMax = Math.min(maxConcurrentStreams, streamsPerConnectionMax);
      resolve(undefined);
    });
    session.on("goaway", (_code, lastStreamId) => (this.lastStreamId = lastStreamId));
    session.on("error", resolve);
    session.once("close", () => {
      clearTimeout(timer);
      clearTimeout(this.#idleTimer);
      resolve(new Error("the backend closed the connection"));
    });
  }

  get isOpen(): boolean {
    return !this.session.closed && !this.session.destroyed;
  }

  get hasRoom(): boolean {
    return this.isOpen && !this.#isRetired && this.#streams < this.streamsMax;
  }

  /** Returns the number of reserved streams. */
  reserve(): number {
    clearTimeout(this.#idleTimer);
    if (++this.#requests >= requestsPerConnectionMax) this.retire();
    return ++this.#streams;
  }

  /** The connection gets no more requests, and ends with its last. */
  retire(): void {
    this.#isRetired = true;
  }

  release(): void {
    if (--this.#streams > 0) return;
    if (!this.hasRoom) this.session.destroy();
    else this.#idleTimer = setTimeout(() => this.session.destroy(), idleServerConnectionMs).unref();
  }
}
