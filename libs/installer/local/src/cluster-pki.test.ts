// Proves that certificates chain to the right CA and to no other, name their user and groups, and are kept
// across starts.
import "reflect-metadata"; // x509 needs it first
import { createPrivateKey, KeyObject, webcrypto, X509Certificate } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { X509CertificateGenerator } from "@peculiar/x509";
import { afterAll, beforeAll, expect, test } from "vitest";
import { createCa, issueCertificate } from "@keelson/pki";
import { ensureClusterPki } from "./cluster-pki.ts";

const directory = mkdtempSync(join(tmpdir(), "keelson-pki-"));
const path = (name: string): string => join(directory, name);
const certificate = (name: string): X509Certificate => new X509Certificate(readFileSync(path(`${name}.crt`)));

beforeAll(() => ensureClusterPki(path, ["node-1"]));
afterAll(() => rmSync(directory, { recursive: true, force: true }));

test("a leaf verifies against its own CA only", () => {
  const storeClient = certificate("store-client");
  expect(storeClient.checkIssued(certificate("store-ca"))).toBe(true);
  expect(storeClient.verify(certificate("store-ca").publicKey)).toBe(true);
  for (const other of ["cluster-ca", "store-peer-ca", "nats-ca"]) {
    expect(storeClient.verify(certificate(other).publicKey), other).toBe(false);
  }
});

test("users and groups are in the subject", () => {
  expect(certificate("admin").subject.split("\n")).toEqual(["CN=kubernetes-admin", "O=system:masters"]);
  expect(certificate("node-node-1").subject.split("\n")).toEqual(["CN=system:node:node-1", "O=system:nodes"]);
});

test("keys are in the form that client libraries of other languages read", () => {
  expect(readFileSync(path("admin.key"), "utf8")).toMatch(/^-----BEGIN EC PRIVATE KEY-----\n/);
});

test("a CA of an earlier release, with another form of key, goes on signing", async () => {
  const { certificate: ca, key } = await createCa("old");
  const older = createPrivateKey(key).export({ type: "pkcs8", format: "pem" }).toString();
  const leaf = await issueCertificate({ certificate: ca, key: older }, { commonName: "a", usage: ["client"] });
  expect(new X509Certificate(leaf.certificate).verify(new X509Certificate(ca).publicKey)).toBe(true);
});

test("a CA as kubeadm makes it, with an RSA key, signs, too", async () => {
  const algorithm = { name: "RSASSA-PKCS1-v1_5", hash: "SHA-256" };
  const made = { ...algorithm, modulusLength: 2048, publicExponent: new Uint8Array([1, 0, 1]) };
  const keys = await webcrypto.subtle.generateKey(made, true, ["sign", "verify"]);
  const order = { name: "CN=kubernetes", signingAlgorithm: algorithm, keys: keys as never };
  const certificate = (await X509CertificateGenerator.createSelfSigned(order)).toString("pem");
  const key = KeyObject.from(keys.privateKey).export({ type: "pkcs1", format: "pem" }).toString();
  const leaf = await issueCertificate({ certificate, key }, { commonName: "a", usage: ["client"] });
  expect(new X509Certificate(leaf.certificate).verify(new X509Certificate(certificate).publicKey)).toBe(true);
});

test("the API server's certificate covers loopback and the service names", () => {
  const apiserver = certificate("apiserver");
  for (const name of ["localhost", "kubernetes.default.svc"]) expect(apiserver.checkHost(name)).toBe(name);
  for (const address of ["127.0.0.1", "10.96.0.1"]) expect(apiserver.checkIP(address)).toBe(address);
});

test("keys are for the owner only, and a second start changes nothing", async () => {
  const before = readFileSync(path("admin.crt"), "utf8");
  expect(statSync(path("admin.key")).mode & 0o777).toBe(0o600);
  await ensureClusterPki(path, ["node-1", "node-2"]);
  expect(readFileSync(path("admin.crt"), "utf8")).toBe(before);
  expect(certificate("node-node-2").subject).toContain("system:node:node-2");
});

test.each([7, 9, 30])("a start with the clock %i years ahead does not advance a CA rotation", async (years) => {
  const before = readFileSync(path("cluster-ca.crt"), "utf8");
  await ensureClusterPki(path, ["node-1"], undefined, Date.now() + years * 365 * 86_400_000);
  expect(readFileSync(path("cluster-ca.crt"), "utf8")).toBe(before);
  expect(Date.parse(certificate("apiserver").validFrom)).toBeLessThan(Date.now());
});
