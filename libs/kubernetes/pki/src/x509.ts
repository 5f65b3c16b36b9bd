// X.509 primitives: creates CAs and leaf certificates, and reads them. Keys are ECDSA P-256, and everything is PEM, as other
// tools expect. The library that signs is loaded only when there is something to sign.
import { KeyObject, webcrypto } from "node:crypto";
import { parseCertificate, parsePrivateKey } from "./pem-cache.ts";

export const algorithm = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" };
export const dayMs = 24 * 60 * 60 * 1_000;
/** The default lifetime of a leaf certificate. */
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
  /** Overrides `validMs`. */
  readonly validity?: Validity;
};

/** `notBefore` and `notAfter`. */
export type Validity = { readonly fromMs: number; readonly toMs: number };

/** Like `createCa`, with the subject of `current`, so that certificates of both have the same issuer name. */
export async function createReplacementCa(current: string, nowMs: number): Promise<KeyPair> {
  return (await import("./signing.ts")).createReplacementCa(current, nowMs);
}

/** A self-signed CA certificate with its key. */
export async function createCa(commonName: string, nowMs = Date.now()): Promise<KeyPair> {
  return (await import("./signing.ts")).createCa(commonName, nowMs);
}

/**
 * A leaf certificate signed by `ca`, which it does not outlive. If `ca` holds a bundle, the issuer is the
 * certificate that belongs to the key.
 */
export async function issueCertificate(ca: KeyPair, subject: LeafSubject, nowMs = Date.now()): Promise<KeyPair> {
  return (await import("./signing.ts")).issueCertificate(ca, subject, nowMs);
}

/** A certificate for the name and key of `next`, signed by `old`: a path from the old CA to what the next one signs. */
export async function crossSign(old: KeyPair, next: string): Promise<string> {
  return (await import("./signing.ts")).crossSign(old, next);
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

/** PEM blocks as one text, each of them once. */
export function bundleOf(blocks: readonly string[]): string {
  return [...new Set(blocks.map((block) => `${block.replaceAll("\r", "").trim()}\n`))].join("");
}

/** SHA-256, in lower-case hexadecimal. */
export function fingerprintOf(certificate: string): string {
  return parseCertificate(certificate).fingerprint256.replaceAll(":", "").toLowerCase();
}

export function isSignedBy(certificate: string, ca: string): boolean {
  return parseCertificate(certificate).verify(parseCertificate(ca).publicKey);
}

/** True also for an earlier CA of the same name. */
export function hasIssuerName(certificate: string, ca: string): boolean {
  return parseCertificate(certificate).issuer === parseCertificate(ca).subject;
}

/** Which of the certificates in `text` the private key belongs to. */
export function ownerOf(key: string, text: string): string | undefined {
  return certificatesIn(text).find((certificate) => isPair({ certificate, key }));
}

export function isPair({ certificate, key }: KeyPair): boolean {
  try {
    return parseCertificate(certificate).checkPrivateKey(parsePrivateKey(key));
  } catch {
    return false; // one of them is not even PEM
  }
}

/** Of the first certificate in `text` (PEM); undefined when there is none. */
export function validityOf(text: string): Validity | undefined {
  try {
    const { validFrom, validTo } = parseCertificate(text);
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
