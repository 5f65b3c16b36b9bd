// Proves that requests as OpenSSL writes them are read, that certificates hold what was asked for and no more, and that a bad
// request or a key of another CA signs nothing.
import { createPrivateKey, X509Certificate } from "node:crypto";
import { createCertificateAuthority, createOwnCertificates } from "@keelson/adapters";
import type { CertificateAuthority, CertificateOrder } from "@keelson/ports";
import { expect, test } from "vitest";
import { namesOf } from "./subject.ts";
import { createCa, issueCertificate, type KeyPair } from "./x509.ts";

/** openssl req -new -subj "/O=system:nodes/CN=system:node:n1" -addext "subjectAltName=DNS:n1.example,IP:10.0.0.7,…" */
const ecRequest = `-----BEGIN CERTIFICATE REQUEST-----
MIIBLjCB1QIBADAwMRUwEwYDVQQKDAxzeXN0ZW06bm9kZXMxFzAVBgNVBAMMDnN5
c3RlbTpub2RlOm4xMFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAEVtOgQiBGZOGE
ljL2+2dCltxCgHl/5PYg48imrkS7yYGSJ8mv3nzTBB8UhaISEhEp3m+DPM2mOtse
7SsGVr6ODaBDMEEGCSqGSIb3DQEJDjE0MDIwMAYDVR0RBCkwJ4IKbjEuZXhhbXBs
ZYcECgAAB4EFYUBiLmOGDHNwaWZmZTovL3gveTAKBggqhkjOPQQDAgNIADBFAiBS
KDMCiWq3HsQ0dJNlGhaywxTqvKgVXmzYR7sHHdwYIAIhAPgkKs/YGxzuBn9juRVi
Qj00wnEV4c6Bzqw9s4re86vB
-----END CERTIFICATE REQUEST-----`;

/** openssl req -new -newkey rsa:2048 -subj "/CN=jane/O=team-a/O=team-b" */
const rsaRequest = `-----BEGIN CERTIFICATE REQUEST-----
MIICdjCCAV4CAQAwMTENMAsGA1UEAwwEamFuZTEPMA0GA1UECgwGdGVhbS1hMQ8w
DQYDVQQKDAZ0ZWFtLWIwggEiMA0GCSqGSIb3DQEBAQUAA4IBDwAwggEKAoIBAQDM
qZgFpjrYx7dAujyZ1WCv9pFmUJR8wQH50NmQkhh4deK4h42Z1Ugn2y7lcJPCYEAL
wf3gmcP1j4NsXUXJnp8uiF2jB5JwcYmjwU9WGjxa5FFC6TIrq9oXyH2/Yxcg5mYv
nNFowzRqCFC+h0BCKl7+OT3TGmZKQ73fzmvkQN9ww4Eis4K7z/lOIgO0Bf71r6Px
PT9PgQgCw5dP7HQF0Kdt9p6ZH/7igKJzSgyZRyKOE6Tj5NDck8fEyaMNQ4c1oLLo
jQFpB7x1GkRwcZCzbJcgKmc3SzxqZ4dAO5wpgRDDoq/z94XXe26j9OImKuqVvyE1
DeO3g6hpFP0aA9YBgt2RAgMBAAGgADANBgkqhkiG9w0BAQsFAAOCAQEAEFnsm2DB
zuoiiJHc2aOjMOin5rkRX/3bXEdYqbENB75lT60uahEaFYrZXu6rIaq7FuAh98pG
FFueMl6OQf313t6vKcooFu40bGpM35bTtiRSn3M6KLfPX8Iiobq3ynYJ82mrBtd5
8fj7SgCK+qn0kmB/KhfVLDGYPSvDygwHuCSoSNTA/0RMIrUKGb+exbbEGyDz+qRC
euhGIFPyevW1mvdUVbTtCpE2tl+rYPWsAgXXuX43VSF7P67aGbW/+GRshLNItgJT
FP+XTLnqq6ZWoOMHzVG3SZOUw5zQI4zALQ1zaA9ym9MuiR6Z2SgyVWHuUpynqyLt
7u55iiwK8sB9yQ==
-----END CERTIFICATE REQUEST-----`;

const hourMs = 3_600_000;

function signerWith({ certificate, key }: KeyPair): CertificateAuthority {
  return createCertificateAuthority({ certificate: () => certificate, key: () => key });
}

function order(request: string, usages: readonly string[], hours = 24): CertificateOrder {
  const notBeforeMs = Math.floor(Date.now() / 1000) * 1000;
  return { request, usages, notBeforeMs, notAfterMs: notBeforeMs + hours * hourMs };
}

