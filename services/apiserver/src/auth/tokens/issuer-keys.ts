// An issuer's JWKS. It is fetched for the first token, and again when no key verifies a token. Refetching is
// rate-limited, because anyone can send tokens.
import { AppError, text } from "@keelson/base";
import { isJsonObject, objectsAt, parseJson, stringAt } from "@keelson/api";
import type { Clock, HttpClient } from "@keelson/ports";
import { readResponseBody } from "../../egress/response-body.ts";
import { hookResponseBytesMax, issuerKeysEveryMs, issuerTimeoutMs } from "../../limits.ts";
import type { Issuer } from "./config.ts";
import type { RecordFetch } from "./issuer-metrics.ts";

type Key = Readonly<Record<string, unknown>>;

export class IssuerKeys {
  readonly #issuer: Issuer;
  readonly #http: HttpClient;
  readonly #clock: Clock;
  readonly #record: RecordFetch;
  #keys: readonly Key[] = [];
  #fetchedMs = Number.NEGATIVE_INFINITY;
  #fetching: Promise<void> | undefined;

  constructor(issuer: Issuer, http: HttpClient, clock: Clock, record: RecordFetch) {
    this.#record = record;
    this.#issuer = issuer;
    this.#http = http;
    this.#clock = clock;
  }

  get current(): readonly Key[] {
    return this.#keys;
  }

  /** True if the keys may have changed. Throws an AppError on network failure. */
  async refresh(): Promise<boolean> {
    if (this.#fetching === undefined && this.#clock.monoMs() - this.#fetchedMs < issuerKeysEveryMs) return false;
    this.#fetching ??= this.#fetchAndRecord().finally(() => (this.#fetching = undefined));
    await this.#fetching;
    return true;
  }

  async #fetchAndRecord(): Promise<void> {
    try {
      await this.#fetch();
      this.#record(this.#issuer.url, this.#keys);
    } catch (error) {
      this.#record(this.#issuer.url, undefined);
      throw error;
    }
  }

  async #fetch(): Promise<void> {
    this.#fetchedMs = this.#clock.monoMs();
    const { url, discoveryUrl } = this.#issuer;
    const place = discoveryUrl ?? `${url.replace(/\/$/, "")}/.well-known/openid-configuration`;
    const document = await this.#get(place);
    if (stringAt(document, "issuer") !== url)
      throw new AppError("hook.refused", `oidc: issuer did not match the issuer returned by provider, expected ${url}`);
    this.#keys = objectsAt(await this.#get(stringAt(document, "jwks_uri")), "keys");
  }

  async #get(url: string): Promise<Key> {
    const [, origin = "", target = ""] = /^(https:\/\/[^/?#]+)([^#]*)$/.exec(url) ?? [];
    if (origin === "") throw new AppError("hook.refused", `oidc: ${JSON.stringify(url)} is not an https URL`);
    const client = this.#http.origin(
      origin,
      { ca: this.#issuer.ca },
      { proxy: "environment", network: this.#issuer.network, isThirdParty: true },
    );
    try {
      const response = await client.request({
        method: "GET",
        target: target === "" ? "/" : target,
        headers: { accept: "application/json" },
        timeoutMs: issuerTimeoutMs,
      });
      // A response that never ends would block all later refreshes.
      const limits = { bytesMax: hookResponseBytesMax, leftMs: issuerTimeoutMs };
      const body = await readResponseBody(response, this.#clock, limits);
      if (body === "late")
        throw new AppError("net.timeout", `timed out reading the response from ${url}`, { retryable: true });
      if (body === "too long") throw new AppError("hook.too-long", `the response from ${url} is too large`);
      const parsed = parseJson(text(body));
      if (response.status !== 200 || !parsed.ok || !isJsonObject(parsed.value))
        throw new AppError("hook.refused", `oidc: ${url} returned status ${response.status} and no valid document`);
      return parsed.value;
    } finally {
      client.close();
    }
  }
}
