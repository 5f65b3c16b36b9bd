// Certificates with any combination of properties, valid or not.
import "reflect-metadata";
import { KeyObject, randomBytes, type webcrypto } from "node:crypto";
import { isIP } from "node:net";
import * as x509 from "@peculiar/x509";

export type Issued = {
  readonly subject: string;
  readonly certificate: string;
  readonly key: string;
  readonly keys: webcrypto.CryptoKeyPair;
  /** With the certificates of its issuers, except the root; empty if it is self-signed. */
  readonly chain: string;
};

export type Order = {
  readonly subject?: string;
  /** Self-signed without one. */
  readonly issuer?: Issued;
  /** The subject alternative names; by default `localhost` and `127.0.0.1`, and none for a CA. */
  readonly names?: readonly string[];
  /** Without it, the certificate has no basic constraints. */
  readonly isCa?: boolean;
  readonly pathLength?: number;
  readonly usages?: x509.KeyUsageFlags;
  readonly purposes?: readonly string[];
  readonly extension?: x509.Extension;
  /** The period of validity, in hours from now. */
  readonly hours?: readonly [number, number];
  readonly keys?: webcrypto.CryptoKeyPair;
  readonly hash?: string;
};

export async function issue(order: Order = {}): Promise<Issued> {
  const { issuer, subject = `CN=${randomBytes(4).toString("hex")}`, hours: [from, to] = [-1, 1] } = order;
  const keys = order.keys ?? (await newKeys({ name: "ECDSA", namedCurve: "P-256" }));
  const signingKey = (issuer?.keys ?? keys).privateKey;
  const made = await x509.X509CertificateGenerator.create({
    subject,
    issuer: issuer?.subject ?? subject,
    notBefore: new Date(Date.now() + from * 3_600_000),
    notAfter: new Date(Date.now() + to * 3_600_000),
    publicKey: keys.publicKey,
    signingKey,
    signingAlgorithm: { name: signingKey.algorithm.name, hash: order.hash ?? "SHA-256" },
    extensions: extensionsOf(order),
  });
  const certificate = `${made.toString("pem")}\n`;
  const key = KeyObject.from(keys.privateKey).export({ type: "pkcs8", format: "pem" }).toString();

  const chain = issuer === undefined ? "" : certificate + issuer.chain;
  return { subject, certificate, key, keys, chain };
}

export function rsaKeys(modulusLength: number): Promise<webcrypto.CryptoKeyPair> {
  return newKeys({ name: "RSASSA-PKCS1-v1_5", modulusLength, publicExponent: Uint8Array.of(1, 0, 1), hash: "SHA-256" });
}

export async function newKeys(
  algorithm: webcrypto.EcKeyGenParams | webcrypto.RsaHashedKeyGenParams | webcrypto.Algorithm,
): Promise<webcrypto.CryptoKeyPair> {
  return (await crypto.subtle.generateKey(algorithm, true, ["sign", "verify"])) as webcrypto.CryptoKeyPair;
}

/** Name constraints that permit one domain, which has at most 100 characters. */
export function onlyDomain(domain: string): x509.Extension {
  const wrap = (tag: number, content: Buffer): Buffer => Buffer.concat([Buffer.of(tag, content.length), content]);
  const der = wrap(0x30, wrap(0xa0, wrap(0x30, wrap(0x82, Buffer.from(domain)))));
  return new x509.Extension("2.5.29.30", true, new Uint8Array(der));
}

function extensionsOf(order: Order): x509.Extension[] {
  const { isCa, pathLength, usages, purposes, extension } = order;
  const names = (order.names ?? (isCa === true ? [] : ["localhost", "127.0.0.1"])).map((value) => ({
    type: isIP(value) === 0 ? ("dns" as const) : ("ip" as const),
    value,
  }));
  return [
    names.length > 0 ? new x509.SubjectAlternativeNameExtension(names) : undefined,
    isCa === undefined ? undefined : new x509.BasicConstraintsExtension(isCa, pathLength, true),
    usages === undefined ? undefined : new x509.KeyUsagesExtension(usages, true),
    purposes === undefined ? undefined : new x509.ExtendedKeyUsageExtension([...purposes]),
    extension,
  ].filter((one) => one !== undefined);
}
