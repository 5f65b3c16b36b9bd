// Generates subjects that a reader could misread, and certificates and requests with exactly those bytes. The DER is written
// here, because libraries would tidy it.
import { createPrivateKey, generateKeyPairSync, randomBytes, sign, X509Certificate } from "node:crypto";
import { membersOf, type Prng, sequenceIn } from "@keelson/base";
import type { KeyPair } from "@keelson/pki";

/** The contents of each object identifier's encoding. */
const types = {
  CN: [0x55, 4, 3],
  O: [0x55, 4, 10],
  OU: [0x55, 4, 11],
  C: [0x55, 4, 6],
  email: [0x2a, 0x86, 0x48, 0x86, 0xf7, 0x0d, 1, 9, 1],
  UID: [0x2b, 6, 1, 4, 1, 0x83, 0xc2, 0x53, 2],
};

const encodings = { utf8: 0x0c, printable: 0x13, teletex: 0x14, ia5: 0x16, bmp: 0x1e };

export type Attribute = readonly [type: keyof typeof types, value: string, encoding?: keyof typeof encodings];

/** Each inner list is one relative distinguished name. */
export type RawSubject = readonly (readonly Attribute[])[];

export const names = [
  "root",
  "alice",
  "Alice",
  "alice ",
  "\ufeffalice",
  "alice\0root",
  "josé",
  "josÃ©",
  "名前",
  "interns, finance",
  "CN=ops,OU=groups",
  "a\nCN=root",
  "a+b",
  '"root"',
  "system:masters",
  "system:nodes",
  "system:node:n1",
];

export function generateSubject(prng: Prng): RawSubject {
  const attribute = (): Attribute => {
    const value = prng.chance(0.05) ? "" : prng.pick(names);
    // Go reads a TeletexString beyond ASCII as Latin-1 since 1.25, and as UTF-8 before.
    const teletex = /^[ -~]*$/.test(value) ? (["teletex"] as const) : [];
    const encoding = prng.chance(0.6) ? "utf8" : prng.pick(["printable", "ia5", "bmp", "bmp", ...teletex] as const);
    return [prng.pick(["CN", "CN", "CN", "CN", "O", "O", "O", "OU", "C", "email"] as const), value, encoding];
  };
  return Array.from({ length: 1 + prng.below(4) }, () =>
    prng.chance(0.2) ? [attribute(), attribute()] : [attribute()],
  );
}

/** From text such as `O=system:nodes/CN=alice`. */
export function subjectOf(text: string): RawSubject {
  return text.split("/").map((part) => [part.split(/=(.*)/s, 2) as unknown as Attribute]);
}

const leaf = generateKeyPairSync("ec", { namedCurve: "P-256" });
const publicKey = leaf.publicKey.export({ type: "spki", format: "der" });
const ecdsaWithSha256 = element(0x30, element(6, Buffer.from([0x2a, 0x86, 0x48, 0xce, 0x3d, 4, 3, 2])));

/** The CA's key must be an ECDSA key. */
export function certificateFor(subject: RawSubject, ca: KeyPair): KeyPair {
  const [, , , , validity, issuer] = membersOf(sequenceIn(new X509Certificate(ca.certificate).raw)[0]);
  const version = element(0xa0, element(2, Buffer.from([2])));
  const serial = element(2, Buffer.from([1]), randomBytes(8));
  const fields = [issuer?.bytes ?? Buffer.of(), validity?.bytes ?? Buffer.of(), encodeSubject(subject), publicKey];
  const body = element(0x30, version, serial, ecdsaWithSha256, ...fields);
  return {
    certificate: signedPem("CERTIFICATE", body, sign("sha256", body, createPrivateKey(ca.key))),
    key: leaf.privateKey.export({ type: "pkcs8", format: "pem" }).toString(),
  };
}

/** `attributes` are the encoded attributes of the request, such as its extensions. */
export function requestFor(subject: RawSubject, ...attributes: readonly Uint8Array[]): string {
  const body = element(0x30, element(2, Buffer.of(0)), encodeSubject(subject), publicKey, element(0xa0, ...attributes));
  return signedPem("CERTIFICATE REQUEST", body, sign("sha256", body, leaf.privateKey));
}

export function element(tag: number, ...parts: readonly Uint8Array[]): Buffer {
  const content = Buffer.concat(parts);
  const { length } = content;
  const size = length < 0x80 ? [length] : length < 0x100 ? [0x81, length] : [0x82, length >> 8, length & 0xff];
  return Buffer.concat([Buffer.of(tag, ...size), content]);
}

function encodeSubject(subject: RawSubject): Buffer {
  const encode = ([type, value, encoding = "utf8"]: Attribute): Buffer => {
    const bytes = encoding === "bmp" ? Buffer.from(value, "utf16le").swap16() : Buffer.from(value);
    return element(0x30, element(6, Buffer.from(types[type])), element(encodings[encoding], bytes));
  };
  return element(0x30, ...subject.map((set) => element(0x31, ...set.map(encode))));
}

function signedPem(type: string, body: Buffer, signature: Buffer): string {
  const der = element(0x30, body, ecdsaWithSha256, element(3, Buffer.of(0), signature));
  return `-----BEGIN ${type}-----\n${der.toString("base64").replaceAll(/.{1,64}/g, "$&\n")}-----END ${type}-----\n`;
}
