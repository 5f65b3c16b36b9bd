// The Ciphers port over Node's cryptography; NaCl's secretbox, which OpenSSL does not have, over @noble/ciphers.
import { createCipheriv, createDecipheriv, createHmac } from "node:crypto";
import { xsalsa20poly1305 } from "@noble/ciphers/salsa.js";
import { concatBytes } from "@keelson/base";
import type { CipherKey, Ciphers } from "@keelson/ports";

const tagBytes = 16;

export function createNodeCiphers(): Ciphers {
  return {
    seal: (how, bytes) => {
      const { cipher, key, nonce } = how;
      if (cipher === "secretbox") return xsalsa20poly1305(key, nonce).encrypt(bytes);
      if (cipher === "aes-cbc") {
        const encrypting = createCipheriv(`aes-${key.length * 8}-cbc`, key, nonce);
        return concatBytes([encrypting.update(bytes), encrypting.final()]);
      }
      const encrypting = createCipheriv(gcmOf(key), key, nonce, { authTagLength: tagBytes });
      if (how.associated !== undefined) encrypting.setAAD(how.associated);
      return concatBytes([encrypting.update(bytes), encrypting.final(), encrypting.getAuthTag()]);
    },
    open: (how, sealed) => {
      try {
        return open(how, sealed);
      } catch {
        return undefined; // they throw only for an invalid tag or padding
      }
    },
    hmacSha256: (key, bytes) => createHmac("sha256", key).update(bytes).digest(),
  };
}

function open({ cipher, key, nonce, associated }: CipherKey, sealed: Uint8Array): Uint8Array | undefined {
  if (cipher === "secretbox") return xsalsa20poly1305(key, nonce).decrypt(sealed);
  if (cipher === "aes-cbc") {
    const decrypting = createDecipheriv(`aes-${key.length * 8}-cbc`, key, nonce);
    return concatBytes([decrypting.update(sealed), decrypting.final()]);
  }
  if (sealed.length < tagBytes) return undefined;
  const decrypting = createDecipheriv(gcmOf(key), key, nonce, { authTagLength: tagBytes });
  if (associated !== undefined) decrypting.setAAD(associated);
  decrypting.setAuthTag(sealed.subarray(-tagBytes));
  return concatBytes([decrypting.update(sealed.subarray(0, -tagBytes)), decrypting.final()]);
}

function gcmOf(key: Uint8Array): "aes-128-gcm" | "aes-192-gcm" | "aes-256-gcm" {
  return key.length === 16 ? "aes-128-gcm" : key.length === 24 ? "aes-192-gcm" : "aes-256-gcm";
}
