// Proves that the installer's grants expire when they should: the certificate key, join tokens, and the legacy
// bindings. Also that its RBAC objects are repaired without undoing an administrator's choices.
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { writeWhole } from "@keelson/adapters/whole-file";
import { keyOf, resources, type Secret } from "@keelson/api";
import { createMemoryApi } from "@keelson/memory-api";
import { createCa, issueCertificate, nodeUser, renderKubeconfig } from "@keelson/pki";
import { createVirtualClock } from "@keelson/sim";
import { afterAll, beforeEach, expect, onTestFinished, test } from "vitest";
import { allowJoining, reconcileRbac } from "../api/join-objects.ts";
import {
  excludeEarlierRelease,
  expireSharedSecret,
  newCertificateKey,
  readSharedSecret,
  sharedSecret,
  uploadCerts,
} from "../api/shared-secrets.ts";
import { createToken, deleteTokens, type TokenRequest } from "../api/token-operations.ts";
import { machineFiles } from "../files.ts";
import { encryptionFiles, sharedFiles } from "../pki/shared-keys.ts";
import { removeBootstrapKubeconfig } from "./bootstrap-kubeconfig.ts";
import { legacyBindings, removeLegacyBindings } from "./legacy-bindings.ts";

const hourMs = 3_600_000;
const files = machineFiles(mkdtempSync(`${tmpdir()}/keelson-access-`));
afterAll(() => rmSync(files.root, { recursive: true, force: true }));
const clock = createVirtualClock(() => Promise.resolve());
const key = newCertificateKey();
let api = createMemoryApi(clock);

beforeEach(() => {
  api = createMemoryApi(clock);
  for (const file of sharedFiles) writeWhole(files.pki(file), `text of ${file}`);
});

async function secrets(): Promise<readonly Secret[]> {
  const listed = await api.list(resources.secrets);
  return listed.ok ? listed.object.items.toSorted((a, b) => (keyOf(a) < keyOf(b) ? -1 : 1)) : [];
}

const hasBinding = async (name: string): Promise<boolean> => (await api.get(resources.clusterrolebindings, name)).ok;

test("uploaded keys are owned by a token that expires after two hours and opens nothing", async () => {
  await uploadCerts(api, files, key, Date.UTC(2030, 0, 1));
  const [owner, shared] = await secrets();
  expect(shared?.metadata.ownerReferences).toMatchObject([{ kind: "Secret", uid: owner?.metadata.uid }]);
  const fields =
    owner?.stringData ?? Object.fromEntries(Object.entries(owner?.data ?? {}).map(([k, v]) => [k, atob(v)]));
  expect(fields["expiration"]).toBe("2030-01-01T02:00:00Z");
  expect(Object.keys(fields).join()).not.toContain("usage");
});

test("a second upload leaves nothing that was sealed with the first key", async () => {
  await uploadCerts(api, files, newCertificateKey(), 0);
  rmSync(files.pki("ca.key"));
  await uploadCerts(api, files, key, 0);
  const texts = readSharedSecret((await secrets()).at(-1) as Secret, key);
  expect([texts["ca.crt"], texts["ca.key"]]).toEqual(["text of ca.crt", undefined]);
});

test("keys that were uploaded without an owner expire too", async () => {
  await api.create(resources.secrets, sharedSecret(files, key));
  await expireSharedSecret(api, clock.wallMs() + 1.9 * hourMs);
  expect(await secrets()).toHaveLength(1);
  await expireSharedSecret(api, clock.wallMs() + 2 * hourMs);
  expect(await secrets()).toEqual([]);
});

