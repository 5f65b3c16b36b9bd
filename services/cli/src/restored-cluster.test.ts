// Proves that a backup counts as able to start only if its keys, its files and its stored objects fit together. The
// manifests are made as a machine makes them, and the values are encrypted here, in upstream's format.
import { createCipheriv, randomBytes } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { BackupManifest } from "@keelson/backup";
import { ensureShared, machineFiles, machineManifest, type MachineSettings } from "@keelson/machine";
import { afterAll, beforeAll, expect, test } from "vitest";
import { checkRestoredCluster } from "./restored-cluster.ts";

const folder = mkdtempSync(join(tmpdir(), "keelson-restored-"));
const machine = machineFiles(folder);
const [key, otherKey] = [Buffer.alloc(32, 1), Buffer.alloc(32, 2)];
const secret = JSON.stringify({ apiVersion: "v1", kind: "Secret", metadata: { name: "a" } });
const auditPolicy = "apiVersion: audit.k8s.io/v1\nkind: Policy\nrules: [{level: Metadata}]\n";

beforeAll(() => ensureShared(machine));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

/** `files` are contents by the flag that names them. They are gone from the disk when this returns. */
function manifestWith(files: Readonly<Record<string, string | Buffer>>): BackupManifest {
  const extraArgs: Record<string, Record<string, string>> = {};
  for (const [flag, content] of Object.entries(files)) {
    writeFileSync(join(folder, flag), content);
    const [process = "", name] = flag.split(".");
    if (name !== undefined) (extraArgs[process] ??= {})[name] = join(folder, flag);
  }
  const manifest = machineManifest(machine, { cluster: { storeToken: "t", extraArgs } } as MachineSettings, []);
  for (const flag of Object.keys(files)) rmSync(join(folder, flag));
  return manifest;
}

function encryptionWith(...providers: readonly object[]): Readonly<Record<string, string>> {
  const configuration = {
    apiVersion: "apiserver.config.k8s.io/v1",
    kind: "EncryptionConfiguration",
    resources: [{ resources: ["secrets"], providers }],
  };
  return { "apiserver.encryption-provider-config": JSON.stringify(configuration) };
}

const aescbc = (bytes: Buffer): object => ({ aescbc: { keys: [{ name: "one", secret: bytes.toString("base64") }] } });
const stored = (value: string | Buffer, name = "a") => ({
  key: Buffer.from(`/registry/secrets/default/${name}`),
  value: Buffer.from(value),
});

function encrypted(plainText: string): Buffer {
  const iv = randomBytes(16);
  const cipher = createCipheriv("aes-256-cbc", key, iv);
  return Buffer.concat([Buffer.from("k8s:enc:aescbc:v1:one:"), iv, cipher.update(plainText), cipher.final()]);
}

test("a complete backup is proved, also with files in UTF-16 and files that other files name", async () => {
  const [[flag, configuration] = ["", ""]] = Object.entries(encryptionWith(aescbc(key)));
  const manifest = manifestWith({
    [flag]: Buffer.from(`\uFEFF${configuration}`, "utf16le"),
    "apiserver.audit-policy-file": auditPolicy,
    "apiserver.oidc-ca-file": readFileSync(machine.pki("ca.crt")),
    "apiserver.audit-webhook-config-file": `---
clusters: [{name: c, cluster: {server: "https://audit.example", certificate-authority: hook-ca}}]
users: [{name: u, user: {client-certificate: /etc/kubernetes/pki/apiserver.crt, client-key: /etc/kubernetes/pki/apiserver.key}}]
contexts: [{name: x, context: {cluster: c, user: u}}]`,
    "hook-ca": readFileSync(machine.pki("ca.crt")),
    "scheduler.config": `apiVersion: kubescheduler.config.k8s.io/v1
kind: KubeSchedulerConfiguration
clientConnection: {kubeconfig: /etc/kubernetes/scheduler.conf}`,
  });
  expect(await checkRestoredCluster(manifest, [stored(encrypted(secret))])).toEqual({
    proved: [
      "the backup has the cluster's keys, and the 6 files that its flags name",
      "its keys decrypt 1 encrypted object",
    ],
    problems: [],
    unknown: [],
  });
});

