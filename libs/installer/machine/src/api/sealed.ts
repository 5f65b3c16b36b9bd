// Authenticated encryption of values in Secrets.
import { createCipheriv, createDecipheriv, hkdfSync, randomBytes } from "node:crypto";
import { AppError } from "@keelson/base";

const nonceBytes = 12;
const tagBytes = 16;

/** Derives a key from a key file's text. `purpose` is part of what is stored, and must not change. */
export function sealingKey(secret: string, purpose: string): Buffer {
  return Buffer.from(hkdfSync("sha256", secret.trim(), "", `keelson ${purpose}`, 32));
}

/** AES-256-GCM: nonce, ciphertext and tag, in base64. */
export function seal(text: Buffer, key: Buffer): string {
  const nonce = randomBytes(nonceBytes);
  const cipher = createCipheriv("aes-256-gcm", key, nonce);
  return Buffer.concat([nonce, cipher.update(text), cipher.final(), cipher.getAuthTag()]).toString("base64");
}

/** Throws AppError `machine.bad-key`. */
export function open(sealed: string, key: Buffer): string {
  const bytes = Buffer.from(sealed, "base64");
  try {
    const cipher = createDecipheriv("aes-256-gcm", key, bytes.subarray(0, nonceBytes));
    cipher.setAuthTag(bytes.subarray(-tagBytes));
    return Buffer.concat([cipher.update(bytes.subarray(nonceBytes, -tagBytes)), cipher.final()]).toString("utf8");
  } catch (error) {
    throw new AppError("machine.bad-key", "the certificate key is not the one that the secrets were sealed with", {
      cause: error,
    });
  }
}
