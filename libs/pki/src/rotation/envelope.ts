// Encrypts a text to one machine's public key, so that neither the old CA's key nor access to the API reveals it. The scheme is
// JWE's ECDH-ES with X25519 and AES-256-GCM (RFC 7516, RFC 8037). The library is loaded only during a rotation.
import { createHash, createPrivateKey, createPublicKey, generateKeyPairSync } from "node:crypto";

const header = { alg: "ECDH-ES", enc: "A256GCM" } as const;

/** Both as PEM. */
export type EnvelopeKeys = { readonly publicKey: string; readonly privateKey: string };

export function createEnvelopeKeys(): EnvelopeKeys {
  return generateKeyPairSync("x25519", {
    publicKeyEncoding: { type: "spki", format: "pem" },
    privateKeyEncoding: { type: "pkcs8", format: "pem" },
  });
}

export async function encryptTo(publicKey: string, text: string): Promise<string> {
  const { CompactEncrypt } = await import("jose");
  return new CompactEncrypt(Buffer.from(text)).setProtectedHeader(header).encrypt(createPublicKey(publicKey));
}

/** Rejects when the envelope is for another key, or was changed. */
export async function decryptWith(privateKey: string, envelope: string): Promise<string> {
  const { compactDecrypt } = await import("jose");
  const only = { keyManagementAlgorithms: [header.alg], contentEncryptionAlgorithms: [header.enc] };
  const { plaintext } = await compactDecrypt(envelope, createPrivateKey(privateKey), only);
  return Buffer.from(plaintext).toString("utf8");
}

/** Short enough to compare by eye. */
export function envelopeKeyId(publicKey: string): string {
  return createHash("sha256").update(publicKey).digest("hex").slice(0, 32);
}
