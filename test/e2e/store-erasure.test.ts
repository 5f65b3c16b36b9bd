// Proves with real members that one erasure removes the past of thousands of keys from every file, also
// on a replica, and that the store confirms it only then. With KEELSON_EARLIER_STORE_MAIN, it also proves that a
// member of that release is named, and erases its copy once it is upgraded.
import { join } from "node:path";
import { createPrng, must, text, utf8 } from "@keelson/base";
import { erasuresPrefix, etcdserverpb, holdsPrefix, storepb } from "@keelson/wire";
import { expect, onTestFinished, test } from "vitest";
import { searchFiles } from "../judges/secrets/search-files.ts";
import { keelson } from "./local-cluster.ts";
import { retried, StoreProcesses } from "./store-processes.ts";

const { KV } = etcdserverpb;
const { History } = storepb;
const prefix = "/registry/secrets/";
const leaked = "Zq7xK2mWv9RtLp4cB5nY";
const patiently = { timeout: 120_000, interval: 100 };
const earlierMain = process.env["KEELSON_EARLIER_STORE_MAIN"];

async function start(members: readonly number[], flags: Readonly<Record<string, string>> = {}) {
  const store = await StoreProcesses.start({ members, flags: { archive: "true", ...flags } });
  onTestFinished(() => store.stop());
  const put = async (key: string, value: string): Promise<number> =>
    (await retried(() => store.channel(1).unary(KV.Put, { key: utf8(key), value: utf8(value) }))).header?.revision ?? 0;
  const compact = async (): Promise<void> => {
    const revision = await put("/marker", "");
    await retried(() => store.channel(1).unary(KV.Compact, { revision, physical: true }));
  };
  const pending = async (revision: number): Promise<readonly string[]> =>
    (await retried(() => store.channel(1).unary(History.Erasure, { revision }))).pending.map(
      ({ place, reason }) => `${place}: ${reason}`,
    );
  const valueAt = async (key: string, revision: number): Promise<string> =>
    text(must((await store.channel(1).unary(History.Range, { key: utf8(key), revision })).kvs[0], "it existed").value);
  return { store, put, compact, pending, valueAt };
}

test("a prefix of 3,000 keys is in no file once the store confirms it", { timeout: 300_000 }, async () => {
  const { store, put, compact, pending, valueAt } = await start([1, 2, 3]);
  const added = await keelson("store", "replica", "add", "m4", store.peerUrl(4), "--endpoints", store.endpoint(1));
  expect(added.code, added.err).toBe(0);
  store.spawn(4, { join: [1, 2, 3, 4] });
  await store.ready();

  const prng = createPrng("erasure");
  const keys = Array.from({ length: 3_000 }, (_, i) => utf8(`${prefix}ns/${i}`));
  const writeAll = async (operationOf: (key: Uint8Array) => object): Promise<void> => {
    for (let next = 0; next < keys.length; next += 100) {
      const success = keys.slice(next, next + 100).map(operationOf);
      await retried(() => store.channel(1).unary(KV.Txn, { success }));
    }
  };
  const putting = (word: string) => (key: Uint8Array) => ({
    requestPut: { key, value: utf8(`${word}-${prng.u32()}`) },
  });
  const outside = await put("/registry/secrets0", "kept-earlier");
  await put("/registry/secrets0", "kept");
  await writeAll(putting(leaked));
  await compact();
  await writeAll(putting(leaked));
  await writeAll((key) => (prng.chance(0.3) ? { requestDeleteRange: { key } } : putting("current")(key)));
  const leaks = (member: number): readonly string[] =>
    searchFiles([join(store.directory, `m${member}`)], [leaked]).map(({ path }) => path);
  for (const member of [1, 2, 3, 4])
    await expect.poll(() => leaks(member).some((path) => path.endsWith(".seg")), patiently).toBe(true);

  await store.kill(3, "SIGTERM");
  if (earlierMain !== undefined) store.spawn(3, { main: earlierMain });
  await store.ready();
  const revision = await put(erasuresPrefix + prefix, "{}");
  const third = earlierMain === undefined ? "it does not answer" : "it runs an earlier release";
  await expect.poll(() => pending(revision), patiently).toEqual([expect.stringContaining(`m3: ${third}`)]);
  expect([1, 2, 4].flatMap(leaks)).toEqual([]);
  expect(leaks(3)).not.toEqual([]);

  if (earlierMain !== undefined) await store.kill(3, "SIGTERM");
  store.spawn(3);
  await expect.poll(() => pending(revision), patiently).toEqual([]);
  expect(leaks(3)).toEqual([]);
  expect(await valueAt("/registry/secrets0", outside)).toBe("kept-earlier");
  const { kvs } = await store.channel(3).unary(KV.Range, { key: utf8(prefix), rangeEnd: utf8("/registry/secrets0") });
  expect(new Set(kvs.map(({ value }) => text(value).split("-")[0]))).toEqual(new Set(["current"]));
});

test("a tag keeps a secret's earlier value only on request", { timeout: 120_000 }, async () => {
  const { put, compact, valueAt } = await start([1], { "archive-secret-retention": "2s" });
  const first = await put(`${prefix}ns/db`, "first");
  // As release 0.8 wrote it.
  await put(`${holdsPrefix}plain`, JSON.stringify({ revision: first, atMs: 0, user: "ada" }));
  const second = await put(`${prefix}ns/db`, "second");
  await put(`${holdsPrefix}asked`, JSON.stringify({ revision: second, keepsSecrets: true }));
  await put(`${prefix}ns/db`, "third");
  await compact();
  await expect.poll(() => valueAt(`${prefix}ns/db`, first), patiently).toBe("");
  expect(await valueAt(`${prefix}ns/db`, second)).toBe("second");
});
