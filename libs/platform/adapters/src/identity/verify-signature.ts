// Verifies the signature of a certificate request, given its parts.
import { constants, verify } from "node:crypto";

export type SignedData = {
  /** The DER of a SubjectPublicKeyInfo. */
  readonly publicKey: Uint8Array;
  readonly signed: Uint8Array;
  /** Object identifier of the signature algorithm. */
  readonly algorithm: string;
  readonly signature: Uint8Array;
};

const rsaPss = "1.2.840.113549.1.1.10";

/** The digests that each algorithm may use. RSA-PSS names its digest in parameters, so each is tried. */
const digests: ReadonlyMap<string, readonly (string | null)[]> = new Map([
  ["1.2.840.113549.1.1.5", ["sha1"]],
  ["1.2.840.113549.1.1.11", ["sha256"]],
  ["1.2.840.113549.1.1.12", ["sha384"]],
  ["1.2.840.113549.1.1.13", ["sha512"]],
  [rsaPss, ["sha256", "sha384", "sha512"]],
  ["1.2.840.10045.4.1", ["sha1"]],
  ["1.2.840.10045.4.3.2", ["sha256"]],
  ["1.2.840.10045.4.3.3", ["sha384"]],
  ["1.2.840.10045.4.3.4", ["sha512"]],
  ["1.3.101.112", [null]],
] as [string, (string | null)[]][]);

export function verifySignature({ publicKey, signed, algorithm, signature }: SignedData): boolean {
  const padding = algorithm === rsaPss ? { padding: constants.RSA_PKCS1_PSS_PADDING } : {};
  const key = { key: Buffer.from(publicKey), format: "der", type: "spki", ...padding } as const;
  try {
    return (digests.get(algorithm) ?? []).some((digest) => verify(digest, signed, key, signature));
  } catch {
    return false; // the key is malformed, or does not fit the algorithm
  }
}
