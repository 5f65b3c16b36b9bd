// Proves that a store-only machine holds no key but its own, and that deliveries renew its certificates and follow a new CA.
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { writeWhole } from "@keelson/adapters/whole-file";
import { must } from "@keelson/base";
import { bundleOf, createCa, createEnvelopeKeys, isSignedBy } from "@keelson/pki";
import { expect, onTestFinished, test } from "vitest";
import { machineFiles } from "../files.ts";
import { ensureShared, sharedFiles } from "../pki/shared-keys.ts";
import { installFirstCertificates, storeOnlyCertificates } from "../pki/store-only-certificates.ts";
import type { Delivery } from "../store/store-machines.ts";
import { installDelivery, nextDelivery } from "./delivery.ts";

const dayMs = 24 * 60 * 60 * 1_000;
const machine = { name: "third", address: "10.0.0.3" };

async function joined() {
  const folder = mkdtempSync(join(tmpdir(), "delivery-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const [server, third] = [machineFiles(join(folder, "server")), machineFiles(join(folder, "third"))];
  await ensureShared(server);
  const shared = Object.fromEntries(sharedFiles.map((file) => [file, readFileSync(server.pki(file), "utf8")]));
  await installFirstCertificates(third, machine, shared);
  const keys = createEnvelopeKeys();
  const next = (delivery: Delivery | undefined, nowMs = Date.now(), { publicKey } = keys) =>
    nextDelivery(server, { ...machine, publicKey, delivery }, nowMs);
  const install = (delivery: Delivery | undefined) =>
    installDelivery(third, must(delivery, "a delivery"), { ...machine, ...keys });
  return { server, third, shared, next, install };
}

test("the machine has three keys of its own, and a delivery shows none", async () => {
  const { third, shared, next, install } = await joined();
  const delivery = await next(undefined);
  await install(delivery);
  const texts = readdirSync(third.pki(""), { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => readFileSync(join(parentPath, name), "utf8"));
  const secrets = texts.filter((text) => !/^-----BEGIN (CERTIFICATE|PUBLIC KEY)/.test(text));
  expect(secrets).toHaveLength(3);
  expect(secrets.filter((text) => Object.values(shared).includes(text))).toEqual([]);
  expect(JSON.stringify(delivery)).not.toContain("PRIVATE KEY");
  for (const one of storeOnlyCertificates(third, machine))
    expect([one.read(), one.isWhole()]).toEqual([delivery?.certificates[one.name]?.certificate, true]);
});

test("a delivery changes when the certificates are due, or the machine has a new key", async () => {
  const { next } = await joined();
  const first = await next(undefined);
  expect(await next(first, Date.now() + 200 * dayMs)).toEqual(first);
  for (const later of [
    await next(first, Date.now() + 250 * dayMs),
    await next(first, Date.now(), createEnvelopeKeys()),
  ])
    expect(later?.certificates["etcd-peer"]?.certificate).not.toBe(first?.certificates["etcd-peer"]?.certificate);
});

test("the machine follows a new CA while the old one is trusted, and is cut off afterwards", async () => {
  const { server, third, shared, next, install } = await joined();
  const first = await next(undefined);
  const ca = await createCa("etcd-ca");
  writeWhole(server.pki("etcd/ca.key"), ca.key);
  writeWhole(server.pki("etcd/ca.crt"), bundleOf([ca.certificate, shared["etcd/ca.crt"] ?? ""]));
  await install(await next(first));
  expect(readFileSync(third.pki("etcd/ca.crt"), "utf8")).toBe(readFileSync(server.pki("etcd/ca.crt"), "utf8"));
  expect(isSignedBy(readFileSync(third.pki("etcd/peer.crt"), "utf8"), ca.certificate)).toBe(true);
  writeWhole(server.pki("etcd/ca.crt"), ca.certificate);
  expect(await next(first)).toBeUndefined();
});

test("with an external CA, only the trust bundles are delivered", async () => {
  const { server, next } = await joined();
  rmSync(server.pki("etcd/ca.key"));
  const delivery = await next(undefined);
  expect([Object.keys(delivery?.trust ?? {}), delivery?.certificates]).toEqual([
    ["ca.crt", "etcd/ca.crt", "sa.pub"],
    {},
  ]);
});
