// Verifies a mounted account token as a stranger would: by the issuer's published configuration and keys (OpenID
// Connect Discovery 1.0).
import { createPublicKey, verify, type JsonWebKey } from "node:crypto";
import { readFileSync } from "node:fs";
import { parseFlags } from "./flags.ts";
import { errorText, fatal, log } from "./go-text.ts";
import { accountToken, getWithToken } from "./in-cluster.ts";

type Claims = { readonly iss: string; readonly aud: string | readonly string[]; readonly exp: number };
type Header = { readonly alg: string; readonly kid?: string };

export async function run(args: readonly string[]): Promise<void> {
  const { flags } = parseFlags(args, { "token-path": "", audience: "" });
  try {
    const token = readFileSync(flags["token-path"], "utf8").trim();
    log("OK: Got token");
    await validate(token, flags.audience);
  } catch (error) {
    fatal(errorText(error));
  }
}

async function validate(token: string, audience: string): Promise<void> {
  const [header = "", payload = "", signature = ""] = token.split(".");
  const { alg, kid } = decode<Header>(header);
  const claims = decode<Claims>(payload);
  log(`OK: got issuer ${claims.iss}`);

  const bearer = accountToken();
  const configuration = JSON.parse(await getWithToken(`${claims.iss}/.well-known/openid-configuration`, bearer));
  if (configuration.issuer !== claims.iss)
    throw new Error(`oidc: issuer did not match, expected ${claims.iss} got ${configuration.issuer}`);
  log(`OK: Constructed OIDC provider for issuer ${claims.iss}`);

  const { keys } = JSON.parse(await getWithToken(configuration.jwks_uri, bearer)) as {
    keys: (JsonWebKey & { kid?: string })[];
  };
  const signed = keys.some((key) => (kid === undefined || key.kid === kid) && isSignedBy(key));
  if (!signed) throw new Error("failed to verify signature: no published key made it");
  log("OK: Validated signature on JWT");

  if (![claims.aud].flat().includes(audience))
    throw new Error(`oidc: expected audience ${JSON.stringify(audience)} got ${JSON.stringify(claims.aud)}`);
  if (claims.exp * 1000 < Date.now()) throw new Error("oidc: token is expired");
  log("OK: Got valid claims from token!");

  function isSignedBy(jwk: JsonWebKey): boolean {
    if (alg !== "RS256" && alg !== "ES256") throw new Error(`oidc: unsupported algorithm ${alg}`);
    const key = createPublicKey({ key: jwk, format: "jwk" });
    const signedText = Buffer.from(`${header}.${payload}`);
    return verify("sha256", signedText, { key, dsaEncoding: "ieee-p1363" }, Buffer.from(signature, "base64url"));
  }
}

function decode<T>(part: string): T {
  return JSON.parse(Buffer.from(part, "base64url").toString()) as T;
}
