// Tests encryption at rest against an API server: what is stored, who can read it, key rotation, and a test KMS plug-in
// on a unix socket.
import { createDecipheriv, createHmac, randomBytes } from "node:crypto";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createGrpcServer, createNodeCiphers } from "@keelson/adapters";
import { createGrpcJsClient } from "@keelson/adapters/grpc-js";
import { encodeBase64, must, text, utf8 } from "@keelson/base";
import { RpcError, type RpcListener, rpcStatus, unary } from "@keelson/ports";
import { createBackupServer } from "@keelson/service-apiserver";
import { createMemoryDisk, createVirtualClock, silentTelemetry } from "@keelson/sim";
import { kmsv2 } from "@keelson/wire/external";
import { expect, it, onTestFinished } from "vitest";
import { undo } from "../../../services/apiserver/src/testing/history-client.ts";
import { createTestServer, type TestServer } from "../../../services/apiserver/src/testing/test-server.ts";
import { connectToOwnServer } from "../../../services/cli/src/history/recorded-connection.ts";

const secrets = "/api/v1/namespaces/default/secrets";
const place = "/registry/secrets/default/s";
const keyOf = (fill: number): Uint8Array => new Uint8Array(32).fill(fill);
const named = (name: string, fill: number): string => `{name: ${name}, secret: ${encodeBase64(keyOf(fill))}}`;
const configOf = (providers: string, resources = "[secrets]"): string =>
  `apiVersion: apiserver.config.k8s.io/v1\nkind: EncryptionConfiguration\nresources:\n- resources: ${resources}\n  providers: ${providers}\n`;

type Started = TestServer & { config: string; readonly clock: ReturnType<typeof createVirtualClock> };

async function start(config: string): Promise<Started> {
  const clock = createVirtualClock(() => new Promise<void>((resolve) => setImmediate(resolve)));
  const flags = ["--encryption-provider-config=/etc/enc.yaml", "--encryption-provider-config-automatic-reload"];
  const live = { config, clock };
  const readFile = (): string => live.config;
  const files = { disk: createMemoryDisk(), readFile, print: () => undefined };
  const entropy = { bytes: (length: number) => new Uint8Array(randomBytes(length)) };
  const more = { files, entropy, ciphers: createNodeCiphers(), kmsClient: createGrpcJsClient() };
  return Object.assign(live, await createTestServer(clock, flags, undefined, {}, more));
}

async function rawOf(test: TestServer, key = place): Promise<Uint8Array> {
  return must((await test.store.get(key)).entry, `${key} is stored`).value;
}

const secret = { metadata: { name: "s" }, data: { word: "c2VzYW1l" } };
const create = (test: TestServer, path = secrets): Promise<{ readonly code: number }> =>
  test.send({ method: "POST", path, body: secret });

/** What `kubectl get -o json | kubectl replace -f -` does. */
async function replaceUnchanged(test: TestServer): Promise<void> {
  const object = (await test.send({ path: `${secrets}/s` })).json();
  expect(object["data"]).toEqual(secret.data);
  expect((await test.send({ method: "PUT", path: `${secrets}/s`, body: object })).code).toBe(200);
}

