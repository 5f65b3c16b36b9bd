// Asks admission webhooks over HTTPS. Connections are kept between calls; each webhook has its own timeout and its own
// number of callers that may wait, so that one that hangs or talks nonsense costs the others nothing.
import { AppError, decodeBase64, messageOf, text, utf8 } from "@keelson/base";
import { parseJson, type WebhookClientConfig } from "@keelson/api";
import type { Clock, HttpClient } from "@keelson/ports";
import { textAt } from "@keelson/rest";
import { readAnswer } from "../hooks/answer-body.ts";
import { OriginPool } from "../hooks/origin-pool.ts";
import { WaitingRooms } from "../hooks/waiting-rooms.ts";
import { webhookAnswerBytesMax, webhookOriginsMax, webhookWaitsMax } from "../limits.ts";
import type { WebhookPlaces } from "./webhook-places.ts";

export type WebhookCall = {
  /** Whose callers are counted together. */
  readonly id: string;
  readonly clientConfig: WebhookClientConfig;
  readonly timeoutMs: number;
  readonly question: object;
};

export type WebhookAnswer =
  | { readonly ok: true; readonly body: string }
  | { readonly ok: false; readonly problem: string };

export class WebhookCaller {
  readonly #http: HttpClient;
  readonly #clock: Clock;
  readonly #places: WebhookPlaces;
  readonly #origins = new OriginPool(webhookOriginsMax);
  readonly #rooms = new WaitingRooms(webhookWaitsMax);

  constructor(http: HttpClient, clock: Clock, places: WebhookPlaces) {
    this.#http = http;
    this.#clock = clock;
    this.#places = places;
  }

  /** The body of an answer with status 200, or why there is none, in the words of Go's client. */
  async call(call: WebhookCall): Promise<WebhookAnswer> {
    const leave = this.#rooms.enter(call.id);
    if (leave === undefined)
      return { ok: false, problem: `${webhookWaitsMax} requests are already waiting for this webhook` };
    try {
      return await this.#post(call);
    } finally {
      leave();
    }
  }

  async #post({ clientConfig, timeoutMs, question }: WebhookCall): Promise<WebhookAnswer> {
    const place = await this.#places.find(clientConfig);
    const seconds = `timeout=${Math.ceil(timeoutMs / 1000)}s`;
    const shown = `${place.url}${place.url.includes("?") ? "&" : "?"}${seconds}`;
    const failed = (why: string): WebhookAnswer => ({ ok: false, problem: `Post ${JSON.stringify(shown)}: ${why}` });
    if (!place.ok) return failed(place.problem);
    const authority = authorityOf(clientConfig.caBundle);
    if (authority === undefined) return failed("unable to load root certificates: unable to parse bytes as PEM block");
    const pooled = this.#originOf(place.connectTo, authority);
    if (pooled === undefined) return failed("invalid character in host name");
    const started = this.#clock.monoMs();
    try {
      const response = await pooled.origin.request({
        method: "POST",
        target: `${place.target}${place.target.includes("?") ? "&" : "?"}${seconds}`,
        headers: { "content-type": "application/json", accept: "application/json, */*", host: place.host },
        body: utf8(JSON.stringify(question)),
        timeoutMs,
      });
      const leftMs = timeoutMs - (this.#clock.monoMs() - started);
      const body = await readAnswer(response, this.#clock, { bytesMax: webhookAnswerBytesMax, leftMs });
      if (body === "late") return failed("context deadline exceeded");
      if (body === "too long") return failed("the response is too large");
      return response.status === 200
        ? { ok: true, body: text(body) }
        : { ok: false, problem: refusalText(response.status, text(body)) };
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      return failed(error.code === "net.timeout" ? "context deadline exceeded" : messageOf(error));
    } finally {
      pooled.leave();
    }
  }

  /** Undefined for a URL that is none. */
  #originOf(url: string, ca: string): ReturnType<OriginPool["take"]> | undefined {
    try {
      return this.#origins.take(`${url} ${ca}`, () => this.#http.origin(url, ca === "" ? {} : { ca }));
    } catch (error) {
      if (error instanceof TypeError) return undefined;
      throw error;
    }
  }
}

/** PEM; empty: the system's authorities; undefined: the text is none. */
export function authorityOf(caBundle: string | undefined): string | undefined {
  if (caBundle === undefined || caBundle === "") return "";
  const decoded = decodeBase64(caBundle);
  const pem = decoded.ok ? text(decoded.bytes) : "";
  return pem.includes("-----BEGIN CERTIFICATE-----") ? pem : undefined;
}

/** What Go's client says about an answer that is no success; a Status in the body speaks for itself. */
function refusalText(status: number, body: string): string {
  const parsed = parseJson(body);
  const said = parsed.ok ? textAt(parsed.value as Record<string, unknown> | undefined, "message") : "";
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
