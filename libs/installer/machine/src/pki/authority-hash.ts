// The pin of a CA in a join command: the SHA-256 of the public key, in the form that kubeadm prints.
import { createHash, X509Certificate } from "node:crypto";

/** Of the first certificate in `certificate` (PEM). */
export function authorityHash(certificate: string): string {
  const key = new X509Certificate(certificate).publicKey.export({ type: "spki", format: "der" });
  return `sha256:${createHash("sha256").update(key).digest("hex")}`;
}