it("a secret is stored in upstream's form and read by everybody who asks the server", async () => {
  const test = await start(configOf(`[{aesgcm: {keys: [${named("key1", 1)}]}}, {identity: {}}]`));
  expect((await create(test)).code).toBe(201);
  const raw = await rawOf(test);
  const prefix = "k8s:enc:aesgcm:v1:key1:";
  expect(text(raw).startsWith(prefix)).toBe(true);
  const sealed = raw.subarray(prefix.length);
  const decipher = createDecipheriv("aes-256-gcm", keyOf(1), sealed.subarray(0, 12));
  decipher.setAAD(utf8(place)).setAuthTag(sealed.subarray(-16));
  const plain = decipher.update(sealed.subarray(12, -16), undefined, "utf8") + decipher.final("utf8");
  expect(JSON.parse(plain)).toMatchObject({ kind: "Secret", data: secret.data });
  const { items } = (await test.send({ path: secrets })).json() as { readonly items: readonly object[] };
  expect(items).toMatchObject([{ data: secret.data }]);
  const revision = (await test.send({ path: secrets })).json()["metadata"] as { resourceVersion: string };
  await test.send({ method: "DELETE", path: `${secrets}/s` });
  // A historical read, served from the store at that revision.
  const past = await test.send({
    path: `${secrets}?resourceVersion=${revision.resourceVersion}&resourceVersionMatch=Exact`,
  });
  expect(past.json()["items"]).toMatchObject([{ data: secret.data }]);
  // Resources other than Secrets stay unencrypted.
  await create(test, "/api/v1/namespaces/default/configmaps");
  expect(text(await rawOf(test, "/registry/configmaps/default/s"))).toContain('"ConfigMap"');
});

it("keys are rotated by a new first key, and an unchanged replace writes with it", async () => {
  const test = await start(configOf(`[{identity: {}}, {secretbox: {keys: [${named("a", 1)}]}}]`));
  await create(test);
  expect(text(await rawOf(test))).toContain("c2VzYW1l");
  const providers = [
    `{secretbox: {keys: [${named("a", 1)}]}}, {identity: {}}`,
    `{secretbox: {keys: [${named("b", 2)}, ${named("a", 1)}]}}`,
    `{aescbc: {keys: [${named("c", 3)}]}}, {secretbox: {keys: [${named("b", 2)}]}}`,
  ];
  const prefixes = ["k8s:enc:secretbox:v1:a:", "k8s:enc:secretbox:v1:b:", "k8s:enc:aescbc:v1:c:"];
  for (const [index, prefix] of prefixes.entries()) {
    test.config = configOf(`[${providers[index]}]`);
    await test.clock.advance(61_000);
    await replaceUnchanged(test);
    const raw = await rawOf(test);
    expect(text(raw).startsWith(prefix)).toBe(true);
    // An object that is already encrypted with the current key is not rewritten.
    await replaceUnchanged(test);
    expect(await rawOf(test)).toEqual(raw);
  }
  // A broken file changes nothing.
  test.config = configOf("[{aesgcm: {keys: []}}]");
  await test.clock.advance(61_000);
  await replaceUnchanged(test);
});

it("a value whose key is gone is an error, and never overwritten with an empty object", async () => {
  const test = await start(configOf(`[{aesgcm: {keys: [${named("a", 1)}]}}]`));
  await create(test);
  const raw = await rawOf(test);
  const entries = [{ key: utf8(place), value: raw, modRevision: 2, createRevision: 2 }];
  test.server.cache.reset(entries, await test.store.revision());
  test.config = configOf(`[{aesgcm: {keys: [${named("b", 2)}]}}, {identity: {}}]`);
  await test.clock.advance(61_000);
  const read = await test.send({ path: `${secrets}/s` });
  expect(read.code).toBe(500);
  expect(read.json()["message"]).toContain("no matching prefix found");
  const headers = { "content-type": "application/merge-patch+json" };
  const patch = { method: "PATCH", path: `${secrets}/s`, body: { data: { x: "eA==" } }, headers };
  expect((await test.send(patch)).code).toBe(500);
  expect(await rawOf(test)).toEqual(raw);
});

