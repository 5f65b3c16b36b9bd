// Reads the subject of a certificate or of a certificate request. This is the only reader: authentication, admission, the
// approvers and the signer all use it, so that a request cannot name one user when it is checked and another when it is used.
// It follows Go's crypto/x509, and so agrees with kube-apiserver and etcd.
import { strictText } from "./bytes.ts";
import { type DerElement, derElements, membersOf, oidOf, sequenceIn, tags } from "./der.ts";

export type SubjectAttribute = {
  /** An object identifier in dotted form. */
  readonly type: string;
  readonly value: string;
};

export type Subject = {
  /** The user's name: the last common name, or empty if there is none. */
  readonly commonName: string;
  /** The user's groups. */
  readonly organizations: readonly string[];
  /** All attributes in the order of their encoding, including those above. */
  readonly attributes: readonly SubjectAttribute[];
};

export const attributeTypes = {
  commonName: "2.5.4.3",
  organization: "2.5.4.10",
  /** Kubernetes' attribute for a user's UID. */
  uid: "1.3.6.1.4.1.57683.2",
} as const;

/** The subject of a DER-encoded certificate (RFC 5280); undefined if it is malformed. */
export function subjectOfCertificate(der: Uint8Array): Subject | undefined {
  const fields = membersOf(sequenceIn(der)[0]);
  const hasVersion = fields[0]?.tag === tags.certificateVersion;
  return readName(fields[hasVersion ? 5 : 4]);
}

/** The subject of a DER-encoded certificate request (RFC 2986); undefined if it is malformed. */
export function subjectOfRequest(der: Uint8Array): Subject | undefined {
  return readName(membersOf(sequenceIn(der)[0])[1]);
}

export function attributeValues(attributes: readonly SubjectAttribute[], type: string): readonly string[] {
  return attributes.filter((attribute) => attribute.type === type).map(({ value }) => value);
}

/** Whether the text can be encoded as an ASN.1 PrintableString. */
export function isPrintableString(value: string): boolean {
  return /^[A-Za-z0-9 '()+,./:=?-]*$/.test(value);
}

/** A name is a SEQUENCE of SETs of attributes. If any part is malformed, none of it counts. */
function readName(name: DerElement | undefined): Subject | undefined {
  const sets = childrenOf(name, tags.sequence);
  if (sets === undefined) return undefined;
  const attributes: SubjectAttribute[] = [];
  for (const set of sets) {
    const members = childrenOf(set, tags.set);
    if (members === undefined) return undefined;
    for (const member of members) {
      const attribute = readAttribute(member);
      if (attribute === undefined) return undefined;
      attributes.push(attribute);
    }
  }
  return {
    commonName: attributeValues(attributes, attributeTypes.commonName).at(-1) ?? "",
    organizations: attributeValues(attributes, attributeTypes.organization),
    attributes,
  };
}

/** Unlike `membersOf`, this tells an empty element from a malformed one. */
function childrenOf(element: DerElement | undefined, tag: number): readonly DerElement[] | undefined {
  if (element?.tag !== tag) return undefined;
  const children = derElements(element.content);
  return children.length === 0 && element.content.length > 0 ? undefined : children;
}

function readAttribute(attribute: DerElement): SubjectAttribute | undefined {
  const [identifier, encoded, ...rest] = membersOf(attribute);
  const type = oidOf(identifier);
  if (type === "" || encoded === undefined || rest.length > 0) return undefined;
  const value = readString(encoded);
  return value === undefined ? undefined : { type, value };
}

/** Undefined for a type that Go does not take in a certificate, and for contents that the type forbids. */
function readString({ tag, content }: DerElement): string | undefined {
  if (tag === tags.utf8String) return strictText(content);
  if (tag === tags.bmpString) return readBmpString(content);
  const latin1 = Array.from(content, (byte) => String.fromCharCode(byte)).join("");
  switch (tag) {
    case tags.teletexString:
      return latin1;
    case tags.printableString:
      // Certificates in use have these two characters, although the standard forbids them.
      return isPrintableString(latin1.replaceAll(/[*&]/g, "")) ? latin1 : undefined;
    case tags.ia5String:
      return content.every((byte) => byte < 0x80) ? latin1 : undefined;
    case tags.numericString:
      return /^[0-9 ]*$/.test(latin1) ? latin1 : undefined;
    default:
      return undefined;
  }
}

/** UCS-2, big-endian, so without surrogates or noncharacters. One terminating zero is dropped. */
function readBmpString(content: Uint8Array): string | undefined {
  if (content.length % 2 !== 0) return undefined;
  const view = new DataView(content.buffer, content.byteOffset, content.byteLength);
  const units = Array.from({ length: content.length / 2 }, (_, index) => view.getUint16(2 * index));
  if (units.at(-1) === 0) units.pop();
  const isForbidden = (unit: number): boolean =>
    (unit >= 0xd800 && unit <= 0xdfff) || (unit >= 0xfdd0 && unit <= 0xfdef) || unit >= 0xfffe;
  return units.some(isForbidden) ? undefined : units.map((unit) => String.fromCharCode(unit)).join("");
}
