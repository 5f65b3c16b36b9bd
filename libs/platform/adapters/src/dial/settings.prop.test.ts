// Proves that no text around a bundle's certificates hides them, and that no entry of NO_PROXY disturbs the others.
import { X509Certificate } from "node:crypto";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { createSelfSigned } from "../identity/self-signed.ts";
import { proxyFor } from "./proxy-choice.ts";
import { readCertificates } from "./roots.ts";

const options = { seed: 1, numRuns: 200 };
const textOf = (...pieces: readonly string[]): fc.Arbitrary<string> =>
  fc.string({ unit: fc.constantFrom(...pieces), maxLength: 8 });

test("a certificate on lines of its own is found, whatever surrounds it", async () => {
  const { certificate } = createSelfSigned({ organization: "a", hosts: [], validMs: 1_000 });
  const junk = textOf("-----BEGIN CERTIFICATE-----\n", "-----END CERTIFICATE-----\n", "AAAA\n", "-", "\r\n", "é", " ");
  const expected = [new X509Certificate(certificate).fingerprint256];
  await fc.assert(
    fc.property(junk, junk, (before, after) => {
      const found = readCertificates(`${before}\n${certificate}\n${after}`);
      expect(found.map(({ fingerprint256 }) => fingerprint256)).toEqual(expected);
    }),
    options,
  );
});

test("a malformed entry of NO_PROXY exempts nothing else, and does not hide the next", async () => {
  const entry = textOf("fe80::1", "fe80::1%eth0", "10.0.0.1", "/", "/64", "/999", ":", "[", "]", ".", "b", " ", "é");
  const servers = fc.constantFrom("a.test", "192.0.2.1", "[2001:db8::1]");
  await fc.assert(
    fc.property(entry, servers, (NO_PROXY, host) => {
      const choose = (list: string): string | undefined =>
        proxyFor(new URL(`https://${host}`), "environment", { HTTPS_PROXY: "p:1", NO_PROXY: list })?.host;
      expect(choose(NO_PROXY)).toBe("p:1");
      expect(choose(`${NO_PROXY},${host}:443`)).toBeUndefined();
    }),
    options,
  );
});
