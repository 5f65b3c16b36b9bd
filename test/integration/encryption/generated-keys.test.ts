// Tests the generated keys against an API server: the first encryption, rotations that are interrupted, and
// a user's own configuration beside them.
import { randomBytes } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createNodeCiphers } from "@keelson/adapters";
import { readTextFile } from "@keelson/adapters/node";
import { resources } from "@keelson/api";
import { AppError, text, utf8 } from "@keelson/base";
import {
  advanceEncryption,
  type EncryptedCluster,
  ensureKeyringFile,
  readKeyring,
  requestRotation,
  unfinishedEncryption,
} from "@keelson/components/encryption";
import { defaultHistory } from "@keelson/components/history";
import type { ApiClient } from "@keelson/control";
import { prefixRange } from "@keelson/etcd-client";
import { createMemoryDisk, createVirtualClock } from "@keelson/sim";
import { expect, onTestFinished, test } from "vitest";
import { createTestServer } from "../../../services/apiserver/src/testing/test-server.ts";
import { clientOf } from "../../harness/test-server-client.ts";

const password = btoa("swordfish");

type Options = { readonly hasKey?: boolean; readonly own?: string };

/** `own` is the user's configuration, which the server reloads. */
async function start({ hasKey = true, own }: Options = {}) {
  const folder = mkdtempSync(join(tmpdir(), "keelson-keys-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const [keyringFile, ownFile] = [join(folder, "keys.json"), join(folder, "own.json")];
  if (hasKey) ensureKeyringFile(keyringFile);
  const flags = [`--default-encryption-config=${keyringFile}`];
  if (own !== undefined) {
    writeFileSync(ownFile, own);
    flags.push(`--encryption-provider-config=${ownFile}`, "--encryption-provider-config-automatic-reload");
  }
  const clock = createVirtualClock(() => new Promise<void>((resolve) => setImmediate(resolve)));
  const files = { disk: createMemoryDisk(), readFile: readTextFile, print: () => undefined };
  const entropy = { bytes: (length: number) => new Uint8Array(randomBytes(length)) };
  const server = await createTestServer(clock, flags, undefined, {}, { files, entropy, ciphers: createNodeCiphers() });
  const api = clientOf(server, clock);
  const { store } = server;
  const { from, end } = prefixRange("/registry/secrets/");
  /** How each Secret is stored at a revision, or now: its provider and key, or its text. */
  const stored = async (revision = 0): Promise<readonly string[]> =>
    (await store.range(from, end, { revision })).entries.map(
      ({ value }) => /^k8s:enc:(\w+):v1:([^:]+):/.exec(text(value))?.slice(1).join(" ") ?? text(value),
    );
  const create = async (...names: readonly string[]): Promise<void> => {
    for (const name of names) {
      const created = await api.create(resources.secrets, {
        metadata: { name, namespace: "default" },
        data: { password },
      });
      expect(created.ok).toBe(true);
    }
  };
  const replaceOwn = async (configuration: string): Promise<void> => {
    writeFileSync(ownFile, configuration);
    await clock.advance(61_000);
  };
  const cluster: EncryptedCluster = { name: "test", keyringFile, history: defaultHistory, store };
  const activeKey = (): string => `aesgcm ${readKeyring(keyringFile).active}`;
  return { server, api, store, cluster, stored, create, replaceOwn, activeKey };
}

function ownConfiguration(resource: string, providers: readonly object[]): string {
  const rules = [{ resources: [resource], providers }];
  return JSON.stringify({
    apiVersion: "apiserver.config.k8s.io/v1",
    kind: "EncryptionConfiguration",
    resources: rules,
  });
}

const ownProvider = { aescbc: { keys: [{ name: "mine", secret: btoa("k".repeat(32)) }] } };

test("a server that runs without keys gets its first, and no plain value stays in the history", async () => {
  const { api, store, cluster, stored, create, activeKey } = await start({ hasKey: false });
  await create("deleted", "kept");
  const before = await store.revision();
  await api.delete(resources.secrets, "default/deleted");
  expect(await stored(before)).toEqual([expect.stringContaining(password), expect.stringContaining(password)]);

  const erasureObstacle = () => Promise.resolve("no backup yet");
  expect(await advanceEncryption(cluster, { api, erasureObstacle })).toBe("failed");
  expect(await stored()).toEqual([activeKey()]);
  expect(await unfinishedEncryption(cluster)).toBe("the encryption of Secrets is unfinished: no backup yet");
  expect((await stored(before)).join()).toContain(password);

  expect(await advanceEncryption(cluster, { api })).toBe("done");
  expect((await stored(before)).join()).not.toContain(password);
  expect(await unfinishedEncryption(cluster)).toBeUndefined();
  expect(await api.get(resources.secrets, "default/kept")).toMatchObject({ object: { data: { password } } });
});

test.each([0, 7 * 86_400_000])("earlier values stay where --history-secrets is %d ms", async (historySecretsMs) => {
  const { api, store, cluster, stored, create, activeKey } = await start({ hasKey: false });
  await create("kept");
  const before = await store.revision();
  const history = { ...defaultHistory, historySecretsMs };
  expect(await advanceEncryption({ ...cluster, history }, { api })).toBe("done");
  expect([await stored(), await stored(before)]).toEqual([[activeKey()], [expect.stringContaining(password)]]);
});

test("a rotation that is interrupted at any call ends with one new key, and the history stays readable", async () => {
  const { server, api, store, cluster, stored, create, activeKey } = await start();
  await create("a", "b", "c");
  const before = await store.revision();
  let interruptions = 0;
  for (let rotations = 1; interruptions === rotations - 1; rotations++) {
    expect(await requestRotation(cluster)).toBe(true);
    expect(await requestRotation(cluster)).toBe(false);
    // The call takes effect, and its answer is lost.
    let callsLeft = rotations;
    const failing = <Target extends object>(target: Target): Target =>
      new Proxy(target, {
        get:
          (object, name) =>
          async (...values: unknown[]) => {
            const answer: unknown = await Reflect.apply(Reflect.get(object, name) as () => unknown, object, values);
            if (--callsLeft === 0) throw new AppError("store.uncertain", "interrupted");
            return answer;
          },
      });
    await advanceEncryption({ ...cluster, store: failing(store) }, { api: failing(api) }).catch(() => interruptions++);
    expect(await advanceEncryption(cluster, { api })).toBe("done");
    expect(readKeyring(cluster.keyringFile).keys).toHaveLength(rotations + 1);
    expect(await stored()).toEqual([activeKey(), activeKey(), activeKey()]);
  }
  expect(interruptions).toBeGreaterThan(8);
  const past = await server.send({ path: `/api/v1/secrets?resourceVersion=${before}&resourceVersionMatch=Exact` });
  expect(past.json()["items"]).toMatchObject([{ data: { password } }, { data: { password } }, { data: { password } }]);
});

test("a Secret that admission refuses holds up no other, and is named", async () => {
  const { api, cluster, stored, create, activeKey } = await start();
  await create("a", "b");
  const old = activeKey();
  await requestRotation(cluster);
  const status = { code: 403, reason: "Forbidden", message: "denied by a policy" };
  const patch: ApiClient["patch"] = (type, key, ...rest) =>
    key === "default/a" ? Promise.resolve({ ok: false, status }) : api.patch(type, key, ...rest);
  expect(await advanceEncryption(cluster, { api: { patch } })).toBe("failed");
  expect(await stored()).toEqual([old, activeKey()]);
  expect(await unfinishedEncryption(cluster)).toContain("default/a cannot be rewritten: denied by a policy");
});

test("the generated key encrypts Secrets unless the user's configuration covers them, and decrypts them in any case", async () => {
  const { server, api, cluster, stored, create, replaceOwn, activeKey } = await start({
    own: ownConfiguration("configmaps", [ownProvider]),
  });
  await create("a");
  await replaceOwn(ownConfiguration("secrets", [ownProvider]));
  await create("b");
  expect(await advanceEncryption(cluster, { api, rescans: true })).toBe("done");
  expect(await stored()).toEqual([activeKey(), "aescbc mine"]);
  await api.patch(resources.secrets, "default/a", {}, { type: "merge" });
  expect(await stored()).toEqual(["aescbc mine", "aescbc mine"]);
  // The user has left out `identity`, which the generated file does not bring back.
  expect(() => server.server.transformer?.decrypt(utf8("/registry/secrets/default/plain"), utf8("{}"))).toThrow(
    "no matching",
  );
});

test("Secrets that the user's configuration leaves in plain text keep their history", async () => {
  const { api, store, cluster, stored, create } = await start({ own: ownConfiguration("secrets", [{ identity: {} }]) });
  await create("deleted", "kept");
  const before = await store.revision();
  await api.delete(resources.secrets, "default/deleted");
  expect(await advanceEncryption(cluster, { api, rescans: true })).toBe("done");
  expect(await stored(before)).toEqual([expect.stringContaining(password), expect.stringContaining(password)]);
});

test("a server keeps encrypting when the file is damaged or removed, and does not start with a damaged one", async () => {
  const { cluster, stored, create, activeKey } = await start();
  const key = activeKey();
  const whole = readFileSync(cluster.keyringFile, "utf8");
  writeFileSync(cluster.keyringFile, whole.slice(0, -40));
  await create("a");
  const files = { disk: createMemoryDisk(), readFile: readTextFile, print: () => undefined };
  const clock = createVirtualClock(() => Promise.resolve());
  const flags = [`--default-encryption-config=${cluster.keyringFile}`];
  await expect(createTestServer(clock, flags, undefined, {}, { files, ciphers: createNodeCiphers() })).rejects.toThrow(
    "error while parsing",
  );
  rmSync(cluster.keyringFile);
  await create("b");
  expect(await stored()).toEqual([key, key]);
});
