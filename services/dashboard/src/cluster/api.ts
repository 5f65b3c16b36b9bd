// A client of the API server with one user's credentials.
import { TextDecoder } from "node:util";
import { createNodeHttpClient } from "@keelson/adapters/http";
import { productVersion } from "@keelson/adapters/node";
import { isJsonObject, type JsonObject, parseExactJson, textAt } from "@keelson/api";
import { AppError, concatBytes, text, utf8 } from "@keelson/base";
import type { ClientConfig } from "@keelson/control";
import type { ApiResponse } from "@keelson/history";
import type { HttpClient, HttpClientResponse, HttpOrigin } from "@keelson/ports";
import { WebSocket } from "ws";
import { messageBytesMax, requestTimeoutMs } from "../limits.ts";

export type Query = Readonly<Record<string, string | number | boolean | undefined>>;
export type Headers = Readonly<Record<string, string>>;

/** A response other than success. */
export class ApiError extends Error {
  readonly status: number;

  constructor({ code, body }: ApiResponse) {
    super(textAt(body, "message") || `the API server answered with status ${code}`);
    this.status = code;
  }
}

export function hasStatus(error: unknown, ...statuses: readonly number[]): boolean {
  return error instanceof ApiError && statuses.includes(error.status);
}

/** True if the same request may succeed later. */
export function isTransient(error: unknown): boolean {
  if (error instanceof ApiError) return error.status === 429 || error.status >= 500;
  return error instanceof AppError && error.retryable;
}

/** Resolves with `fallback` if the user may not make the request, or its target does not exist. */
export function orElse<T, Fallback>(request: Promise<T>, fallback: Fallback): Promise<T | Fallback> {
  return request.catch((error: unknown) => (hasStatus(error, 403, 404) ? fallback : Promise.reject(error)));
}

/** Leaves out empty and false values. */
export function withQuery(path: string, query: Query): string {
  const given = Object.entries(query).filter(([, value]) => value !== undefined && value !== "" && value !== false);
  return `${path}?${given.map(([name, value]) => `${name}=${encodeURIComponent(String(value))}`).join("&")}`;
}

/** Credentials that expire are read again after a rejection, but at most this often. */
const reloadIntervalMs = 10_000;

export class Api {
  readonly #load: () => ClientConfig;
  readonly #http: HttpClient;
  #config: ClientConfig;
  #origin: HttpOrigin;
  #loadedMs = Date.now();

  constructor(load: () => ClientConfig, http: HttpClient = createNodeHttpClient()) {
    this.#load = load;
    this.#http = http;
    this.#config = load();
    this.#origin = this.#connect();
  }

