// The CertificateAuthority port, with a CA certificate and key from files. The files are read for each certificate,
// which is rare, so a rotated CA takes effect at once.
import { createPrivateKey, createPublicKey, type KeyObject, verify, X509Certificate } from "node:crypto";
import { AppError, attributeTypes, messageOf, pemBlocks, type Subject, subjectOfRequest } from "@keelson/base";
import type { CertificateAuthority, CertificateOrder, CertificateRequest } from "@keelson/ports";
import { CertificationRequest } from "@peculiar/asn1-csr";
import { AsnConvert, OctetString } from "@peculiar/asn1-schema";
import {
  AuthorityKeyIdentifier,
  BasicConstraints,
  Certificate,
  ExtendedKeyUsage,
  Extension,
  Extensions,
  GeneralName,
  id_ce_authorityKeyIdentifier,
  id_ce_basicConstraints,
  id_ce_extKeyUsage,
  id_ce_keyUsage,
  id_ce_subjectAltName,
  id_ce_subjectKeyIdentifier,
  KeyIdentifier,
  KeyUsage,
  type Name,
  SubjectAlternativeName,
  SubjectKeyIdentifier,
  type SubjectPublicKeyInfo,
  TBSCertificate,
  Validity,
  Version,
} from "@peculiar/asn1-x509";
import { extendedUsages, keyUsageBits } from "./certificate-usages.ts";
import { nameToSign } from "./subject-name.ts";
import { algorithmOf, serialNumber, signedCertificate } from "./signing.ts";

/** Both return PEM. From a bundle, the certificate that matches the key is used. */
export type AuthorityFiles = { readonly certificate: () => string; readonly key: () => string };

export function createCertificateAuthority(files: AuthorityFiles): CertificateAuthority {
  return {
    read: (request) => contentsOf(readRequest(request)),
    issue: (order) => issue(files, order),
  };
}

const extensionRequestType = "1.2.840.113549.1.9.14";

type VerifiedRequest = {
  readonly subject: Subject;
  readonly alternativeNames: readonly GeneralName[];
  readonly publicKey: SubjectPublicKeyInfo;
};

/** Takes the first PEM block, as validation and admission do. */
function readRequest(pem: string): VerifiedRequest {
  const [block] = pemBlocks(pem);
  if (block?.type !== "CERTIFICATE REQUEST") throw badRequest("PEM block type must be CERTIFICATE REQUEST");
  const subject = subjectOfRequest(block.bytes);
  if (subject === undefined) throw badRequest("it cannot be read: its subject is malformed");
  let request: CertificationRequest;
  let alternativeNames: readonly GeneralName[];
  try {
    request = AsnConvert.parse(block.bytes, CertificationRequest);
    alternativeNames = alternativeNamesIn(request);
  } catch (error) {
    throw badRequest(`it cannot be read: ${messageOf(error)}`);
  }
  if (!hasValidSignature(request)) throw badRequest("it was not signed with its own key");
  return { subject, alternativeNames, publicKey: request.certificationRequestInfo.subjectPKInfo };
}

function badRequest(why: string): AppError {
  return new AppError("certificate.bad-request", why);
}

/** Digests by signature algorithm OID; null if the algorithm has a built-in digest. */
const digests: Readonly<Record<string, string | null>> = {
  "1.2.840.113549.1.1.11": "sha256",
  "1.2.840.113549.1.1.12": "sha384",
  "1.2.840.113549.1.1.13": "sha512",
  "1.2.840.10045.4.3.2": "sha256",
  "1.2.840.10045.4.3.3": "sha384",
  "1.2.840.10045.4.3.4": "sha512",
  "1.3.101.112": null,
};

function hasValidSignature(request: CertificationRequest): boolean {
  const { certificationRequestInfo: info, certificationRequestInfoRaw: raw, signature, signatureAlgorithm } = request;
  const digest = digests[signatureAlgorithm.algorithm];
  if (digest === undefined || raw === undefined) return false;
  try {
    const der = Buffer.from(AsnConvert.serialize(info.subjectPKInfo));
    const key = createPublicKey({ key: der, format: "der", type: "spki" });
    return verify(digest, Buffer.from(raw), key, Buffer.from(signature));
  } catch {
    return false; // an unsupported key type
  }
}

