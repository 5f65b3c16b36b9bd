// The server's half of OpenID Connect's authorization code flow with PKCE. The browser keeps the state, the verifier
// and the tokens, so any replica can serve any step. The API server, not the dashboard, verifies the ID token.
import { createNodeHttpClient } from "@keelson/adapters/http";
import { type JsonObject, listAt, textAt } from "@keelson/api";
import { AppError, concatBytes, text, utf8 } from "@keelson/base";
import { providerResponseBytesMax, requestTimeoutMs } from "../limits.ts";
import type { Tokens } from "../protocol.ts";

export type OidcOptions = {
  readonly issuer: string;
  readonly clientId: string;
  /** Undefined for a public client. */
  readonly clientSecret: string | undefined;
  readonly scopes: readonly string[];
  readonly ca: string | undefined;
};

export class OidcClient {
  readonly #options: OidcOptions;
  readonly #redirectUri: string;

  constructor(options: OidcOptions, redirectUri: string) {
    this.#options = options;
    this.#redirectUri = redirectUri;
  }

  /** Consent is asked only where it is needed, because other providers then want an administrator's each time. */
  async authorizationUrl(state: string, challenge: string, { asksConsent = false } = {}): Promise<string> {
    const provider = await this.#discover();
    const url = endpointOf(provider, "authorization_endpoint");
    const parameters = {
      response_type: "code",
      client_id: this.#options.clientId,
      redirect_uri: this.#redirectUri,
      ...scopeParameters(provider, this.#options.scopes),
      ...(asksConsent && { prompt: "consent" }),
      state,
      code_challenge: challenge,
      code_challenge_method: "S256",
    };
    for (const [name, value] of Object.entries(parameters)) url.searchParams.set(name, value);
    return url.href;
  }

  redeem(code: string, verifier: string): Promise<Tokens> {
    return this.#tokens({
      grant_type: "authorization_code",
      code,
      code_verifier: verifier,
      redirect_uri: this.#redirectUri,
    });
  }

  async refresh(refreshToken: string): Promise<Tokens> {
    const tokens = await this.#tokens({ grant_type: "refresh_token", refresh_token: refreshToken });
    return { token: tokens.token, refreshToken: tokens.refreshToken ?? refreshToken };
  }

  /** A provider may hold each client to one of the methods that it lists, so a rejected client tries the next. */
  async #tokens(grant: Readonly<Record<string, string>>): Promise<Tokens> {
    const provider = await this.#discover();
    let answer: Answer | undefined;
    for (const { headers, fields } of clientCredentials(provider, this.#options)) {
      answer = await this.#request(endpointOf(provider, "token_endpoint"), {
        headers: { ...headers, "content-type": "application/x-www-form-urlencoded" },
        body: utf8(new URLSearchParams({ ...grant, ...fields }).toString()),
      });
      if (answer.status !== 401 && textAt(answer.body, "error") !== "invalid_client") break;
    }
    if (answer === undefined)
      throw new Error("the identity provider accepts neither client_secret_basic nor client_secret_post");
    const tokens = successOf(answer);
    const token = textAt(tokens, "id_token");
    if (token === "") throw new Error("the identity provider sent no ID token");
    const refreshToken = textAt(tokens, "refresh_token") || undefined;
    const isWanted = this.#options.scopes.includes("offline_access");
    const needsConsent =
      refreshToken === undefined && isWanted && listAt(provider, "scopes_supported").includes("offline_access");
    return { token, refreshToken, ...(needsConsent && { needsConsent }) };
  }

  async #discover(): Promise<JsonObject> {
    const { issuer } = this.#options;
    const url = new URL(`${issuer.replace(/\/$/, "")}/.well-known/openid-configuration`);
    const provider = successOf(await this.#request(url));
    if (textAt(provider, "issuer") !== issuer) throw new Error(`the identity provider's issuer is not ${issuer}`);
    return provider;
  }

  async #request(
    url: URL,
    post?: { readonly headers: Record<string, string>; readonly body: Uint8Array },
  ): Promise<Answer> {
    // A POST holds secrets, so it follows no redirect.
    const options = { proxy: "environment", isThirdParty: post === undefined } as const;
    const origin = createNodeHttpClient().origin(url.origin, { ca: this.#options.ca }, options);
    try {
      const response = await origin.request({
        method: post ? "POST" : "GET",
        target: url.pathname + url.search,
        timeoutMs: requestTimeoutMs,
        ...post,
        headers: { accept: "application/json", ...post?.headers },
      });
      const pieces: Uint8Array[] = [];
      let bytes = 0;
      for await (const piece of response.body) {
        bytes += piece.length;
        if (bytes > providerResponseBytesMax) throw new Error("the identity provider's response is too large");
        pieces.push(piece);
      }
      const body = text(concatBytes(pieces));
      return {
        status: response.status,
        body: body.trimStart().startsWith("{") ? (JSON.parse(body) as JsonObject) : {},
      };
    } finally {
      origin.close();
    }
  }
}

type Answer = { readonly status: number; readonly body: JsonObject };

function successOf({ status, body }: Answer): JsonObject {
  if (status === 200) return body;
  const problem = textAt(body, "error_description") || textAt(body, "error") || `status ${status}`;
  const retryable = status === 429 || status >= 500;
  throw new AppError("api.rejected", `the identity provider answered: ${problem}`, { retryable });
}

function endpointOf(provider: JsonObject, name: string): URL {
  const url = URL.parse(textAt(provider, name));
  if (url?.protocol !== "https:") throw new Error(`the identity provider's ${name} is not an https URL`);
  return url;
}

/** Whether the discovery document's list has the value; a list that is missing has every value. */
function supports(provider: JsonObject, list: string, value: string): boolean {
  const values = listAt(provider, list);
  return values.length === 0 || values.includes(value);
}

/** Google rejects the scope `offline_access`, and issues a refresh token for these parameters instead. */
function scopeParameters(provider: JsonObject, scopes: readonly string[]): Readonly<Record<string, string>> {
  const asked = new Set(["openid", ...scopes]);
  const isDropped = !supports(provider, "scopes_supported", "offline_access") && asked.delete("offline_access");
  return { scope: [...asked].join(" "), ...(isDropped && { access_type: "offline", prompt: "consent" }) };
}

type ClientCredentials = Readonly<Record<"headers" | "fields", Readonly<Record<string, string>>>>;

/** The ways to authenticate the client. Each names it once: Okta rejects a client_id beside the header. */
function clientCredentials(
  provider: JsonObject,
  { clientId, clientSecret }: OidcOptions,
): readonly ClientCredentials[] {
  if (clientSecret === undefined) return [{ headers: {}, fields: { client_id: clientId } }];
  const basic = btoa(`${encodeURIComponent(clientId)}:${encodeURIComponent(clientSecret)}`);
  const methods = {
    client_secret_basic: { headers: { authorization: `Basic ${basic}` }, fields: {} },
    client_secret_post: { headers: {}, fields: { client_id: clientId, client_secret: clientSecret } },
  };
  return Object.entries(methods).flatMap(([name, credentials]) =>
    supports(provider, "token_endpoint_auth_methods_supported", name) ? [credentials] : [],
  );
}
