// Authenticates JWTs of external issuers. The token's `iss` claim selects the keys that verify it.
import { AppError, decodeBase64Loose, messageOf, text } from "@keelson/base";
import { parseJson, stringAt } from "@keelson/api";
import type { Clock, HttpClient } from "@keelson/ports";
import type { VerifyJwt } from "../../world.ts";
import type { Authentication } from "../authentication.ts";
import { userOfClaims } from "./claims.ts";
import type { Issuer } from "./config.ts";
import { IssuerKeys } from "./issuer-keys.ts";
import type { RecordFetch } from "./issuer-metrics.ts";

export type IssuersWorld = {
  readonly clock: Clock;
  readonly httpClient: HttpClient;
  readonly verifyJwt: VerifyJwt;
  readonly recordFetch: RecordFetch;
};

/** Undefined for a token from an unknown issuer. */
export type TokenReader = (token: string) => Promise<Authentication | undefined>;

export function createIssuers(
  issuers: readonly Issuer[],
  { clock, httpClient, verifyJwt, recordFetch }: IssuersWorld,
): TokenReader {
  const known = new Map(
    issuers.map((issuer) => [issuer.url, { issuer, keys: new IssuerKeys(issuer, httpClient, clock, recordFetch) }]),
  );
  return async (token) => {
    const named = known.get(issuerNamedIn(token));
    if (named === undefined) return undefined;
    const { issuer, keys } = named;
    try {
      let claims = await verifyJwt(token, keys.current, issuer.algorithms);
      if (claims === undefined && (await keys.refresh()))
        claims = await verifyJwt(token, keys.current, issuer.algorithms);
      if (claims === undefined) return { ok: false, reason: "oidc: verify token: failed to verify signature" };
      return userOfClaims(issuer, claims, clock.wallMs());
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      return { ok: false, reason: `oidc: authenticator not initialized: ${messageOf(error)}` };
    }
  };
}

/** The unverified issuer claim, used only to select the keys. */
function issuerNamedIn(token: string): string {
  const [, payload = "", signature] = token.split(".");
  if (signature === undefined) return "";
  const bytes = decodeBase64Loose(payload.replaceAll("-", "+").replaceAll("_", "/"));
  const parsed = parseJson(bytes === undefined ? "" : text(bytes));
  return parsed.ok ? stringAt(parsed.value as Readonly<Record<string, unknown>>, "iss") : "";
}