function contentsOf({ subject, alternativeNames: names }: VerifiedRequest): CertificateRequest {
  const { commonName, organizations, attributes } = subject;
  const others = attributes.filter(({ type }) => type !== attributeTypes.organization);
  const isPlainSubject = others.length <= 1 && others.every(({ type }) => type === attributeTypes.commonName);
  return {
    commonName,
    organizations,
    hasOtherNames: !isPlainSubject || !names.every(isKubernetesName),
    dnsNames: names.flatMap(({ dNSName }) => dNSName ?? []),
    addresses: names.flatMap(({ iPAddress }) => iPAddress ?? []),
    emails: names.flatMap(({ rfc822Name }) => rfc822Name ?? []),
    uris: names.flatMap(({ uniformResourceIdentifier }) => uniformResourceIdentifier ?? []),
  };
}

function alternativeNamesIn(request: CertificationRequest): readonly GeneralName[] {
  return [...(request.certificationRequestInfo.attributes ?? [])]
    .filter(({ type }) => type === extensionRequestType)
    .flatMap(({ values }) => values.flatMap((value) => [...AsnConvert.parse(value, Extensions)]))
    .filter(({ extnID }) => extnID === id_ce_subjectAltName)
    .flatMap(({ extnValue }) => [...AsnConvert.parse(extnValue, SubjectAlternativeName)]);
}

/** The kinds of alternative name that Kubernetes uses. Others are not signed. */
function isKubernetesName({ dNSName, iPAddress, rfc822Name, uniformResourceIdentifier }: GeneralName): boolean {
  return (dNSName ?? iPAddress ?? rfc822Name ?? uniformResourceIdentifier) !== undefined;
}

function issue(files: AuthorityFiles, order: CertificateOrder): string {
  const { issuer, key } = readCa(files);
  const request = readRequest(order.request);
  const subject = nameToSign(request.subject);
  const names = request.alternativeNames.filter(isKubernetesName);
  const parent = AsnConvert.parse(issuer.raw, Certificate).tbsCertificate;
  const notAfterMs = Math.min(order.notAfterMs, Date.parse(issuer.validTo));
  const body = new TBSCertificate({
    version: Version.v3,
    serialNumber: serialNumber(),
    signature: algorithmOf(key).identifier,
    issuer: parent.subject,
    validity: new Validity({ notBefore: new Date(order.notBeforeMs), notAfter: new Date(notAfterMs) }),
    subject,
    subjectPublicKeyInfo: request.publicKey,
    extensions: new Extensions(extensionsOf(order, { parent, subject, names })),
  });
  return signedCertificate(body, key);
}

const certificateBlock = /-----BEGIN CERTIFICATE-----[\s\S]+?-----END CERTIFICATE-----/g;

function readCa({ certificate, key }: AuthorityFiles): {
  readonly issuer: X509Certificate;
  readonly key: KeyObject;
} {
  try {
    const own = createPrivateKey(key());
    const text = certificate();
    const all = (text.match(certificateBlock) ?? [text]).map((one) => new X509Certificate(one));
    const issuer = all.find((one) => one.checkPrivateKey(own)) ?? (all[0] as X509Certificate);
    if (!issuer.ca) throw new Error("the certificate is not a CA certificate");
    if (!issuer.checkPrivateKey(own)) throw new Error("the key is not that of the certificate");
    return { issuer, key: own };
  } catch (error) {
    throw new AppError("certificate.no-authority", `no certificates can be signed: ${messageOf(error)}`, {
      cause: error,
    });
  }
}

type Parts = { readonly parent: TBSCertificate; readonly subject: Name; readonly names: readonly GeneralName[] };

function extensionsOf({ usages }: CertificateOrder, { parent, subject, names }: Parts): Extension[] {
  const extension = (extnID: string, value: unknown, critical = false): Extension =>
    new Extension({ extnID, critical, extnValue: new OctetString(AsnConvert.serialize(value)) });
  const bits = keyUsageBits(usages);
  const extended = extendedUsages(usages);
  const identifier = [...(parent.extensions ?? [])].find(({ extnID }) => extnID === id_ce_subjectKeyIdentifier);
  return [
    ...(bits === 0 ? [] : [extension(id_ce_keyUsage, new KeyUsage(bits), true)]),
    ...(extended.length === 0 ? [] : [extension(id_ce_extKeyUsage, new ExtendedKeyUsage([...extended]))]),
    extension(id_ce_basicConstraints, new BasicConstraints({ cA: false }), true),
    ...(identifier === undefined
      ? []
      : [
          extension(
            id_ce_authorityKeyIdentifier,
            new AuthorityKeyIdentifier({
              keyIdentifier: new KeyIdentifier(AsnConvert.parse(identifier.extnValue, SubjectKeyIdentifier)),
            }),
          ),
        ]),
    // Without a subject the alternative names are the only name.
    ...(names.length === 0
      ? []
      : [extension(id_ce_subjectAltName, new SubjectAlternativeName([...names]), subject.length === 0)]),
  ];
}