test("requests are read with all their names", async () => {
  const signer = signerWith(await createCa("ca"));
  expect(signer.read(ecRequest)).toEqual({
    commonName: "system:node:n1",
    organizations: ["system:nodes"],
    hasOtherNames: false,
    dnsNames: ["n1.example"],
    addresses: ["10.0.0.7"],
    emails: ["a@b.c"],
    uris: ["spiffe://x/y"],
  });
  const jane = { commonName: "jane", organizations: ["team-a", "team-b"], dnsNames: [] };
  expect(signer.read(rsaRequest)).toMatchObject(jane);
});

test("a certificate has the names of its request, the usages that were granted, and is no CA", async () => {
  const pair = await createCa("ca");
  const signer = signerWith(pair);
  const issuer = new X509Certificate(pair.certificate);
  for (const request of [ecRequest, rsaRequest]) {
    const asked = order(request, ["digital signature", "key encipherment", "client auth"]);
    const certificate = new X509Certificate(signer.issue(asked));
    expect([certificate.checkIssued(issuer), certificate.verify(issuer.publicKey), certificate.ca]).toEqual([
      true,
      true,
      false,
    ]);
    expect(certificate.keyUsage).toEqual(["1.3.6.1.5.5.7.3.2"]);
    expect(Date.parse(certificate.validTo)).toBe(asked.notAfterMs);
    expect(certificate.serialNumber).toMatch(/^[4-7][0-9A-F]{31}$/);
  }
  const node = new X509Certificate(signer.issue(order(ecRequest, ["server auth"])));
  expect(node.subject).toBe("O=system:nodes\nCN=system:node:n1");
  expect(node.subjectAltName).toBe("DNS:n1.example, IP Address:10.0.0.7, email:a@b.c, URI:spiffe://x/y");
});

test("a request of our own is read with its names, and so is the certificate", async () => {
  const own = createOwnCertificates();
  const key = own.newKey();
  const names = {
    commonName: "system:node:n1",
    organizations: ["system:nodes"],
    dnsNames: ["n1"],
    addresses: ["10.0.0.7", "::1"],
  };
  const signer = signerWith(await createCa("ca"));
  const request = await own.request(names, key);
  expect(signer.read(request)).toEqual({ ...names, emails: [], hasOtherNames: false, uris: [] });
  const certificate = signer.issue(order(request, ["digital signature", "server auth"]));
  const { commonName, dnsNames } = names;
  expect(own.read(certificate)).toMatchObject({ commonName, dnsNames, addresses: ["10.0.0.7", "0:0:0:0:0:0:0:1"] });
  expect(new X509Certificate(certificate).checkPrivateKey(createPrivateKey(key))).toBe(true);
  expect(own.keyId(key)).toHaveLength(64);
  expect([own.keyId("half a key"), own.read("nothing")]).toEqual([undefined, undefined]);
});

test("no certificate outlives its CA", async () => {
  const pair = await createCa("ca");
  const certificate = new X509Certificate(signerWith(pair).issue(order(rsaRequest, ["client auth"], 24 * 365 * 20)));
  expect(certificate.validTo).toBe(new X509Certificate(pair.certificate).validTo);
});

test("what is no request, or was changed after it was signed, is refused", async () => {
  const signer = signerWith(await createCa("ca"));
  expect(() => signer.read("hello")).toThrow("PEM block type must be CERTIFICATE REQUEST");
  expect(() => signer.read(ecRequest.replace("MIIBLjCB1QIBADAw", "MIIBLjCB1QIBADAx"))).toThrow("it cannot be read");
  // Another letter in the organization.
  expect(() => signer.read(ecRequest.replace("DAxzeXN0ZW06", "DAxzeXN0ZW07"))).toThrow("not signed with its own key");
});

test("a key that is not the CA's signs nothing", async () => {
  const [one, other] = [await createCa("one"), await createCa("other")];
  const signer = signerWith({ certificate: one.certificate, key: other.key });
  expect(() => signer.issue(order(ecRequest, []))).toThrow("the key is not that of the certificate");
});

test.each(['Bob "alice" Smith', "DOMAIN\\bob", "#0c04726f6f74", "a, b+c", "josé"])(
  "a certificate that the installer issues names %s exactly",
  async (name) => {
    const subject = { commonName: name, organizations: [name], usage: ["client"] } as const;
    const { certificate } = await issueCertificate(await createCa("ca"), subject);
    expect(new X509Certificate(certificate).toLegacyObject().subject).toMatchObject({ CN: name, O: name });
    expect(namesOf(certificate)).toMatchObject({ commonName: name, organizations: [name] });
  },
);
