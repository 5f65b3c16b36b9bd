// The OwnCertificates port: ECDSA P-256 keys, certificate requests, and certificate parsing. The ASN.1 encoders are
// loaded lazily.
import { createHash, createPrivateKey, createPublicKey, generateKeyPairSync, X509Certificate } from "node:crypto";
import { subjectOfCertificate } from "@keelson/base";
import type { CertificateFacts, OwnCertificates } from "@keelson/ports";

export { newPodKey } from "./pod-key.ts";

export function createOwnCertificates(): OwnCertificates {
  return {
    newKey: () =>
      generateKeyPairSync("ec", { namedCurve: "P-256" }).privateKey.export({ type: "sec1", format: "pem" }).toString(),
    keyId: (key) => {
      try {
        return createHash("sha256").update(publicKeyOf(key)).digest("hex");
      } catch {
        return undefined; // a partial file, or not a key
      }
    },
    request: async (names, key) => (await import("./certificate-request.ts")).requestFor(names, key),
    read: factsOf,
    selfSigned: async (order) => (await import("./self-signed.ts")).createSelfSigned(order),
  };
}

function publicKeyOf(key: string): Buffer {
  return createPublicKey(createPrivateKey(key)).export({ type: "spki", format: "der" });
}

function factsOf(text: string): CertificateFacts | undefined {
  let certificate: X509Certificate;
  try {
    certificate = new X509Certificate(text);
  } catch {
    return undefined; // no certificate
  }
  const names = (certificate.subjectAltName ?? "").split(", ");
  const named = (kind: string): readonly string[] =>
    names.filter((name) => name.startsWith(`${kind}:`)).map((name) => name.slice(kind.length + 1));
  return {
    commonName: subjectOfCertificate(certificate.raw)?.commonName ?? "",
    dnsNames: named("DNS"),
    addresses: named("IP Address"),
    beginsMs: Date.parse(certificate.validFrom),
    endsMs: Date.parse(certificate.validTo),
  };
}
