// Proves when and how a kubelet renews its certificates, and that readers of the file always find a matching pair.
import { mkdtempSync, readlinkSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import {
  createNodeDisk,
  createNodeFileTree,
  createNodeSecrets,
  createOwnCertificates,
  readTextFile,
} from "@keelson/adapters";
import { type CertificateSigningRequest, resources } from "@keelson/api";
import { encodeBase64, utf8 } from "@keelson/base";
import { createMemoryApi } from "@keelson/memory-api";
import type { OwnNames } from "@keelson/ports";
import { createScope } from "@keelson/process";
import { createVirtualClock, silentTelemetry } from "@keelson/sim";
import { beforeAll, expect, test } from "vitest";
import { PairStore } from "./pair-store.ts";
import { renewalMs } from "./renewal.ts";
import { requestCertificate } from "./signing-request.ts";

const names: OwnNames = {
  commonName: "system:node:n1",
  organizations: ["system:nodes"],
  dnsNames: ["n1"],
  addresses: ["fd00::1"],
};
const certificates = createOwnCertificates();
// Load the lazy imports now, since that takes real time.
beforeAll(async () => void (await certificates.request(names, certificates.newKey())));
const newClock = () => createVirtualClock(() => new Promise<void>((resolve) => setImmediate(resolve)));

test("a certificate is renewed between 70 and 90 percent of its life, and at once when it lacks a name", () => {
  const facts = { ...names, addresses: ["FD00:0:0:0:0:0:0:1"], beginsMs: 1000, endsMs: 2000 };
  expect([renewalMs(facts, names, 0), renewalMs(facts, names, 1)]).toEqual([1700, 1900]);
  expect(renewalMs(undefined, names, 0)).toBe(0);
  expect(renewalMs({ ...facts, addresses: [] }, names, 0)).toBe(0);
  expect(renewalMs({ ...facts, commonName: "other" }, names, 0)).toBe(0);
});

test("a request waits for its approval, and one that starts again finds it", async () => {
  const clock = newClock();
  const api = createMemoryApi(clock);
  const scope = createScope("test", { clock, onFailure: (_path, error) => expect.unreachable(String(error)) });
  const order = {
    signerName: "kubernetes.io/kube-apiserver-client-kubelet",
    usage: "client auth",
    names,
    key: certificates.newKey(),
  };
  const ask = () =>
    requestCertificate({ certificates, logger: silentTelemetry.logger, scope, client: () => api }, order);
  const both = Promise.all([ask(), ask()]);
  await clock.advance(10_000);
  const listed = await api.list<CertificateSigningRequest>(resources.certificatesigningrequests);
  const [request, ...more] = listed.ok ? listed.object.items : [];
  expect(more).toEqual([]);
  expect(request?.spec).toMatchObject({ signerName: order.signerName, usages: ["digital signature", "client auth"] });
  const certificate = encodeBase64(utf8("signed"));
  const type = resources.certificatesigningrequests;
  const signed = { ...(request as CertificateSigningRequest), status: { certificate } };
  expect(await api.update(type, signed, { subresource: "status" })).toMatchObject({ ok: true });
  await clock.advance(10_000);
  expect(await both).toEqual(["signed", "signed"]);
  await scope.stop();
});

test("a pair is one file behind a link, for its owner alone, and readers find the new one whole", async () => {
  const folder = mkdtempSync(`${tmpdir()}/keelson-pairs-`);
  const clock = newClock();
  const [disk, files, secrets] = [createNodeDisk(), createNodeFileTree(), createNodeSecrets()];
  const store = new PairStore({ clock, disk, files, readFile: readTextFile }, folder, "kubelet-client");
  expect(store.read()).toBeUndefined();
  const pairs = await Promise.all(
    ["a", "b"].map((host) => certificates.selfSigned({ organization: "o", hosts: [host], validMs: 60_000 })),
  );
  for (const { certificate, key } of pairs) {
    await store.write(certificate, key);
    await clock.advance(1000);
    const both = store.read() ?? "";
    expect(secrets.isPair(both, both)).toBe(true);
    expect(certificates.read(both)?.dnsNames).toEqual(certificates.read(certificate)?.dnsNames);
  }
  expect(readlinkSync(store.path)).toMatch(/^kubelet-client-\d{4}(-\d\d){5}\.pem$/);
  expect(statSync(store.path).mode & 0o777).toBe(0o600);
  rmSync(folder, { recursive: true });
});
