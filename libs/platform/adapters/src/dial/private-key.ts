// Reads a client's private key as Go's crypto/tls does: in any of three encodings, whichever its PEM label claims.
// Programs that generate keys for Go often write the wrong label.
import { createPrivateKey } from "node:crypto";

const keyBlock = /-----BEGIN (?:\w+ )?PRIVATE KEY-----([\w+/=\s]+)-----END/;

/** The first key as PKCS #8. Text without a readable key is returned as it is, for OpenSSL to name the problem. */
export function readPrivateKey(pem: string): string {
  const der = Buffer.from(keyBlock.exec(pem)?.[1] ?? "", "base64");
  for (const type of ["pkcs8", "pkcs1", "sec1"] as const) {
    try {
      return createPrivateKey({ key: der, format: "der", type }).export({ type: "pkcs8", format: "pem" }).toString();
    } catch {
      continue;
    }
  }
  return pem;
}
