// The encryption behind envelope.ts, which loads this file on demand: JWE with ECDH-ES over X25519 and AES-256-GCM (RFC 7516,
// RFC 8037).
import { createPrivateKey, createPublicKey } from "node:crypto";
import { compactDecrypt, CompactEncrypt } from "jose";

const header = { alg: "ECDH-ES", enc: "A256GCM" } as const;

export function encryptTo(publicKey: string, text: string): Promise<string> {
  return new CompactEncrypt(Buffer.from(text)).setProtectedHeader(header).encrypt(createPublicKey(publicKey));
}

export async function decryptWith(privateKey: string, envelope: string): Promise<string> {
  const only = { keyManagementAlgorithms: [header.alg], contentEncryptionAlgorithms: [header.enc] };
  const { plaintext } = await compactDecrypt(envelope, createPrivateKey(privateKey), only);
  return Buffer.from(plaintext).toString("utf8");
}
