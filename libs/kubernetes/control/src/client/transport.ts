// Untyped requests to the API servers, for programs that a person waits for: the CLI and the dashboard. A request tries
// each server once and then fails, where the typed client would keep trying. A write goes to another server only if it
// was never sent.
import { isJsonObject, type JsonObject, textAt } from "@keelson/api";
import { AppError, concatBytes, text, utf8 } from "@keelson/base";
import type { Clock, HttpClient, HttpClientRequest, HttpClientResponse, HttpHeaders } from "@keelson/ports";
import { parseJson } from "./body.ts";
import { identityHeaders } from "./identity.ts";
import type { ClientConfig } from "./kubeconfig.ts";
import { attemptTimeoutMs, plainMessageLengthMax } from "./limits.ts";
import { createServers, type Server, type Servers } from "./servers.ts";

/** A body that is not JSON, such as a proxy's error page, becomes the `message`. */
export type ApiResponse = { readonly code: number; readonly body: JsonObject };

/** A response other than success. */
export class ApiError extends AppError {
  readonly status: number;

  constructor({ code, body }: ApiResponse) {
    const message = textAt(body, "message") || `the API server answered with status ${code}`;
    super("api.rejected", message, { retryable: code === 429 || code >= 500 });
    this.status = code;
  }
}

export function hasStatus(error: unknown, ...statuses: readonly number[]): boolean {
  return error instanceof ApiError && statuses.includes(error.status);
}

export type TransportOptions = {
  readonly http: HttpClient;
  readonly clock: Clock;
  /** Sent with every request. */
  readonly headers: HttpHeaders;
  /** How long one server may take to begin its response. */
  readonly timeoutMs: number;
};

export class ApiTransport {
  readonly #options: TransportOptions;
  #config: ClientConfig;
  #servers: Servers;
  /** Settles when a server that responds has been moved to the front. Unset again after a failure. */
  #chosen: Promise<void> | undefined;

  constructor(config: ClientConfig, options: TransportOptions) {
    this.#options = options;
    this.#config = config;
    this.#servers = this.#connect();
  }

  get config(): ClientConfig {
    return this.#config;
  }

  /** The URL of the server that gets the next request. */
  get server(): string {
    const [first] = this.#servers.order();
    return `${first?.url}${first?.path}`;
  }

  /** Those of every request, with the credentials. */
  get headers(): HttpHeaders {
    return { ...identityHeaders(this.#config), ...this.#options.headers };
  }

  /** Resolves with any response. Rejects with the AppError `net.*` of the last server that was tried. */
  async request(request: HttpClientRequest): Promise<HttpClientResponse> {
    const servers = this.#servers;
    await (this.#chosen ??= this.#choose(servers));
    let failure: unknown;
    for (const server of servers.order()) {
      try {
        const response = await this.#attemptWithRenewal(server, request);
        servers.answered(server);
        return response;
      } catch (error) {
        if (!(error instanceof AppError)) throw error;
        servers.failed(server, false);
        this.#chosen = undefined;
        const isRepeatable = request.method === "GET" || error.code === "net.unreachable";
        if (!isRepeatable || request.pieces !== undefined) throw error;
        failure = error;
      }
    }
    throw failure;
  }

  /** A request with a JSON body and response. PATCH sends a merge patch. */
  async send(method: string, target: string, body?: JsonObject, headers: HttpHeaders = {}): Promise<ApiResponse> {
    if (body === undefined) return readResponse(await this.request({ method, target, headers }));
    const type = method === "PATCH" ? "application/merge-patch+json" : "application/json";
    const sent = { headers: { "content-type": type, ...headers }, body: utf8(JSON.stringify(body)) };
    return readResponse(await this.request({ method, target, ...sent }));
  }

  /** Like `send`, but throws ApiError unless it succeeds. */
  async call(method: string, target: string, body?: JsonObject, headers?: HttpHeaders): Promise<JsonObject> {
    const response = await this.send(method, target, body, headers);
    if (response.code >= 300) throw new ApiError(response);
    return response.body;
  }

  /** Opens a watch or a log. Throws ApiError unless it succeeds. */
  async stream(target: string, headers: HttpHeaders = {}): Promise<HttpClientResponse> {
    const response = await this.request({ method: "GET", target, headers });
    if (response.status !== 200) throw new ApiError(await readResponse(response));
    return response;
  }

  close(): void {
    this.#servers.close();
  }

  /** Closes the connections, and makes new ones with `config`. */
  protected reconnect(config: ClientConfig): void {
    this.close();
    this.#config = config;
    this.#servers = this.#connect();
    this.#chosen = undefined;
  }

  #connect(): Servers {
    const config = this.#config;
    return createServers({
      ...this.#options,
      urls: config.servers,
      tls: config,
      proxy: config.proxy,
      person: config.person,
      preferred: 0,
    });
  }

  /** A query may be slow, so its timeout is long. A cheap request finds out sooner that a server hangs. */
  async #choose(servers: Servers): Promise<void> {
    const candidates = servers.order();
    if (candidates.length === 1) return;
    for (const server of candidates) {
      try {
        (await this.#attempt(server, { method: "GET", target: "/version", timeoutMs: attemptTimeoutMs })).cancel();
        return servers.answered(server);
      } catch (error) {
        if (!(error instanceof AppError)) throw error;
      }
    }
  }

  /** A request that was answered with 401 has had no effect, so a write can be sent again too. */
  async #attemptWithRenewal(server: Server, request: HttpClientRequest): Promise<HttpClientResponse> {
    const response = await this.#attempt(server, request);
    if (response.status !== 401 || request.pieces !== undefined || (await this.#config.renew?.()) !== true)
      return response;
    response.cancel();
    return this.#attempt(server, request);
  }

  #attempt({ origin, path }: Server, request: HttpClientRequest): Promise<HttpClientResponse> {
    const headers = { accept: "application/json", ...this.headers, ...request.headers };
    const { repeated } = this.#config.impersonation ?? {};
    const defaults = { timeoutMs: this.#options.timeoutMs, ...(repeated !== undefined && { repeated }) };
    return origin.request({ ...defaults, ...request, target: path + request.target, headers });
  }
}

export async function readResponse({ status, headers, body }: HttpClientResponse): Promise<ApiResponse> {
  const answer = text(concatBytes(await Array.fromAsync(body)));
  const parsed = headers["content-type"]?.includes("json") === true && answer !== "" ? parseJson(answer) : undefined;
  const message = answer.slice(0, plainMessageLengthMax).trim();
  return { code: status, body: isJsonObject(parsed) ? parsed : { message } };
}
