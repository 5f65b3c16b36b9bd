// Reads the expiry and refresh time from a service account token, so that a restarted kubelet can reuse the tokens in
// its pods' volumes.
import { decodeBase64Loose, text } from "@keelson/base";

export type TokenLifetime = {
  readonly expiresMs: number;
  /** After 80% of the token's lifetime, or one day if that is sooner. */
  readonly refreshMs: number;
};

const lifeShare = 0.8;
const ageMaxMs = 24 * 3_600_000;

/** Undefined unless the token is a JWT with `iat` and `exp`. */
export function tokenLifetime(token: string): TokenLifetime | undefined {
  const { iat, exp } = times(token);
  if (iat === undefined || exp === undefined) return undefined;
  return { expiresMs: exp * 1000, refreshMs: iat * 1000 + Math.min(ageMaxMs, (exp - iat) * 1000 * lifeShare) };
}

/** The token's `iat`, on the API server's clock. */
export function tokenIssuedMs(token: string): number | undefined {
  const { iat } = times(token);
  return iat === undefined ? undefined : iat * 1000;
}

function times(token: string): { readonly iat?: number; readonly exp?: number } {
  const claims = decodeBase64Loose(token.split(".")[1] ?? "");
  const json = claims === undefined ? "" : text(claims);
  const find = (name: string): number | undefined => {
    const found = new RegExp(`"${name}"\\s*:\\s*(\\d+)`).exec(json)?.[1];
    return found === undefined ? undefined : Number(found);
  };
  const [iat, exp] = [find("iat"), find("exp")];
  return { ...(iat === undefined ? {} : { iat }), ...(exp === undefined ? {} : { exp }) };
}
