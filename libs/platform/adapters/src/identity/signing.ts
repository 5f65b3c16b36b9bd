// Signs certificates, for the CA and for self-signed ones.
import { type KeyObject, randomBytes, sign } from "node:crypto";
import { AsnConvert } from "@peculiar/asn1-schema";
import { AlgorithmIdentifier, Certificate, type TBSCertificate } from "@peculiar/asn1-x509";

/** PEM. */
export function signedCertificate(body: TBSCertificate, key: KeyObject): string {
  const { identifier, digest } = algorithmOf(key);
  const certificate = new Certificate({
    tbsCertificate: body,
    signatureAlgorithm: identifier,
    signatureValue: exactly(sign(digest, Buffer.from(AsnConvert.serialize(body)), key)),
  });
  const text = Buffer.from(AsnConvert.serialize(certificate)).toString("base64");
  const lines = text.match(/.{1,64}/g) ?? [];
  return `-----BEGIN CERTIFICATE-----\n${lines.join("\n")}\n-----END CERTIFICATE-----\n`;
}

export function algorithmOf(key: KeyObject): {
  readonly identifier: AlgorithmIdentifier;
  readonly digest: string | null;
} {
  const named = (algorithm: string, parameters?: null): AlgorithmIdentifier =>
    new AlgorithmIdentifier(parameters === undefined ? { algorithm } : { algorithm, parameters });
  if (key.asymmetricKeyType === "ed25519") return { identifier: named("1.3.101.112"), digest: null };
  // RSA needs an explicit NULL parameter; the other algorithms omit it.
  if (key.asymmetricKeyType === "rsa") return { identifier: named("1.2.840.113549.1.1.11", null), digest: "sha256" };
  return { identifier: named("1.2.840.10045.4.3.2"), digest: "sha256" };
}

/** 127 random bits: positive, and in as few bytes as it needs. */
export function serialNumber(): ArrayBuffer {
  const bytes = randomBytes(16);
  bytes[0] = ((bytes[0] as number) & 0x7f) | 0x40;
  return exactly(bytes);
}

/** Copies exactly these bytes, since a Buffer may be a view of a larger one. */
function exactly(bytes: Uint8Array): ArrayBuffer {
  return Uint8Array.from(bytes).buffer;
}
