// Calls admission webhooks over HTTPS and reuses connections. Each webhook has its own timeout and its own limit on
// pending calls, so that a hanging or misbehaving webhook does not affect the others.
import { AppError, decodeBase64, messageOf, text, utf8 } from "@keelson/base";
import { parseJson, stringAt, type WebhookClientConfig } from "@keelson/api";
import type { Clock, HttpClient } from "@keelson/ports";
import { webhookOriginsMax, webhookResponseBytesMax, webhookWaitsMax } from "../limits.ts";
import { OriginPool } from "./origin-pool.ts";
import { PendingLimiter } from "./pending-limiter.ts";
import { readResponseBody } from "./response-body.ts";
import type { WebhookResolver } from "./webhook-resolver.ts";

export type WebhookCall = {
  /** Calls with the same id share one limit on pending calls. */
  readonly id: string;
  readonly clientConfig: WebhookClientConfig;
  readonly timeoutMs: number;
  readonly question: object;
};

export type WebhookResponse =
  | { readonly ok: true; readonly body: string }
  | { readonly ok: false; readonly problem: string };

export class WebhookCaller {
  readonly #http: HttpClient;
  readonly #clock: Clock;
  readonly #resolver: WebhookResolver;
  readonly #origins = new OriginPool(webhookOriginsMax);
  readonly #pending = new PendingLimiter(webhookWaitsMax);

  constructor(http: HttpClient, clock: Clock, resolver: WebhookResolver) {
    this.#http = http;
    this.#clock = clock;
    this.#resolver = resolver;
  }

  /** Returns the body of a 200 response, or an error worded like client-go's. */
  async call(call: WebhookCall): Promise<WebhookResponse> {
    const leave = this.#pending.enter(call.id);
    if (leave === undefined)
      return { ok: false, problem: `${webhookWaitsMax} requests are already waiting for this webhook` };
    try {
      return await this.#post(call);
    } finally {
      leave();
    }
  }

  async #post({ clientConfig, timeoutMs, question }: WebhookCall): Promise<WebhookResponse> {
    const endpoint = await this.#resolver.find(clientConfig);
    const seconds = `timeout=${Math.ceil(timeoutMs / 1000)}s`;
    const shown = `${endpoint.url}${endpoint.url.includes("?") ? "&" : "?"}${seconds}`;
    const failed = (why: string): WebhookResponse => ({ ok: false, problem: `Post ${JSON.stringify(shown)}: ${why}` });
    if (!endpoint.ok) return failed(endpoint.problem);
    const caPem = caOf(clientConfig.caBundle);
    if (caPem === undefined) return failed("unable to load root certificates: unable to parse bytes as PEM block");
    const isService = clientConfig.service !== undefined;
    const pooled = this.#originOf(endpoint.connectTo, caPem, isService);
    if (pooled === undefined) return failed("invalid character in host name");
    const started = this.#clock.monoMs();
    try {
      const response = await pooled.origin.request({
        method: "POST",
        target: `${endpoint.target}${endpoint.target.includes("?") ? "&" : "?"}${seconds}`,
        headers: {
          "content-type": "application/json",
          accept: "application/json, */*",
          ...(isService && { host: endpoint.host }),
        },
        body: utf8(JSON.stringify(question)),
        // A review is sent again after a conflict too, so a webhook has to expect it twice.
        isIdempotent: true,
        timeoutMs,
      });
      const leftMs = timeoutMs - (this.#clock.monoMs() - started);
      const body = await readResponseBody(response, this.#clock, { bytesMax: webhookResponseBytesMax, leftMs });
      if (body === "late") return failed("context deadline exceeded");
      if (body === "too long") return failed("the response is too large");
      return response.status === 200
        ? { ok: true, body: text(body) }
        : { ok: false, problem: errorTextOf(response.status, text(body)) };
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      return failed(error.code === "net.timeout" ? "context deadline exceeded" : messageOf(error));
    } finally {
      pooled.leave();
    }
  }

  /** Undefined for an invalid URL. A Service is inside the cluster, so it is never called through the proxy of the environment. */
  #originOf(url: string, ca: string, isService: boolean): ReturnType<OriginPool["take"]> | undefined {
    const options = {
      proxy: isService ? undefined : "environment",
      network: isService ? "cluster" : "controlplane",
      isThirdParty: true,
    } as const;
    try {
      return this.#origins.take(`${url} ${isService} ${ca}`, () =>
        this.#http.origin(url, ca === "" ? {} : { ca }, options),
      );
    } catch (error) {
      if (error instanceof TypeError) return undefined;
      throw error;
    }
  }
}

/** Returns PEM. Empty means the system's root CAs, and undefined means that the bundle is invalid. */
export function caOf(caBundle: string | undefined): string | undefined {
  if (caBundle === undefined || caBundle === "") return "";
  const decoded = decodeBase64(caBundle);
  const pem = decoded.ok ? text(decoded.bytes) : "";
  return pem.includes("-----BEGIN CERTIFICATE-----") ? pem : undefined;
}

/** client-go's error text for an unsuccessful response. If the body is a Status, its message is used. */
function errorTextOf(status: number, body: string): string {
  const parsed = parseJson(body);
  const said = parsed.ok ? stringAt(parsed.value as Record<string, unknown> | undefined, "message") : "";
  if (said !== "") return said;
  switch (status) {
    case 401:
      return "the server has asked for the client to provide credentials";
    case 404:
      return "the server could not find the requested resource";
    case 503:
      return "the server is currently unable to handle the request";
    default:
      return status >= 500
        ? `an error on the server (${JSON.stringify(body.slice(0, 256))}) has prevented the request from succeeding`
        : `the server rejected our request for an unknown reason (status ${status})`;
  }
}
