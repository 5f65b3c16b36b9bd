// Signing and verifying service-account tokens with jose (RS256, ES256). Only the algorithms of the configured keys
// are accepted, `kid` only selects among them, and time is the caller's.
import { createHash, createPrivateKey, createPublicKey, type KeyObject } from "node:crypto";
import { AppError, messageOf } from "@keelson/base";
import { exportJWK, type JWK, jwtVerify, SignJWT } from "jose";

/** Keys of one issuer. */
export interface JwtKeys {
  /** Signs claims as a compact JWT. Rejects with AppError `jwt.no-signing-key` without a signing key. */
  sign(claims: Readonly<Record<string, unknown>>): Promise<string>;
  /** The claims of a token that one of the keys signed; undefined when none did. Expiry is not checked here. */
  verify(token: string): Promise<Readonly<Record<string, unknown>> | undefined>;
  /** The JOSE algorithm names of the keys in use. */
  readonly algorithms: readonly string[];
  /** JSON Web Key Set of the public keys. */
  jwks(): Promise<{ readonly keys: readonly Readonly<Record<string, unknown>>[] }>;
}

/** RFC 7518, section 3.3. */
const rsaBitsMin = 2048;

type Known = { readonly key: KeyObject; readonly kid: string; readonly alg: string };

/** `signing` is a PEM private key; `verifying` are PEM public or private keys, each file may hold several. */
export function createJwtKeys(signing: string | undefined, verifying: readonly string[]): JwtKeys {
  const signer =
    signing === undefined
      ? undefined
      : { private: readPrivate(signing), ...describe(readPublic(keyBlocks(signing)[0] ?? signing)) };
  const publics = verifying.flatMap(keyBlocks).map((pem) => describe(readPublic(pem)));
  if (signer !== undefined && !publics.some((known) => known.kid === signer.kid)) publics.unshift(signer);
  return {
    algorithms: [...new Set(publics.map(({ alg }) => alg))],
    sign: async (claims) => {
      if (signer === undefined) throw new AppError("jwt.no-signing-key", "no key to sign tokens with");
      return new SignJWT({ ...claims }).setProtectedHeader({ alg: signer.alg, kid: signer.kid }).sign(signer.private);
    },
    verify: (token) => verify(token, publics),
    jwks: async () => ({
      keys: await Promise.all(
        publics.map(
          async ({ key, kid, alg }) =>
            ({ use: "sig", ...((await exportJWK(key)) as JWK), kid, alg }) as Record<string, unknown>,
        ),
      ),
    }),
  };
}

async function verify(
  token: string,
  publics: readonly Known[],
): Promise<Readonly<Record<string, unknown>> | undefined> {
  for (const { key, alg } of publics) {
    try {
      // Expiry belongs to the caller's clock; a date at the epoch makes jose's own check pass for every exp and nbf.
      const { payload } = await jwtVerify(token, key, {
        algorithms: [alg],
        currentDate: new Date(0),
        clockTolerance: Number.MAX_SAFE_INTEGER,
      });
      return payload;
    } catch (error) {
      // Signed by another key, or not a token: the next key decides. Anything else is a programmer error.
      if (!(error instanceof Error && "code" in error)) throw error;
    }
  }
  return undefined;
}

function describe(key: KeyObject): Known {
  const der = key.export({ type: "spki", format: "der" });
  const kid = createHash("sha256").update(der).digest("base64url");
  if (key.asymmetricKeyType === "rsa") {
    const bits = key.asymmetricKeyDetails?.modulusLength ?? 0;
    if (bits < rsaBitsMin)
      throw new AppError("jwt.bad-key", `a service account key has ${bits} bits; RSA needs ${rsaBitsMin}`);
    return { key, kid, alg: "RS256" };
  }
  const curve = key.asymmetricKeyDetails?.namedCurve;
  const alg = curve === "secp384r1" ? "ES384" : curve === "secp521r1" ? "ES512" : "ES256";
  return { key, kid, alg };
}

function readPrivate(pem: string): KeyObject {
  try {
    return createPrivateKey(keyBlocks(pem)[0] ?? pem);
  } catch (error) {
    throw new AppError("jwt.bad-key", `the service account signing key is not a private key: ${messageOf(error)}`, {
      cause: error,
    });
  }
}

function readPublic(pem: string): KeyObject {
  try {
    return createPublicKey(pem);
  } catch (error) {
    throw new AppError("jwt.bad-key", `a service account key file holds no key: ${messageOf(error)}`, { cause: error });
  }
}

/** Skips the EC PARAMETERS block that OpenSSL writes before a key; the key has the same information. */
function keyBlocks(text: string): string[] {
  return text.match(/-----BEGIN ([^-]*(?:KEY|CERTIFICATE))-----[\s\S]*?-----END \1-----/g) ?? [text];
}
