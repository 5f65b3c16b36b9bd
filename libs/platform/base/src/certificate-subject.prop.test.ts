// Proves that a subject is read as it was encoded, and that a malformed one names nobody.
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { attributeTypes, subjectOfCertificate, subjectOfRequest } from "./certificate-subject.ts";

function element(tag: number, ...parts: Uint8Array[]): Buffer {
  const content = Buffer.concat(parts);
  return Buffer.concat([Buffer.of(tag, 0x82, content.length >> 8, content.length & 0xff), content]);
}

const commonName = Buffer.of(0x55, 4, 3);
const organization = Buffer.of(0x55, 4, 10);
const attribute = (type: Buffer, value: Buffer) => element(0x31, element(0x30, element(6, type), value));
const utf8String = (value: string) => element(0x0c, Buffer.from(value));
const requestWith = (...sets: Buffer[]) =>
  element(0x30, element(0x30, element(2, Buffer.of(0)), element(0x30, ...sets)));

const attributes = fc.array(fc.tuple(fc.constantFrom(commonName, organization), fc.string({ unit: "binary" })));
const encode = (all: [Buffer, string][]) => all.map(([type, value]) => attribute(type, utf8String(value)));

test("the user is the last common name, and the groups are all organizations", async () => {
  await fc.assert(
    fc.property(attributes, fc.boolean(), (all, hasVersion) => {
      const valuesOf = (wanted: Buffer) => all.flatMap(([type, value]) => (type === wanted ? [value] : []));
      const expected = { commonName: valuesOf(commonName).at(-1) ?? "", organizations: valuesOf(organization) };
      expect(subjectOfRequest(requestWith(...encode(all)))).toMatchObject(expected);
      const issuer = element(0x30, attribute(commonName, utf8String("ca")));
      const before = [...(hasVersion ? [element(0xa0)] : []), element(2), element(0x30), issuer, element(0x30)];
      const certificate = element(0x30, element(0x30, ...before, element(0x30, ...encode(all))));
      expect(subjectOfCertificate(certificate)).toMatchObject(expected);
    }),
  );
});

test("a truncated request names nobody, and a changed one does not throw", async () => {
  await fc.assert(
    fc.property(attributes, fc.nat(), fc.nat(255), (all, position, byte) => {
      const request = new Uint8Array(requestWith(...encode(all)));
      const at = position % request.length;
      expect(subjectOfRequest(request.subarray(0, at))).toBeUndefined();
      subjectOfRequest(request.with(at, byte));
    }),
    { numRuns: 500 },
  );
});

test.each<[string, Buffer, string | undefined]>([
  ["a BMPString with a terminator", element(0x1e, Buffer.from("006100e90000", "hex")), "aé"],
  ["a BMPString with a surrogate", element(0x1e, Buffer.from("d83dde00", "hex")), undefined],
  ["a TeletexString", element(0x14, Buffer.of(0x61, 0xe9)), "aé"],
  ["a PrintableString with a wildcard", element(0x13, Buffer.from("*.a&b")), "*.a&b"],
  ["a PrintableString with a forbidden character", element(0x13, Buffer.from("a@b")), undefined],
  ["a UTF8String with a byte order mark", utf8String("\ufeffa"), "\ufeffa"],
  ["a UTF8String that is not UTF-8", element(0x0c, Buffer.of(0xe9)), undefined],
  ["a constructed string", element(0x2c, utf8String("a")), undefined],
  ["a UniversalString", element(0x1c, Buffer.of(0, 0, 0, 0x61)), undefined],
])("%s", (_what, value, expected) => {
  const request = requestWith(attribute(commonName, utf8String("root")), attribute(commonName, value));
  expect(subjectOfRequest(request)?.attributes.at(-1)).toEqual(
    expected === undefined ? undefined : { type: attributeTypes.commonName, value: expected },
  );
});

test("an object identifier has only one encoding", () => {
  for (const type of [Buffer.of(0x55, 4, 0x80, 3), Buffer.of(0x55, 4, 3, 0x81)])
    expect(subjectOfRequest(requestWith(attribute(type, utf8String("root"))))).toBeUndefined();
});
