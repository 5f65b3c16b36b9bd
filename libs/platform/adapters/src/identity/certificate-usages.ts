// Maps the usages of a CertificateSigningRequest to X.509 key usage bits and extended key usage OIDs.
import { KeyUsageFlags } from "@peculiar/asn1-x509";

const keyUsages: Readonly<Record<string, number>> = {
  signing: KeyUsageFlags.digitalSignature,
  "digital signature": KeyUsageFlags.digitalSignature,
  "content commitment": KeyUsageFlags.nonRepudiation,
  "key encipherment": KeyUsageFlags.keyEncipherment,
  "key agreement": KeyUsageFlags.keyAgreement,
  "data encipherment": KeyUsageFlags.dataEncipherment,
  "cert sign": KeyUsageFlags.keyCertSign,
  "crl sign": KeyUsageFlags.cRLSign,
  "encipher only": KeyUsageFlags.encipherOnly,
  "decipher only": KeyUsageFlags.decipherOnly,
};

const purpose = (last: number): string => `1.3.6.1.5.5.7.3.${last}`;

const extended: Readonly<Record<string, string>> = {
  any: "2.5.29.37.0",
  "server auth": purpose(1),
  "client auth": purpose(2),
  "code signing": purpose(3),
  "email protection": purpose(4),
  "s/mime": purpose(4),
  "ipsec end system": purpose(5),
  "ipsec tunnel": purpose(6),
  "ipsec user": purpose(7),
  timestamping: purpose(8),
  "ocsp signing": purpose(9),
  "microsoft sgc": "1.3.6.1.4.1.311.10.3.3",
  "netscape sgc": "2.16.840.1.113730.4.1",
};

export function keyUsageBits(usages: readonly string[]): number {
  return usages.reduce((bits, usage) => bits | (keyUsages[usage] ?? 0), 0);
}

export function extendedUsages(usages: readonly string[]): readonly string[] {
  return [...new Set(usages.flatMap((usage) => extended[usage] ?? []))].sort();
}
