// Encrypts a text to one machine's public key, so that neither the old CA's key nor access to the API reveals it.
import { createHash, generateKeyPairSync } from "node:crypto";

/** Both as PEM. */
export type EnvelopeKeys = { readonly publicKey: string; readonly privateKey: string };

export function createEnvelopeKeys(): EnvelopeKeys {
  return generateKeyPairSync("x25519", {
    publicKeyEncoding: { type: "spki", format: "pem" },
    privateKeyEncoding: { type: "pkcs8", format: "pem" },
  });
}

export async function encryptTo(publicKey: string, text: string): Promise<string> {
  return (await import("./jwe.ts")).encryptTo(publicKey, text);
}

/** Rejects when the envelope is for another key, or was changed. */
export async function decryptWith(privateKey: string, envelope: string): Promise<string> {
  return (await import("./jwe.ts")).decryptWith(privateKey, envelope);
}

/** Short enough to compare by eye. */
export function envelopeKeyId(publicKey: string): string {
  return createHash("sha256").update(publicKey).digest("hex").slice(0, 32);
}