test("once the cluster has generated keys, release 0.8 misses a key that this one still finds", async () => {
  const uploaded = async (): Promise<Secret> => (await secrets()).at(-1) as Secret;
  await uploadCerts(api, files, key, 0);
  await excludeEarlierRelease(api, files);
  expect((await uploaded()).data).toHaveProperty(["sa.key"]);
  for (const file of encryptionFiles) {
    writeWhole(files.pki(file), `text of ${file}`);
    onTestFinished(() => rmSync(files.pki(file)));
  }
  for (const change of [() => excludeEarlierRelease(api, files), () => uploadCerts(api, files, key, 0)]) {
    await change();
    expect((await uploaded()).data).not.toHaveProperty(["sa.key"]);
    expect(readSharedSecret(await uploaded(), key)["sa.key"]).toBe("text of sa.key");
  }
});

const token = { id: "abcdef", secret: "0123456789abcdef" };
const request: TokenRequest = { token, description: "", expiresMs: hourMs, nowMs: 0, certificateKey: undefined };

test.each<Partial<TokenRequest>>([
  { certificateKey: "abc" },
  { usages: ["signin"] },
  { groups: ["system:masters"] },
  { groups: ["system:bootstrappers:a"], usages: ["signing"] },
  { expiresMs: -1 },
])("no token is created with %j", async (change) => {
  await expect(createToken(api, files, { ...request, ...change })).rejects.toThrow(/key|token|usage/);
  expect(await secrets()).toEqual([]);
});

test("a token is not overwritten, and is deleted only if all that are named exist", async () => {
  await createToken(api, files, request);
  await expect(createToken(api, files, request)).rejects.toThrow("exists already");
  await expect(deleteTokens(api, ["abcdef", "nosuch"])).rejects.toThrow("no token nosuch");
  await expect(deleteTokens(api, ["abcdef", "../x"])).rejects.toThrow("looks like");
  expect(await secrets()).toHaveLength(1);
  expect(await deleteTokens(api, ["abcdef", "abcdef.0123456789abcdef"])).toEqual(["abcdef"]);
  expect(await secrets()).toEqual([]);
});

test("the join token stays on a worker only while the kubelet has no valid certificate", async () => {
  const path = files.kubeconfig("bootstrap-kubelet");
  writeWhole(path, "token");
  expect(removeBootstrapKubeconfig(files, Date.now())).toBe(false);
  const ca = await createCa("ca");
  const pair = await issueCertificate(ca, { ...nodeUser("n1"), usage: ["client"] });
  const kubeconfig = renderKubeconfig({ user: "n1", servers: ["https://a:1"], ca: ca.certificate, ...pair });
  writeWhole(files.kubeconfig("kubelet"), kubeconfig);
  removeBootstrapKubeconfig(files, Date.now() + 100_000 * hourMs);
  expect(existsSync(path)).toBe(true);
  removeBootstrapKubeconfig(files, Date.now());
  expect(existsSync(path)).toBe(false);
});

test("the legacy bindings are deleted, and not created again", async () => {
  const roleRef = { apiGroup: "rbac.authorization.k8s.io", kind: "ClusterRole", name: "r" };
  for (const name of legacyBindings) await api.create(resources.clusterrolebindings, { metadata: { name }, roleRef });
  await removeLegacyBindings(api);
  await allowJoining(api);
  expect(await Promise.all(legacyBindings.map(hasBinding))).toEqual([false, false]);
});

test("reconciling restores what is needed and keeps what an administrator chose", async () => {
  const type = resources.clusterrolebindings;
  await allowJoining(api);
  await api.delete(type, "kubeadm:get-nodes");
  await api.delete(type, "kubeadm:node-autoapprove-bootstrap");
  await api.patch(type, "keelson:worker-proxy", { subjects: [{ kind: "User", name: "ada" }] }, { type: "merge" });
  await reconcileRbac(api);
  expect(await hasBinding("kubeadm:get-nodes")).toBe(true);
  expect(await hasBinding("kubeadm:node-autoapprove-bootstrap")).toBe(false);
  expect(await api.get(type, "keelson:worker-proxy")).toMatchObject({
    object: { subjects: [{ name: "ada" }, { name: "system:node-proxiers" }] },
  });
});
