// Signs the certificates of authority.ts.
import "reflect-metadata"; // x509 builds its parts by decorators and needs the polyfill first
import { createPrivateKey, type KeyObject, webcrypto } from "node:crypto";
import * as x509 from "@peculiar/x509";
import { algorithm, exportKey, type KeyPair, leafDays, type LeafSubject, ownerOf } from "./authority.ts";

// The library names the DOM's types for what node:crypto provides; the objects are the same, hence `as never`.
x509.cryptoProvider.set(webcrypto as never);

const dayMs = 24 * 60 * 60 * 1000;
const authorityDays = 3650;

/** A self-signed CA certificate with its key. */
export async function createAuthority(commonName: string, nowMs: number): Promise<KeyPair> {
  const keys = await webcrypto.subtle.generateKey(algorithm, true, ["sign", "verify"]);
  const certificate = await x509.X509CertificateGenerator.createSelfSigned({
    name: [{ CN: [commonName] }],
    serialNumber: serialNumber(),
    notBefore: new Date(nowMs - dayMs),
    notAfter: new Date(nowMs + authorityDays * dayMs),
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

/**
 * A leaf certificate signed by `authority`, which it does not outlive. Of several certificates there the one counts that the
 * key belongs to.
 */
export async function issueCertificate(authority: KeyPair, subject: LeafSubject, nowMs: number): Promise<KeyPair> {
  const issuer = new x509.X509Certificate(ownerOf(authority.key, authority.certificate) ?? authority.certificate);
  const endsMs = Math.min(nowMs + (subject.validMs ?? leafDays * dayMs), issuer.notAfter.getTime());
  const authorityKey = createPrivateKey(authority.key);
  const signingAlgorithm = signingAlgorithmOf(authorityKey);
  const der = authorityKey.export({ type: "pkcs8", format: "der" });
  const signingKey = await webcrypto.subtle.importKey("pkcs8", der, signingAlgorithm, true, ["sign"]);
  const keys = await webcrypto.subtle.generateKey(algorithm, true, ["sign", "verify"]);
  const usages = subject.usage.map((usage) =>
    usage === "server" ? x509.ExtendedKeyUsage.serverAuth : x509.ExtendedKeyUsage.clientAuth,
  );
  const names = [
    ...(subject.dnsNames ?? []).map((value) => ({ type: "dns" as const, value })),
    ...(subject.addresses ?? []).map((value) => ({ type: "ip" as const, value })),
  ];
  const certificate = await x509.X509CertificateGenerator.create({
    subject: [{ CN: [subject.commonName] }, ...(subject.organizations ?? []).map((name) => ({ O: [name] }))],
    issuer: issuer.subjectName,
    serialNumber: serialNumber(),
    notBefore: new Date(nowMs - dayMs),
    notAfter: new Date(endsMs),
    signingAlgorithm,
    publicKey: keys.publicKey as never,
    signingKey: signingKey as never,
    extensions: [
      new x509.BasicConstraintsExtension(false, undefined, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
      new x509.ExtendedKeyUsageExtension(usages),
      ...(names.length === 0 ? [] : [new x509.SubjectAlternativeNameExtension(names)]),
      await x509.AuthorityKeyIdentifierExtension.create(issuer.publicKey),
    ],
  });
  return { certificate: certificate.toString("pem"), key: exportKey(keys.privateKey) };
}

/** People bring authorities of other kinds: kubeadm's have RSA keys. */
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
