// Verifies tokens of other issuers with the keys that they publish.
import { createLocalJWKSet, type JSONWebKeySet, jwtVerify } from "jose";

type Claims = Readonly<Record<string, unknown>>;

/** The claims of a token that one of `keys` signed with one of `algorithms`; undefined when none did. Times are not checked. */
export async function verifyJwt(
  token: string,
  keys: readonly Claims[],
  algorithms: readonly string[],
): Promise<Claims | undefined> {
  try {
    const { payload } = await jwtVerify(token, createLocalJWKSet({ keys } as unknown as JSONWebKeySet), {
      algorithms: [...algorithms],
      // Expiry belongs to the caller's clock.
      currentDate: new Date(0),
      clockTolerance: Number.MAX_SAFE_INTEGER,
    });
    return payload;
  } catch (error) {
    // Signed by another key, or no token. Anything else is a programmer error.
    if (error instanceof Error && "code" in error) return undefined;
    throw error;
  }
}
