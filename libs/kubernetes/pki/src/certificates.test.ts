// Proves that certificates are renewed in time and not before, whatever the clock says, that external ones are left alone, and
// that the administrator is warned.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { createCa, issueCertificate } from "./x509.ts";
import { type Certificates, renewDue } from "./certificates.ts";
import { clusterCertificates, ensureClusterPki } from "../../../installer/local/src/cluster-pki.ts";
import { certificateProblems, certificateWarnings, expirationsOf } from "./expirations.ts";

const dayMs = 86_400_000;
const startMs = Date.UTC(2030, 0, 1);

let directory: string;
let certificates: Certificates;
const path = (name: string): string => join(directory, name);

beforeEach(async () => {
  directory = mkdtempSync(join(tmpdir(), "keelson-pki-"));
  certificates = clusterCertificates(path, []);
  await ensureClusterPki(path, [], undefined, startMs);
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

test("certificates are renewed when two thirds of their life are over", async () => {
  expect(await renewDue(certificates, startMs + 242 * dayMs)).toEqual([]);
  expect(await renewDue(certificates, startMs + 244 * dayMs)).toHaveLength(certificates.held.length);
  const ends = expirationsOf(certificates).certificates.map(({ endsMs }) => endsMs);
  expect(new Set(ends)).toEqual(new Set([startMs + (244 + 365) * dayMs]));
  expect(certificateWarnings(certificates, startMs + 244 * dayMs)).toEqual([]);
});

test("a certificate without its own key, or of another name, is reissued", async () => {
  for (const ending of ["crt", "key"]) writeFileSync(path(`ingress.${ending}`), readFileSync(path(`dns.${ending}`)));
  writeFileSync(path("admin.key"), readFileSync(path("scheduler.key")));
  writeFileSync(path("proxy.crt"), "no certificate");
  rmSync(path("dns.crt"));
  expect(await renewDue(certificates, startMs)).toEqual(["admin", "proxy", "dns", "ingress"]);
});

test("external certificates are left alone, with a warning about their expiry", async () => {
  const subject = { commonName: "api", usage: ["server"], validMs: 20 * dayMs } as const;
  const own = await issueCertificate(await createCa("own", startMs), subject, startMs);
  writeFileSync(path("apiserver.crt"), own.certificate);
  writeFileSync(path("apiserver.key"), own.key);
  rmSync(path("front-proxy-ca.key"));
  expect(await renewDue(certificates, startMs + 15 * dayMs)).toEqual([]);
  expect(certificateWarnings(certificates, startMs + 15 * dayMs)).toEqual([
    "3 certificates are externally managed (keelson certs check-expiration); apiserver, the first, expires on 2030-01-21",
  ]);
  rmSync(path("front-proxy-client.crt"));
  await expect(renewDue(certificates, startMs)).rejects.toThrow("front-proxy-client has an external CA");
});

test("a failed renewal is reported with its reason", () => {
  const warnings = certificateWarnings(certificates, startMs + 340 * dayMs, new Error("no space left"));
  expect(warnings[0]).toBe("certificates cannot be renewed: no space left");
  expect(warnings).toContain("certificate admin expires on 2031-01-01, and was not renewed");
  expect(warnings).toHaveLength(1 + certificates.held.length);
});

test("certificates in their last 30 days are one problem", () => {
  expect(certificateProblems(certificates, startMs + 330 * dayMs)).toEqual([]);
  expect(certificateProblems(certificates, startMs + 340 * dayMs)).toMatchObject([
    { check: "Certificate", message: expect.stringMatching(/expires on 2031-01-01, and \d+ more/) },
  ]);
});