it("the archive and a backup are decrypted, and a version whose key was rotated away is never restored", async () => {
  const test = await start(configOf(`[{aesgcm: {keys: [${named("a", 1)}]}}]`));
  await create(test);
  const created = await test.store.revision();
  await test.send({ method: "DELETE", path: `${secrets}/s` });

  // As a backup that ends before the deletion.
  const restored = { store: test.store, revision: created, encryptionConfigFile: "/etc/enc.yaml" };
  const { files, ciphers } = test.server.world;
  const backup = await connectToOwnServer((world, token) =>
    createBackupServer({ ...world, files, ciphers }, restored, token),
  );
  onTestFinished(() => backup.close());
  expect(await backup.revisionOf("now")).toBe(created);
  expect(await backup.api.call("GET", secrets)).toMatchObject({ items: [{ data: secret.data }] });

  test.store.archive(created + 1);
  const past = `${secrets}?resourceVersion=${created}&resourceVersionMatch=Exact`;
  expect((await test.send({ path: past })).json()["items"]).toMatchObject([{ data: secret.data }]);
  test.config = configOf(`[{aesgcm: {keys: [${named("b", 2)}]}}]`);
  await test.clock.advance(61_000);
  expect((await test.send({ path: past })).headers["warning"]).toContain("cannot be decrypted");
  expect(await undo(test, `revision=${created + 1}`, "undo")).toMatchObject({
    steps: [],
    conflicts: [{ message: "its earlier contents cannot be decrypted or decoded" }],
  });
});

it("a configuration that would not encrypt what it seems to is refused with its field", async () => {
  const refused = async (config: string): Promise<string> =>
    start(config).then(
      () => "",
      (error: Error) => error.message,
    );
  const short = encodeBase64(new Uint8Array(5));
  expect(await refused(configOf(`[{aesgcm: {keys: [{name: k, secret: ${short}}]}}]`))).toContain(
    "resources[0].providers[0].aesgcm.keys[0].secret: Invalid value: secret is not of the expected length, got 5",
  );
  expect(await refused(configOf("[{aesgmc: {keys: []}}]"))).toContain("resources[0].providers[0]: Invalid value");
  expect(await refused(configOf("[{identity: {}}]", "[Secrets]"))).toContain("should not contain capital letters");
  expect(await refused(configOf("[{kms: {apiVersion: v2, name: a, endpoint: 'http://x'}}]"))).toContain("endpoint");
});

type Plugin = {
  readonly endpoint: string;
  keyId: string;
  healthz: string;
  calls: string[];
  readonly listener: RpcListener;
};

/** Encrypts with a key per key id, as a real one would with its own. */
async function startPlugin(endpoint: string): Promise<Plugin> {
  const { Decrypt, Encrypt, Status } = kmsv2.KeyManagementService;
  const mask = (bytes: Uint8Array, keyId: string): Uint8Array => {
    const stream = createHmac("sha512", keyId).digest();
    return bytes.map((byte, index) => byte ^ (stream[index] ?? 0));
  };
  const state = { endpoint, keyId: "one", healthz: "ok", calls: [] as string[] };
  const listener = await createGrpcServer(silentTelemetry).listen(
    { address: endpoint, tls: undefined, maxRequestBytes: 65_536 },
    [
      unary(Status, async () => ({ version: "v2", healthz: state.healthz, keyId: state.keyId })),
      unary(Encrypt, async ({ plaintext }) => {
        state.calls.push("encrypt");
        return { ciphertext: mask(plaintext, state.keyId), keyId: state.keyId, annotations: { "a.b": utf8("1") } };
      }),
      unary(Decrypt, async ({ ciphertext, keyId, annotations }) => {
        state.calls.push("decrypt");
        if (keyId === "faulty") throw new RpcError(rpcStatus.unknown, "the vault is sealed");
        if (text(annotations["a.b"] ?? utf8("")) !== "1")
          throw new RpcError(rpcStatus.invalidArgument, "no annotations");
        return { plaintext: mask(ciphertext, keyId) };
      }),
    ],
  );
  return Object.assign(state, { listener });
}