  get server(): URL {
    return new URL(this.#config.servers[0] ?? "");
  }

  /** That of the kubeconfig's context, if it names one. */
  get namespace(): string | undefined {
    return this.#config.namespace;
  }

  /** PATCH sends a merge patch. */
  async send(method: string, target: string, body?: JsonObject, headers: Headers = {}): Promise<ApiResponse> {
    return readJson(await this.#request(method, target, body, headers));
  }

  /** Like `send`, but throws ApiError unless it succeeds. */
  async call(method: string, target: string, body?: JsonObject, headers: Headers = {}): Promise<JsonObject> {
    const response = await this.send(method, target, body, headers);
    if (response.code >= 300) throw new ApiError(response);
    return response.body;
  }

  get(path: string, query: Query = {}, headers: Headers = {}): Promise<JsonObject> {
    return this.call("GET", withQuery(path, query), undefined, headers);
  }

  async history<Answer>(resource: string, query: Query = {}): Promise<Answer> {
    return (await this.get(`/apis/history.keelson.io/v1/${resource}`, query)) as Answer;
  }

  /** The items of all pages of a history query. `since` and `until` must be revisions. */
  async *historyItems<Item>(resource: string, query: Query): AsyncGenerator<Item, void> {
    let token = "";
    do {
      const page = await this.history<{ items: Item[]; metadata: JsonObject }>(resource, { ...query, continue: token });
      yield* page.items;
      token = textAt(page.metadata, "continue");
    } while (token !== "");
  }

  /** The lines of a streamed response, in the batches in which they arrive. It ends when `signal` aborts. */
  async *lines(target: string, signal: AbortSignal, headers: Headers = {}): AsyncGenerator<readonly string[], void> {
    const response = await this.#request("GET", target, undefined, headers);
    if (response.status !== 200) throw new ApiError(await readJson(response));
    const cancel = (): void => response.cancel();
    signal.addEventListener("abort", cancel);
    try {
      if (signal.aborted) return;
      const decoder = new TextDecoder();
      let rest = "";
      for await (const piece of response.body) {
        const lines = (rest + decoder.decode(piece, { stream: true })).split("\n");
        rest = lines.pop() ?? "";
        if (rest.length > messageBytesMax) throw new Error("the API server sent a line that is too long");
        yield lines;
      }
      if (rest !== "" && !signal.aborted) yield [rest];
    } finally {
      signal.removeEventListener("abort", cancel);
      cancel();
    }
  }

  webSocket(target: string, protocol: string): WebSocket {
    const { ca, certificate: cert, key } = this.#config;
    const url = this.server.origin.replace(/^http/, "ws") + this.#pathOf(target);
    return new WebSocket(url, protocol, {
      ca,
      cert,
      key,
      headers: this.#headers(),
      handshakeTimeout: requestTimeoutMs,
    });
  }

  close(): void {
    this.#origin.close();
  }

  async #request(
    method: string,
    target: string,
    body: JsonObject | undefined,
    more: Headers,
  ): Promise<HttpClientResponse> {
    const type = method === "PATCH" ? "application/merge-patch+json" : "application/json";
    const attempt = (): Promise<HttpClientResponse> =>
      this.#origin.request({
        method,
        target: this.#pathOf(target),
        timeoutMs: requestTimeoutMs,
        headers: { accept: "application/json", ...(body && { "content-type": type }), ...this.#headers(), ...more },
        ...(body && { body: utf8(JSON.stringify(body)) }),
      });
    // A rotated CA or an expired certificate fails the handshake.
    const response = await attempt().catch((error: unknown) => {
      this.#reload();
      throw error;
    });
    if (response.status !== 401 || !this.#reload()) return response;
    response.cancel();
    return attempt();
  }

  /** True if the credentials have changed. */
  #reload(): boolean {
    if (Date.now() - this.#loadedMs < reloadIntervalMs) return false;
    this.#loadedMs = Date.now();
    const config = this.#load();
    if (JSON.stringify(config) === JSON.stringify(this.#config)) return false;
    this.#origin.close();
    this.#config = config;
    this.#origin = this.#connect();
    return true;
  }

  #connect(): HttpOrigin {
    const { origin, protocol } = this.server;
    return this.#http.origin(origin, protocol === "https:" ? this.#config : undefined, { proxy: this.#config.proxy });
  }

  /** The server's URL has a path if it is behind a proxy. */
  #pathOf(target: string): string {
    return this.server.pathname.replace(/\/$/, "") + target;
  }

  #headers(): Headers {
    const { token } = this.#config;
    return {
      "user-agent": `keelson/${productVersion} (dashboard)`,
      ...(token !== undefined && { authorization: `Bearer ${token}` }),
    };
  }
}

async function readJson(response: HttpClientResponse): Promise<ApiResponse> {
  const answer = text(concatBytes(await Array.fromAsync(response.body)));
  const isJson = response.headers["content-type"]?.startsWith("application/json") === true;
  const parsed = isJson ? parseExactJson(answer) : undefined;
  return { code: response.status, body: isJsonObject(parsed) ? parsed : { message: answer.slice(0, 200).trim() } };
}
