// A real OpenID provider, the certified `oidc-provider`, with its own pages for signing in. Any password is right.
import { generateKeyPairSync } from "node:crypto";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { createServer } from "node:https";
import { join } from "node:path";
import { createCa, issueCertificate } from "@keelson/pki";
import Provider from "oidc-provider";

export type TestProvider = {
  /** With these, an API server accepts its ID tokens. */
  readonly apiserverFlags: readonly string[];
  /** With these, a shared dashboard signs users in through it. */
  readonly dashboardFlags: readonly string[];
  /** The refresh tokens that it has redeemed. */
  refreshes: number;
  /** It answers this many of the next requests for tokens with 503. */
  failures: number;
};

const issuer = "https://127.0.0.1:9443";
export const sharedUrl = "http://localhost:8001";
const idTokenSeconds = 10;

export async function startProvider(directory: string): Promise<TestProvider> {
  const ca = await createCa("login-ca");
  const serving = await issueCertificate(ca, { commonName: "login", addresses: ["127.0.0.1"], usage: ["server"] });
  const caFile = join(directory, "login-ca.crt");
  const secretFile = join(directory, "client-secret");
  writeFileSync(caFile, ca.certificate);
  writeFileSync(secretFile, "secret\n");
  const provider = new Provider(issuer, {
    clients: [
      {
        client_id: "kubernetes",
        client_secret: "secret",
        redirect_uris: [`${sharedUrl}/callback`],
        grant_types: ["authorization_code", "refresh_token"],
      },
    ],
    jwks: { keys: [generateKeyPairSync("rsa", { modulusLength: 2048 }).privateKey.export({ format: "jwk" })] },
    rotateRefreshToken: true,
    ttl: { IdToken: idTokenSeconds },
  });
  provider.on("grant.success", ({ oidc }) => {
    if (oidc.params?.["grant_type"] === "refresh_token") state.refreshes++;
  });
  const handle = provider.callback();
  const server = createServer({ cert: serving.certificate, key: serving.key }, (request, response) => {
    if (request.url !== "/token" || state.failures === 0) return void handle(request, response);
    state.failures--;
    response.writeHead(503).end("Service Unavailable");
  });
  await once(server.listen(Number(new URL(issuer).port), "127.0.0.1"), "listening");
  const common = [`--oidc-issuer-url=${issuer}`, "--oidc-client-id=kubernetes", `--oidc-ca-file=${caFile}`];
  const state: TestProvider = {
    apiserverFlags: [...common, "--oidc-username-prefix=-"],
    dashboardFlags: [...common, `--oidc-client-secret-file=${secretFile}`, `--public-url=${sharedUrl}`, "--port=8001"],
    refreshes: 0,
    failures: 0,
  };
  return state;
}
