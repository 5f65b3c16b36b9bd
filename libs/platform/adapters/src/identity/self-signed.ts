// Self-signed certificates, for encrypted connections whose clients do not verify the server.
import { createPublicKey, generateKeyPairSync } from "node:crypto";
import { isIP } from "node:net";
import type { SelfSignedOrder } from "@keelson/ports";
import { AsnConvert, OctetString } from "@peculiar/asn1-schema";
import {
  AttributeTypeAndValue,
  AttributeValue,
  ExtendedKeyUsage,
  Extension,
  Extensions,
  GeneralName,
  id_ce_extKeyUsage,
  id_ce_subjectAltName,
  id_kp_clientAuth,
  id_kp_serverAuth,
  Name,
  RelativeDistinguishedName,
  SubjectAlternativeName,
  SubjectPublicKeyInfo,
  TBSCertificate,
  Validity,
  Version,
} from "@peculiar/asn1-x509";
import { algorithmOf, serialNumber, signedCertificate } from "./signing.ts";

const organizationType = "2.5.4.10";
/** Clocks of other machines may be behind. */
const backdatedMs = 3_600_000;

/** An ECDSA P-256 key and a self-signed certificate, both PEM. */
export function createSelfSigned({ organization, hosts, validMs }: SelfSignedOrder) {
  const { privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
  const publicKey = createPublicKey(privateKey).export({ type: "spki", format: "der" });
  const value = new AttributeValue({ utf8String: organization });
  const name = new Name([
    new RelativeDistinguishedName([new AttributeTypeAndValue({ type: organizationType, value })]),
  ]);
  const names = hosts.map((host) => new GeneralName(isIP(host) === 0 ? { dNSName: host } : { iPAddress: host }));
  const extension = (extnID: string, content: unknown): Extension =>
    new Extension({ extnID, extnValue: new OctetString(AsnConvert.serialize(content)) });
  const body = new TBSCertificate({
    version: Version.v3,
    serialNumber: serialNumber(),
    signature: algorithmOf(privateKey).identifier,
    issuer: name,
    validity: new Validity({
      notBefore: new Date(Date.now() - backdatedMs),
      notAfter: new Date(Date.now() + validMs),
    }),
    subject: name,
    subjectPublicKeyInfo: AsnConvert.parse(publicKey, SubjectPublicKeyInfo),
    extensions: new Extensions([
      extension(id_ce_extKeyUsage, new ExtendedKeyUsage([id_kp_serverAuth, id_kp_clientAuth])),
      ...(names.length === 0 ? [] : [extension(id_ce_subjectAltName, new SubjectAlternativeName(names))]),
    ]),
  });
  return {
    certificate: signedCertificate(body, privateKey),
    key: privateKey.export({ type: "pkcs8", format: "pem" }).toString(),
  };
}
