// Reads certificate revocation lists in DER, as etcd expects, or PEM. As in etcd, only the serial numbers are used: the
// list's expiry and issuer are not checked.
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { AppError, messageOf } from "@keelson/base";

const derSequence = 0x30;

/**
 * Serial numbers in upper-case hex without leading zeros; undefined when the file cannot be read. Throws AppError
 * `net.bad-certificate` when it is no revocation list.
 */
export function readRevocationList(path: string): readonly string[] | undefined {
  let bytes: Uint8Array<ArrayBuffer>;
  try {
    bytes = new Uint8Array(readFileSync(path));
  } catch {
    return undefined; // the caller refuses to start, or keeps the list that it has
  }
  try {
    const lists = bytes[0] === derSequence ? [bytes] : pemBlocks(new TextDecoder().decode(bytes));
    if (lists.length === 0) throw new Error("it is neither DER nor PEM");
    return lists.flatMap(serialsOf);
  } catch (error) {
    const text = `${path} is no list of revoked certificates: ${messageOf(error)}`;
    throw new AppError("net.bad-certificate", text, { cause: error });
  }
}

function pemBlocks(text: string): Uint8Array<ArrayBuffer>[] {
  const blocks = text.matchAll(/-----BEGIN (?:X509 )?CRL-----([\sA-Za-z0-9+/=]*)-----END (?:X509 )?CRL-----/g);
  return [...blocks].map(([, body = ""]) => new Uint8Array(Buffer.from(body, "base64")));
}

function serialsOf(der: Uint8Array<ArrayBuffer>): string[] {
  // Loaded lazily to keep startup fast, since most servers have no list.
  const load = createRequire(import.meta.url);
  const { CertificateList } = load("@peculiar/asn1-x509") as typeof import("@peculiar/asn1-x509");
  const { AsnConvert } = load("@peculiar/asn1-schema") as typeof import("@peculiar/asn1-schema");
  const { revokedCertificates = [] } = AsnConvert.parse(der, CertificateList).tbsCertList;
  return revokedCertificates.map(({ userCertificate }) => plainSerial(Buffer.from(userCertificate).toString("hex")));
}

/** Normalizes a serial number, so that those of lists and certificates compare equal. */
export function plainSerial(hex: string): string {
  return hex.toUpperCase().replace(/^0+(?=.)/, "");
}