test("another key under the same name decrypts nothing, although AES-CBC accepts some values with it", async () => {
  const entries = Array.from({ length: 2_000 }, (_, i) => stored(encrypted(secret), `s${i}`));
  const { problems } = await checkRestoredCluster(manifestWith(encryptionWith(aescbc(otherKey))), entries);
  expect(problems).toEqual([
    expect.stringMatching(/^2000 objects, such as .*s0, .* aescbc:v1:one, .* lacks that key$/),
  ]);
});

test.each([
  ["no encryption configuration", {}, encrypted(secret), /is encrypted with aescbc:v1:one/],
  ["a plain Secret that no provider reads", encryptionWith(aescbc(key)), secret, /lacks the provider identity/],
  ["a key of the wrong length", encryptionWith(aescbc(key.subarray(1))), secret, /not of the expected length/],
  ["an invalid audit policy", { "apiserver.audit-policy-file": "kind: Pod" }, secret, /audit-policy-file: /],
  ["a CA that is none", { "apiserver.oidc-ca-file": "text" }, secret, /holds no certificate/],
  ["an invalid scheduler configuration", { "scheduler.config": "kind: Pod" }, secret, /scheduler.config: /],
  [
    "a file that names a missing one",
    {
      "apiserver.admission-control-config-file": `apiVersion: apiserver.config.k8s.io/v1
kind: AdmissionConfiguration
plugins: [{name: PodSecurity, path: gone.yaml}]`,
    },
    secret,
    /needs .*gone.yaml, which is missing/,
  ],
])("%s is a problem", async (_, files, value, problem) => {
  const { problems } = await checkRestoredCluster(manifestWith(files), [stored(value)]);
  expect(problems[0]).toMatch(problem);
});

test("a backup that lacks the audit policy says how to do without it", async () => {
  const { flagFiles: _, ...manifest } = manifestWith({
    ...encryptionWith(aescbc(key)),
    "apiserver.audit-policy-file": auditPolicy,
  });
  expect(await checkRestoredCluster(manifest, [stored(encrypted(secret))])).toMatchObject({
    proved: ["its keys decrypt 1 encrypted object"],
    problems: [expect.stringContaining("--remove-extra-args apiserver.audit-policy-file")],
  });
});

test("a key that does not belong to its CA is a problem", async () => {
  const manifest = manifestWith({});
  const pki = { ...manifest.pki, "ca.key": manifest.pki["etcd/ca.key"] ?? "", "sa.pub": "" };
  expect((await checkRestoredCluster({ ...manifest, pki }, [])).problems).toEqual([
    "the backup's ca.key does not belong to its certificate",
    "the backup's sa.key does not belong to its public key",
  ]);
});

test("what only a KMS plugin or the operator's own copy of the keys can decrypt is not known", async () => {
  const kms = { kms: { apiVersion: "v2", name: "vault", endpoint: `unix://${folder}/kms.sock` } };
  expect(
    await checkRestoredCluster(manifestWith(encryptionWith(kms)), [stored("k8s:enc:kms:v2:vault:x")]),
  ).toMatchObject({ problems: [], unknown: [expect.stringContaining("only that KMS plugin")] });
  expect(await checkRestoredCluster(undefined, [stored(encrypted(secret))])).toMatchObject({
    proved: [],
    unknown: [expect.stringContaining("keep a copy")],
  });
});

test("a moment from before encryption was turned on is readable, with or without the provider identity", async () => {
  for (const providers of [[aescbc(key)], [aescbc(key), { identity: {} }]]) {
    const manifest = { ...manifestWith(encryptionWith(...providers)), files: {} };
    expect((await checkRestoredCluster(manifest, [stored(secret)])).problems).toEqual([]);
  }
});

test("a moment from before a key was replaced, or encryption was turned off, gets the key of that time", async () => {
  const { files = {} } = manifestWith(encryptionWith(aescbc(key)));
  for (const newest of [manifestWith(encryptionWith(aescbc(otherKey))), manifestWith({})])
    expect((await checkRestoredCluster({ ...newest, files }, [stored(encrypted(secret))])).problems).toEqual([]);
});
