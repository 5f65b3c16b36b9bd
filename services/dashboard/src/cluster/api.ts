// A client of the API server with one user's credentials, which it reads again when they are rejected.
import { createNodeHttpClient } from "@keelson/adapters/http";
import { createNodeClock, productVersion } from "@keelson/adapters/node";
import type { JsonObject } from "@keelson/api";
import { AppError } from "@keelson/base";
import { ApiTransport, type ClientConfig, hasStatus, lineBatches, type Query, withQuery } from "@keelson/control";
import { HistoryClient } from "@keelson/history/client";
import { RecordingRouter } from "@keelson/history/router";
import type { HttpClient, HttpClientRequest, HttpClientResponse } from "@keelson/ports";
import { WebSocket } from "ws";
import { requestTimeoutMs } from "../limits.ts";

export type Headers = Readonly<Record<string, string>>;

/** True if the same request may succeed later. */
export function isTransient(error: unknown): boolean {
  return error instanceof AppError && error.retryable;
}

/** Resolves with `fallback` if the user may not make the request, or its target does not exist. */
export function orElse<T, Fallback>(request: Promise<T>, fallback: Fallback): Promise<T | Fallback> {
  return request.catch((error: unknown) => (hasStatus(error, 403, 404) ? fallback : Promise.reject(error)));
}

/** Credentials that expire are read again after a rejection, but at most this often. */
const reloadIntervalMs = 3_000;

export class Api extends ApiTransport {
  readonly history: HistoryClient = new HistoryClient(this);
  /** Set if the cluster's history is in a recording. */
  readonly router: RecordingRouter | undefined;
  readonly recording: Api | undefined;
  readonly #load: () => ClientConfig;
  #loadedMs = Date.now();

  constructor(load: () => ClientConfig, http: HttpClient = createNodeHttpClient(), recording?: Api) {
    const headers = { "user-agent": `keelson/${productVersion} (dashboard)` };
    super(load(), { http, clock: createNodeClock(), headers, timeoutMs: requestTimeoutMs });
    this.#load = load;
    this.recording = recording;
    this.router = recording && new RecordingRouter(recording, (request) => this.#send(request));
  }

  override request(request: HttpClientRequest): Promise<HttpClientResponse> {
    return this.router?.request(request) ?? this.#send(request);
  }

  async #send(request: HttpClientRequest): Promise<HttpClientResponse> {
    // A rotated CA or an expired certificate fails the handshake.
    const response = await super.request(request).catch((error: unknown) => {
      this.#reload();
      throw error;
    });
    if (response.status !== 401 || !this.#reload()) return response;
    response.cancel();
    return super.request(request);
  }

  get(path: string, query: Query = {}, headers: Headers = {}): Promise<JsonObject> {
    return this.call("GET", withQuery(path, query), undefined, headers);
  }

  /** The lines of a streamed response, in the batches in which they arrive. It ends when `signal` aborts. */
  async *lines(target: string, signal: AbortSignal, headers: Headers = {}): AsyncGenerator<readonly string[], void> {
    const response = await this.stream(target, headers);
    const cancel = (): void => response.cancel();
    signal.addEventListener("abort", cancel);
    try {
      if (signal.aborted) return;
      for await (const lines of lineBatches(response.body)) if (!signal.aborted) yield lines;
    } finally {
      signal.removeEventListener("abort", cancel);
      cancel();
    }
  }

  webSocket(target: string, protocol: string): WebSocket {
    const { ca, certificate: cert, key, isUnverified, impersonation } = this.config;
    // The library passes lists on to Node.js, although its types do not say so.
    const headers = { ...this.headers, ...impersonation?.repeated } as Headers;
    const options = {
      ca,
      cert,
      key,
      headers,
      rejectUnauthorized: isUnverified !== true,
      handshakeTimeout: requestTimeoutMs,
    };
    return new WebSocket(this.server.replace(/^http/, "ws") + target, protocol, options);
  }

  /** True if the credentials have changed. */
  #reload(): boolean {
    if (Date.now() - this.#loadedMs < reloadIntervalMs) return false;
    this.#loadedMs = Date.now();
    const config = this.#load();
    if (JSON.stringify(config) === JSON.stringify(this.config)) return false;
    this.reconnect(config);
    return true;
  }
}
