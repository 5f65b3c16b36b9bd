// A small certificate authority: makes a CA, and leaf certificates signed by it. ECDSA P-256 everywhere; PEM in
// and out, so that what is on disk is what other tools expect. What signs is loaded when there is something to sign.
import { createPrivateKey, KeyObject, webcrypto, X509Certificate } from "node:crypto";

export const algorithm = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" };
/** The longest life of a certificate that names no other. */
export const leafDays = 365;

export type KeyPair = { readonly certificate: string; readonly key: string };

export type LeafSubject = {
  readonly commonName: string;
  /** Kubernetes groups. */
  readonly organizations?: readonly string[];
  readonly dnsNames?: readonly string[];
  readonly addresses?: readonly string[];
  readonly usage: readonly ("server" | "client")[];
  /** From now on; a year when left out. */
  readonly validMs?: number;
};

/** A certificate's first and last moment. */
export type Life = { readonly fromMs: number; readonly toMs: number };

/** A self-signed CA certificate with its key. */
export async function createAuthority(commonName: string, nowMs = Date.now()): Promise<KeyPair> {
  return (await import("./signing.ts")).createAuthority(commonName, nowMs);
}

/**
 * A leaf certificate signed by `authority`, which it does not outlive. Of several certificates there the one counts that the
 * key belongs to.
 */
export async function issueCertificate(authority: KeyPair, subject: LeafSubject, nowMs = Date.now()): Promise<KeyPair> {
  return (await import("./signing.ts")).issueCertificate(authority, subject, nowMs);
}

/** A bare signing key pair (service account tokens): PEM of the private and the public half. */
export async function createSigningKey(): Promise<{ readonly privateKey: string; readonly publicKey: string }> {
  const keys = await webcrypto.subtle.generateKey(algorithm, true, ["sign", "verify"]);
  return {
    privateKey: exportKey(keys.privateKey),
    publicKey: pem("PUBLIC KEY", await webcrypto.subtle.exportKey("spki", keys.publicKey)),
  };
}

/** Each certificate of `text` (PEM) by itself. */
export function certificatesIn(text: string): readonly string[] {
  return text.match(/-----BEGIN CERTIFICATE-----[\s\S]+?-----END CERTIFICATE-----\n?/g) ?? [];
}

/** Which of the certificates in `text` the private key belongs to. */
export function ownerOf(key: string, text: string): string | undefined {
  return certificatesIn(text).find((certificate) => isPair({ certificate, key }));
}

export function isPair({ certificate, key }: KeyPair): boolean {
  try {
    return new X509Certificate(certificate).checkPrivateKey(createPrivateKey(key));
  } catch {
    return false; // one of them is not even PEM
  }
}

/** Of the first certificate in `text` (PEM); undefined for what is none. */
export function lifeOf(text: string): Life | undefined {
  try {
    const { validFrom, validTo } = new X509Certificate(text);
    return { fromMs: Date.parse(validFrom), toMs: Date.parse(validTo) };
  } catch {
    return undefined;
  }
}

/** As `BEGIN EC PRIVATE KEY`: the form that kubeadm and k3s write, and the only one that every client library reads. */
export function exportKey(key: webcrypto.CryptoKey): string {
  return KeyObject.from(key).export({ type: "sec1", format: "pem" }).toString();
}

function pem(label: string, der: ArrayBuffer): string {
  const lines =
    Buffer.from(der)
      .toString("base64")
      .match(/.{1,64}/g) ?? [];
  return `-----BEGIN ${label}-----\n${lines.join("\n")}\n-----END ${label}-----\n`;
}
