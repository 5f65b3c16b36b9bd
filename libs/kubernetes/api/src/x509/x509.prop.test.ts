// Tests that certificates and requests are read correctly, and that damaged ones never cause an exception.
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { pemBlocks, pemCertificates } from "@keelson/base";
import { caCertificate, nodeRequests } from "../../testing/certificates.ts";
import { keyTypeOf, parseCertificate, parseCertificateRequest } from "./x509.ts";

const [certificate, request] = pemBlocks(caCertificate + nodeRequests.n1).map(({ bytes }) => bytes) as [
  Uint8Array,
  Uint8Array,
];

test("a certificate and a request for the same key", () => {
  const parsed = parseCertificate(certificate);
  expect(parsed).toMatchObject({
    isCa: true,
    dnsNames: ["a.test"],
    publicKey: parseCertificateRequest(request)?.publicKey,
  });
  // The start is a UTCTime and the end a GeneralizedTime.
  expect((parsed?.notAfterMs ?? 0) - (parsed?.notBeforeMs ?? 0)).toBe(36_500 * 86_400_000);
  expect(keyTypeOf(parsed?.publicKey ?? request)).toBe("ED25519");
  expect([parseCertificate(request), parseCertificateRequest(certificate)]).toEqual([undefined, undefined]);
});

test("text around blocks, headers, line endings and other blocks are dropped", () => {
  const withHeader = caCertificate.replace("-----\n", "-----\nName: x\n\n").replaceAll("\n", "\r\n");
  expect(pemCertificates(`comment\n${nodeRequests.n1}-----BEGIN CERTIFICATE-----\n${withHeader}end`)).toEqual([
    caCertificate,
  ]);
});

test("a truncated input is rejected, and a changed one does not throw", async () => {
  const damage = fc.tuple(fc.constantFrom(certificate, request), fc.nat(), fc.nat(255));
  const check = ([der, position, byte]: [Uint8Array, number, number]): void => {
    const at = position % der.length;
    expect(parseCertificate(der.subarray(0, at)) ?? parseCertificateRequest(der.subarray(0, at))).toBeUndefined();
    const changed = der.with(at, byte);
    keyTypeOf((parseCertificate(changed) ?? parseCertificateRequest(changed))?.publicKey ?? changed);
  };
  await fc.assert(fc.property(damage, check), { seed: 1, numRuns: 2_000 });
});
