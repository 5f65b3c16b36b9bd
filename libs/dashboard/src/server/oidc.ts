// The server's half of OpenID Connect's authorization code flow with PKCE. The browser keeps the state, the verifier
// and the tokens, so any replica can serve any step. The API server, not the dashboard, verifies the ID token.
import { createNodeHttpClient } from "@keelson/adapters/http";
import type { JsonObject } from "@keelson/api";
import { concatBytes, text, utf8 } from "@keelson/base";
import { textAt } from "@keelson/history";
import { requestTimeoutMs } from "../limits.ts";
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

  async authorizationUrl(state: string, challenge: string): Promise<string> {
    const url = await this.#endpoint("authorization_endpoint");
    const parameters = {
      response_type: "code",
      client_id: this.#options.clientId,
      redirect_uri: this.#redirectUri,
      scope: [...new Set(["openid", ...this.#options.scopes])].join(" "),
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

  async #tokens(grant: Readonly<Record<string, string>>): Promise<Tokens> {
    const { clientId, clientSecret } = this.#options;
    const basic = Buffer.from(`${encodeURIComponent(clientId)}:${encodeURIComponent(clientSecret ?? "")}`).toString(
      "base64",
    );
    const answer = await this.#request(await this.#endpoint("token_endpoint"), {
      headers: {
        "content-type": "application/x-www-form-urlencoded",
        ...(clientSecret !== undefined && { authorization: `Basic ${basic}` }),
      },
      body: utf8(new URLSearchParams({ ...grant, client_id: clientId }).toString()),
    });
    const token = textAt(answer, "id_token");
    if (token === "") throw new Error("the identity provider sent no ID token");
    return { token, refreshToken: textAt(answer, "refresh_token") || undefined };
  }

  async #endpoint(name: string): Promise<URL> {
    const { issuer } = this.#options;
    const document = await this.#request(new URL(`${issuer.replace(/\/$/, "")}/.well-known/openid-configuration`));
    const url = URL.parse(textAt(document, name));
    if (textAt(document, "issuer") !== issuer) throw new Error(`the identity provider's issuer is not ${issuer}`);
    if (url?.protocol !== "https:") throw new Error(`the identity provider's ${name} is not an https URL`);
    return url;
  }

  async #request(
    url: URL,
    post?: { readonly headers: Record<string, string>; readonly body: Uint8Array },
  ): Promise<JsonObject> {
    const origin = createNodeHttpClient().origin(url.origin, { ca: this.#options.ca });
    try {
      const target = url.pathname + url.search;
      const response = await origin.request({
        method: post ? "POST" : "GET",
        target,
        timeoutMs: requestTimeoutMs,
        ...post,
      });
      const body = text(concatBytes(await Array.fromAsync(response.body)));
      const answer = body.trimStart().startsWith("{") ? (JSON.parse(body) as JsonObject) : {};
      if (response.status === 200) return answer;
      const problem = textAt(answer, "error_description") || textAt(answer, "error") || `status ${response.status}`;
      throw new Error(`the identity provider answered: ${problem}`);
    } finally {
      origin.close();
    }
  }
}
