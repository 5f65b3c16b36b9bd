// The parts of X.509 certificates (RFC 5280) and certificate requests (RFC 2986) that validation reads. Nothing here
// verifies a signature.
import {
  type DerElement,
  derElements,
  membersOf,
  oidOf,
  sequenceIn,
  type Subject,
  subjectOfRequest,
  tags,
  text,
} from "@keelson/base";
import { parseTime } from "../values/time.ts";

export type Certificate = {
  /** The DER of the SubjectPublicKeyInfo. */
  readonly publicKey: Uint8Array;
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
  readonly isCa: boolean;
  readonly dnsNames: readonly string[];
};

export type CertificateRequest = {
  readonly subject: Subject;
  /** The DER of the SubjectPublicKeyInfo. */
  readonly publicKey: Uint8Array;
  readonly signed: Uint8Array;
  /** Object identifier of the signature algorithm. */
  readonly algorithm: string;
  readonly signature: Uint8Array;
};

const [extensionsTag, dnsNameTag] = [0xa3, 0x82];
const [basicConstraints, subjectAltName] = ["2.5.29.19", "2.5.29.17"];

/** Undefined if the bytes are not a certificate. */
export function parseCertificate(der: Uint8Array): Certificate | undefined {
  const fields = membersOf(signedParts(der)?.body);
  const [serial, , , validity, subject, key, ...rest] =
    fields[0]?.tag === tags.certificateVersion ? fields.slice(1) : fields;
  const [notBeforeMs, notAfterMs] = membersOf(validity).map(timeOf);
  if (serial?.tag !== tags.integer || subject?.tag !== tags.sequence || !isPublicKey(key)) return undefined;
  if (notBeforeMs === undefined || notAfterMs === undefined) return undefined;
  const extensions = sequenceIn(rest.find(({ tag }) => tag === extensionsTag)?.content).map(membersOf);
  const extension = (oid: string): DerElement[] =>
    sequenceIn(extensions.find(([id]) => oidOf(id) === oid)?.at(-1)?.content);
  const [caFlag] = extension(basicConstraints);
  return {
    publicKey: key.bytes,
    notBeforeMs,
    notAfterMs,
    isCa: caFlag?.tag === tags.boolean && caFlag.content[0] === 0xff,
    dnsNames: extension(subjectAltName).flatMap(({ tag, content }) => (tag === dnsNameTag ? [text(content)] : [])),
  };
}

/** Undefined if the bytes are not a PKCS #10 request. */
export function parseCertificateRequest(der: Uint8Array): CertificateRequest | undefined {
  const parts = signedParts(der);
  const [version, , key] = membersOf(parts?.body);
  const subject = subjectOfRequest(der);
  if (parts === undefined || version?.tag !== tags.integer || subject === undefined || !isPublicKey(key))
    return undefined;
  const { body, algorithm, signature } = parts;
  return { subject, publicKey: key.bytes, signed: body.bytes, algorithm, signature };
}

const curves: ReadonlyMap<string, string> = new Map([
  ["1.2.840.10045.3.1.7", "ECDSAP256"],
  ["1.3.132.0.34", "ECDSAP384"],
  ["1.3.132.0.35", "ECDSAP521"],
]);

/** The key's type as a pod certificate's `keyType` spells it, such as RSA3072; undefined for another algorithm or curve. */
export function keyTypeOf(publicKey: Uint8Array): string | undefined {
  const [identifier, bits] = sequenceIn(publicKey);
  const [algorithm, parameters] = membersOf(identifier).map(oidOf);
  if (algorithm === "1.3.101.112") return "ED25519";
  if (algorithm === "1.2.840.10045.2.1") return curves.get(parameters ?? "");
  const modulus = sequenceIn(bits?.content.subarray(1))[0]?.content;
  if (algorithm !== "1.2.840.113549.1.1.1" || modulus === undefined) return undefined;
  return `RSA${8 * (modulus.length - (modulus[0] === 0 ? 1 : 0))}`;
}

/** The outer structure that certificates and requests share. */
function signedParts(der: Uint8Array): { body: DerElement; algorithm: string; signature: Uint8Array } | undefined {
  const [body, identifier, signature, ...rest] = sequenceIn(der);
  const algorithm = oidOf(membersOf(identifier)[0]);
  if (body === undefined || algorithm === "" || signature?.tag !== tags.bitString || rest.length > 0) return undefined;
  // A bit string starts with its number of unused bits.
  return { body, algorithm, signature: signature.content.subarray(1) };
}

function isPublicKey(element: DerElement | undefined): element is DerElement {
  const [identifier, bits] = element?.tag === tags.sequence ? derElements(element.content) : [];
  return oidOf(membersOf(identifier)[0]) !== "" && bits?.tag === tags.bitString;
}

function timeOf({ tag, content }: DerElement): number | undefined {
  if (tag !== tags.utcTime && tag !== tags.generalizedTime) return undefined;
  const digits = text(content);
  const century = tag === tags.generalizedTime ? "" : digits < "50" ? "20" : "19";
  return parseTime(`${century}${digits}`.replace(/^(\d{4})(\d\d)(\d\d)(\d\d)(\d\d)(\d\d)Z$/, "$1-$2-$3T$4:$5:$6Z"));
}
