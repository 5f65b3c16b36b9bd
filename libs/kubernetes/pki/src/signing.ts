// Builds and signs the certificates of x509.ts, which documents these functions.
import "reflect-metadata"; // x509 builds its parts by decorators and needs the polyfill first
import { createPrivateKey, type KeyObject, webcrypto } from "node:crypto";
import * as x509 from "@peculiar/x509";
import {
  algorithm,
  dayMs,
  exportKey,
  type KeyPair,
  leafDays,
  type LeafSubject,
  ownerOf,
  type Validity,
} from "./x509.ts";

// The library names the DOM's types for what node:crypto provides; the objects are the same, hence `as never`.
x509.cryptoProvider.set(webcrypto as never);

const caDays = 3650;
/** A new certificate is valid since this long ago, because clocks differ. */
const backdateMs = dayMs;
/** A machine whose clock is further ahead finds the certificates of all others expired, so it cannot start a rotation. */
const replacementBackdateMs = leafDays * dayMs;

export function createCa(commonName: string, nowMs: number): Promise<KeyPair> {
  return selfSign(new x509.Name([{ CN: [commonName] }]), nowMs - backdateMs, nowMs);
}

export function createReplacementCa(current: string, nowMs: number): Promise<KeyPair> {
  const { subjectName, notBefore } = new x509.X509Certificate(current);
  // Of two CAs, the one that starts later counts as the newer.
  return selfSign(subjectName, Math.max(notBefore.getTime() + 1_000, nowMs - replacementBackdateMs), nowMs);
}

async function selfSign(name: x509.Name, fromMs: number, nowMs: number): Promise<KeyPair> {
  const keys = await webcrypto.subtle.generateKey(algorithm, true, ["sign", "verify"]);
  const certificate = await x509.X509CertificateGenerator.createSelfSigned({
    name,
    serialNumber: serialNumber(),
    notBefore: new Date(fromMs),
    notAfter: new Date(nowMs + caDays * dayMs),
    signingAlgorithm: algorithm,
    keys: keys as never,
    extensions: [
      new x509.BasicConstraintsExtension(true, 1, true),
      new x509.KeyUsagesExtension(
        x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign | x509.KeyUsageFlags.digitalSignature,
        true,
      ),
      await x509.SubjectKeyIdentifierExtension.create(keys.publicKey as never),
    ],
  });
  return { certificate: certificate.toString("pem"), key: exportKey(keys.privateKey) };
}

export async function issueCertificate(ca: KeyPair, subject: LeafSubject, nowMs: number): Promise<KeyPair> {
  const keys = await webcrypto.subtle.generateKey(algorithm, true, ["sign", "verify"]);
  const usages = subject.usage.map((usage) =>
    usage === "server" ? x509.ExtendedKeyUsage.serverAuth : x509.ExtendedKeyUsage.clientAuth,
  );
  const names = [
    ...(subject.dnsNames ?? []).map((value) => ({ type: "dns" as const, value })),
    ...(subject.addresses ?? []).map((value) => ({ type: "ip" as const, value })),
  ];
  // Given a plain string, the library would strip quotes and backslashes from it, and so name another user.
  const groups = (subject.organizations ?? []).map((name) => ({ O: [{ utf8String: name }] }));
  const certificate = await sign(ca, {
    subject: new x509.Name([{ CN: [{ utf8String: subject.commonName }] }, ...groups]),
    validity: subject.validity ?? { fromMs: nowMs - backdateMs, toMs: nowMs + (subject.validMs ?? leafDays * dayMs) },
    publicKey: await x509.PublicKey.create(keys.publicKey as never),
    extensions: [
      new x509.BasicConstraintsExtension(false, undefined, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
      new x509.ExtendedKeyUsageExtension(usages),
      ...(names.length === 0 ? [] : [new x509.SubjectAlternativeNameExtension(names)]),
    ],
  });
  return { certificate, key: exportKey(keys.privateKey) };
}

export function crossSign(old: KeyPair, next: string): Promise<string> {
  const { subjectName, notBefore, notAfter, publicKey, extensions } = new x509.X509Certificate(next);
  const validity = { fromMs: notBefore.getTime(), toMs: notAfter.getTime() };
  return sign(old, { subject: subjectName, validity, publicKey, extensions });
}

type Template = {
  readonly subject: x509.Name;
  readonly validity: Validity;
  readonly publicKey: x509.PublicKey;
  readonly extensions: readonly x509.Extension[];
};

async function sign(ca: KeyPair, { subject, validity, publicKey, extensions }: Template): Promise<string> {
  const issuer = new x509.X509Certificate(ownerOf(ca.key, ca.certificate) ?? ca.certificate);
  const caKey = createPrivateKey(ca.key);
  const signingAlgorithm = signingAlgorithmOf(caKey);
  const der = caKey.export({ type: "pkcs8", format: "der" });
  const signingKey = await webcrypto.subtle.importKey("pkcs8", der, signingAlgorithm, true, ["sign"]);
  // Other tools derive a CA's key identifier in other ways, and a chain is built by comparing it.
  const keyId = issuer.getExtension(x509.SubjectKeyIdentifierExtension)?.keyId;
  const issuerKeyId =
    keyId === undefined
      ? await x509.AuthorityKeyIdentifierExtension.create(issuer.publicKey)
      : new x509.AuthorityKeyIdentifierExtension(keyId);
  const certificate = await x509.X509CertificateGenerator.create({
    subject,
    issuer: issuer.subjectName,
    serialNumber: serialNumber(),
    notBefore: new Date(validity.fromMs),
    notAfter: new Date(Math.min(validity.toMs, issuer.notAfter.getTime())),
    signingAlgorithm,
    publicKey,
    signingKey: signingKey as never,
    extensions: [...extensions, issuerKeyId],
  });
  return certificate.toString("pem");
}

/** A CA that was provided may be of another kind: kubeadm's have RSA keys. */
function signingAlgorithmOf({
  asymmetricKeyType,
  asymmetricKeyDetails,
}: KeyObject): webcrypto.RsaHashedImportParams | webcrypto.EcKeyImportParams {
  if (asymmetricKeyType === "rsa") return { name: "RSASSA-PKCS1-v1_5", hash: "SHA-256" };
  const namedCurve = { secp384r1: "P-384", secp521r1: "P-521" }[asymmetricKeyDetails?.namedCurve ?? ""] ?? "P-256";
  return { ...algorithm, namedCurve };
}

function serialNumber(): string {
  const bytes = webcrypto.getRandomValues(new Uint8Array(16));
  bytes[0] = ((bytes[0] as number) & 0x7f) | 0x01;
  return Buffer.from(bytes).toString("hex");
}