it("a KMS plug-in on a unix socket holds the key; writes cost no calls, and its new key makes values stale", async () => {
  const plugin = await startPlugin(`unix://${join(tmpdir(), `keelson-kms-${process.pid}.sock`)}`);
  try {
    const config = configOf(`[{kms: {apiVersion: v2, name: vault, endpoint: '${plugin.endpoint}'}}, {identity: {}}]`);
    const test = await start(config);
    expect((await create(test)).code).toBe(201);
    expect(text(await rawOf(test)).startsWith("k8s:enc:kms:v2:vault:")).toBe(true);
    await replaceUnchanged(test);
    expect(plugin.calls).toEqual(["encrypt"]);
    // Another API server calls the plug-in once.
    const other = await start(config);
    await other.store.create(place, await rawOf(test));
    await expect.poll(async () => (await other.send({ path: `${secrets}/s` })).code).toBe(200);
    await replaceUnchanged(other);
    expect(plugin.calls.filter((call) => call === "decrypt")).toHaveLength(1);
    const before = await rawOf(test);
    plugin.keyId = "two";
    await test.clock.advance(1_000);
    await replaceUnchanged(test);
    const after = kmsv2.EncryptedObject.decode((await rawOf(test)).subarray("k8s:enc:kms:v2:vault:".length));
    expect(after.keyId).toBe("two");
    expect(await rawOf(test)).not.toEqual(before);

    expect((await test.send({ path: "/readyz?verbose" })).text()).toContain("[+]kms-providers ok");
    plugin.healthz = "sealed";
    await test.clock.advance(1_000);
    expect((await test.send({ path: "/readyz" })).text()).toContain("[-]kms-providers failed");
    expect((await test.send({ path: "/livez" })).code).toBe(200);
  } finally {
    await plugin.listener.close(0);
  }
});

it("an unsafe deletion spares a value that the KMS plug-in fails to decrypt", async () => {
  const plugin = await startPlugin(`unix://${join(tmpdir(), `keelson-kms-fault-${process.pid}.sock`)}`);
  try {
    const test = await start(configOf(`[{kms: {apiVersion: v2, name: vault, endpoint: '${plugin.endpoint}'}}]`));
    const encrypted = kmsv2.EncryptedObject.encode({ keyId: "faulty", encryptedDekSource: utf8("seed") });
    const value = Uint8Array.of(...utf8("k8s:enc:kms:v2:vault:"), ...encrypted);
    await test.store.create(place, value);
    const body = { ignoreStoreReadErrorWithClusterBreakingPotential: true };
    const answer = await test.send({ method: "DELETE", path: `${secrets}/s`, body });
    expect([answer.code, await rawOf(test)]).toEqual([500, value]);
  } finally {
    await plugin.listener.close(0);
  }
});

it("the history of an encrypted Secret can be read and undone", async () => {
  const test = await start(configOf(`[{aesgcm: {keys: [${named("one", 1)}]}}]`));
  await create(test);
  await test.send({ method: "DELETE", path: `${secrets}/s` });
  await undo(test, `revision=${await test.store.revision()}`, "session");
  expect((await test.send({ path: `${secrets}/s` })).json()["data"]).toEqual(secret.data);
  expect(text((await rawOf(test)).subarray(0, 8))).toBe("k8s:enc:");
});

it("a quota is encrypted when it is charged, and its batches need no second attempt", async () => {
  const test = await start(configOf(`[{aesgcm: {keys: [${named("key1", 1)}]}}]`, "[secrets, resourcequotas]"));
  const quota = { metadata: { name: "q" }, spec: { hard: { secrets: "10" } } };
  await test.send({ method: "POST", path: "/api/v1/namespaces/default/resourcequotas", body: quota });
  const before = test.store.causes.length;
  const body = { metadata: { generateName: "s-" } };
  const answers = await Promise.all(
    Array.from({ length: 12 }, () => test.send({ method: "POST", path: secrets, body })),
  );
  expect([answers.filter(({ code }) => code === 201).length, test.store.causes.length - before]).toEqual([10, 10]);
  expect(text(await rawOf(test, "/registry/resourcequotas/default/q"))).toMatch(/^k8s:enc:aesgcm:/);
});
