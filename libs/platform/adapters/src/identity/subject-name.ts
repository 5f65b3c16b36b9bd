// Encodes the subject of a certificate request, or of a certificate that is issued for one.
import { attributeTypes, isPrintableString, type Subject } from "@keelson/base";
import { AttributeTypeAndValue, AttributeValue, Name, RelativeDistinguishedName } from "@peculiar/asn1-x509";

/** Serial number, country, locality, province, street, organization, organizational unit and postal code: what upstream's signer copies. */
const copiedTypes: ReadonlySet<string> = new Set([5, 6, 7, 8, 9, 10, 11, 17].map((last) => `2.5.4.${last}`));

/**
 * The subject is encoded again from what was read, and never copied. So the certificate has only the common name that was checked,
 * and no attribute, such as a UID, to which its holder could give a meaning.
 */
export function nameToSign({ commonName, attributes }: Omit<Subject, "organizations">): Name {
  const copied = attributes.filter(({ type }) => copiedTypes.has(type));
  const all = commonName === "" ? copied : [...copied, { type: attributeTypes.commonName, value: commonName }];
  return new Name(
    all.map(({ type, value }) => {
      const encoded = new AttributeValue(isPrintableString(value) ? { printableString: value } : { utf8String: value });
      return new RelativeDistinguishedName([new AttributeTypeAndValue({ type, value: encoded })]);
    }),
  );
}
