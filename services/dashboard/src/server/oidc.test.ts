// Proves that sign-in works with providers that differ as Okta and Google do, by following their discovery documents.
import { once } from "node:events";
import type { IncomingHttpHeaders } from "node:http";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import { createSelfSigned } from "@keelson/adapters/self-signed";
import { expect, onTestFinished, test } from "vitest";
import { OidcClient } from "./oidc.ts";

const { certificate, key } = createSelfSigned({ organization: "provider", hosts: ["127.0.0.1"], validMs: 3_600_000 });
const [basic, post] = ["client_secret_basic", "client_secret_post"];

/** How a token request authenticates the client; undefined if it does so wrongly or twice, which Okta rejects. */
function methodOf({ authorization }: IncomingHttpHeaders, form: URLSearchParams): string | undefined {
  if (authorization !== undefined)
    return authorization === `Basic ${btoa("web:s%2B3")}` && !form.has("client_id") ? basic : undefined;
  if (form.get("client_id") !== "web") return undefined;
  return form.has("client_secret") ? (form.get("client_secret") === "s+3" ? post : undefined) : "none";
}

/** A client of a provider that has this discovery document, and accepts the client by one method only. */
async function clientOf(document: object, method: string): Promise<OidcClient> {
  const server = createServer({ cert: certificate, key }, (request, response) => {
    void text(request).then((body) => {
      const endpoints = { issuer, authorization_endpoint: `${issuer}/authorize`, token_endpoint: `${issuer}/token` };
      if (request.url !== "/token") return response.end(JSON.stringify({ ...endpoints, ...document }));
      if (methodOf(request.headers, new URLSearchParams(body)) === method) return response.end('{"id_token": "id"}');
      return response.writeHead(400).end('{"error": "invalid_client"}');
    });
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  const issuer = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const [clientSecret, scopes] = [method === "none" ? undefined : "s+3", ["email", "groups", "offline_access"]];
  return new OidcClient({ issuer, clientId: "web", clientSecret, scopes, ca: certificate }, "https://d/callback");
}

test.each([
  ["Okta", [basic, post, "none"], basic],
  ["a public client", [basic, "none"], "none"],
  ["a provider that takes only the form", [post], post],
  ["a client that is registered for the form", [basic, post], post],
  ["a provider that lists no methods", undefined, basic],
])("tokens are issued and refreshed for %s", async (_, listed, method) => {
  const client = await clientOf({ token_endpoint_auth_methods_supported: listed }, method);
  expect(await client.redeem("code", "verifier")).toEqual({ token: "id" });
  expect(await client.refresh("again")).toEqual({ token: "id", refreshToken: "again" });
});

test("a provider that takes no client secret is not sent one", async () => {
  const client = await clientOf({ token_endpoint_auth_methods_supported: ["private_key_jwt"] }, basic);
  await expect(client.redeem("code", "verifier")).rejects.toThrow("accepts neither client_secret_basic nor");
});

test.each([
  ["Google", ["openid", "email", "profile"], "openid email groups", "offline"],
  ["Okta", ["openid", "email", "offline_access"], "openid email groups offline_access", null],
  ["a provider that lists no scopes", undefined, "openid email groups offline_access", null],
])("%s is asked for a refresh token in its own way", async (_, listed, scope, accessType) => {
  const client = await clientOf({ scopes_supported: listed }, basic);
  const { searchParams } = new URL(await client.authorizationUrl("state", "challenge"));
  expect([searchParams.get("scope"), searchParams.get("access_type")]).toEqual([scope, accessType]);
});
