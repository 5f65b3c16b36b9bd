// Creates a certificate signing request (PKCS #10) for a key.
import { createPrivateKey, createPublicKey, sign } from "node:crypto";
import { isIP } from "node:net";
import { attributeTypes } from "@keelson/base";
import type { OwnNames } from "@keelson/ports";
import { Attributes, CertificationRequest, CertificationRequestInfo } from "@peculiar/asn1-csr";
import { AsnConvert, OctetString } from "@peculiar/asn1-schema";
import {
  Attribute,
  Extension,
  Extensions,
  GeneralName,
  id_ce_subjectAltName,
  SubjectAlternativeName,
  SubjectPublicKeyInfo,
} from "@peculiar/asn1-x509";
import { algorithmOf } from "./signing.ts";
import { nameToSign } from "./subject-name.ts";

const extensionRequestType = "1.2.840.113549.1.9.14";

/** PEM. */
export function requestFor(names: OwnNames, key: string): string {
  const privateKey = createPrivateKey(key);
  const { identifier, digest } = algorithmOf(privateKey);
  const attributes = names.organizations.map((value) => ({ type: attributeTypes.organization, value }));
  const info = new CertificationRequestInfo({
    subject: nameToSign({ commonName: names.commonName, attributes }),
    subjectPKInfo: AsnConvert.parse(
      createPublicKey(privateKey).export({ type: "spki", format: "der" }),
      SubjectPublicKeyInfo,
    ),
    attributes: new Attributes(alternativeNames(names)),
  });
  const signature = sign(digest, Buffer.from(AsnConvert.serialize(info)), privateKey);
  const request = new CertificationRequest({
    certificationRequestInfo: info,
    signatureAlgorithm: identifier,
    signature: Uint8Array.from(signature).buffer,
  });
  const lines =
    Buffer.from(AsnConvert.serialize(request))
      .toString("base64")
      .match(/.{1,64}/g) ?? [];
  return `-----BEGIN CERTIFICATE REQUEST-----\n${lines.join("\n")}\n-----END CERTIFICATE REQUEST-----\n`;
}

function alternativeNames({ dnsNames, addresses }: OwnNames): Attribute[] {
  const names = [
    ...dnsNames.map((dNSName) => new GeneralName({ dNSName })),
    ...addresses.filter((address) => isIP(address) !== 0).map((iPAddress) => new GeneralName({ iPAddress })),
  ];
  if (names.length === 0) return [];
  const extension = new Extension({
    extnID: id_ce_subjectAltName,
    extnValue: new OctetString(AsnConvert.serialize(new SubjectAlternativeName(names))),
  });
  return [new Attribute({ type: extensionRequestType, values: [AsnConvert.serialize(new Extensions([extension]))] })];
}
