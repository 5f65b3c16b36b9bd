// Proves that a restore gets the moment that it asks for, and that it names every bad file instead of skipping it.
import { must } from "@keelson/base";
import { holdsPrefix } from "@keelson/wire";
import { expect, test } from "vitest";
import type { BackupManifest } from "../manifest.ts";
import { verifyFiles } from "./inspect.ts";
import type { ListedFile } from "./names.ts";
import { dayMs, TestCluster } from "./testing/cluster.ts";
import { type MemoryLocation, repositoryAt, restore } from "./testing/world.ts";

/** A base at revision 1, and five segments with two revisions each. */
async function shipped(clusterId = 0xabcn): Promise<TestCluster> {
  const cluster = new TestCluster();
  cluster.store.clusterId = clusterId;
  await cluster.work(5, await cluster.started());
  return cluster;
}

const nth = (location: MemoryLocation, kind: ListedFile["kind"], index: number): string =>
  must(location.named(kind).at(index), "the file exists").file;

async function problemsAt(location: MemoryLocation): Promise<string> {
  const repository = repositoryAt(location);
  return (await verifyFiles(repository, await repository.list(), undefined)).problems.join("\n");
}

test("every revision, time and tag gives the state of that moment, also after a merge", async () => {
  const cluster = new TestCluster();
  const { store, location, clock } = cluster;
  const machine = await cluster.started();
  await cluster.work(2, machine);
  const timeMs = clock.wallMs();
  store.write(`${holdsPrefix}release`, "4");
  await cluster.work(2, machine);
  await machine.maintenance.run();
  expect(location.named("log0")).toEqual([]);
  for (let revision = 1; revision <= store.revision; revision++)
    expect((await restore(location, { kind: "revision", revision })).state).toEqual(store.stateAt(revision));
  expect((await restore(location, { kind: "time", timeMs })).point.revision).toBe(5);
  expect((await restore(location, { kind: "time", timeMs: timeMs - 1 })).point.revision).toBe(3);
  expect((await restore(location, { kind: "tag", name: "release" })).history).toEqual([2, 3, 4]);
  await expect(restore(location, { kind: "tag", name: "constructor" })).rejects.toThrow("it has: release");
  await expect(restore(location, { kind: "time", timeMs: 0 })).rejects.toThrow("does not go back to 1970");
  await expect(restore(location, { kind: "revision", revision: 11 })).rejects.toThrow("ends at revision 10");
  expect(await problemsAt(location)).toBe("");
});

const faults: Readonly<Record<string, (bytes: Uint8Array) => Promise<Uint8Array>>> = {
  "is damaged: it is truncated": async (bytes) => bytes.subarray(0, 50),
  "is damaged: it is truncated or altered": async (bytes) => bytes.subarray(0, -1),
  "is damaged: its header is altered": async (bytes) => bytes.map((byte, i) => (i === 20 ? byte ^ 1 : byte)),
  "is damaged: it does not start as a backup does": async (bytes) => bytes.toReversed(),
  "is foreign: it was written as": async () => {
    const { location } = await shipped(0xdefn);
    return must(location.files.get(nth(location, "log0", 2)), "the file exists");
  },
};

test.each(Object.entries(faults))(
  "a segment that %s is named, with the last revision before it",
  async (text, spoil) => {
    const { location, store } = await shipped();
    const file = nth(location, "log0", 2);
    location.files.set(file, await spoil(must(location.files.get(file), "the file exists")));
    await expect(restore(location)).rejects.toThrow(`${file} ${text}`);
    await expect(restore(location)).rejects.toThrow("a restore can go up to revision 5 (--to 5)");
    expect((await restore(location, { kind: "revision", revision: 5 })).state).toEqual(store.stateAt(5));
    expect(await problemsAt(location)).toContain(`${file} ${text}`);
  },
);

test("a missing segment is named by its revisions and its neighbours", async () => {
  const { location, clock } = await shipped();
  const [before, file, after] = [1, 2, 3].map((index) => nth(location, "log0", index));
  location.files.delete(file ?? "");
  const text = `revisions 6 to 7 are missing: no usable segment comes after /backups/${before} and before /backups/${after}`;
  await expect(restore(location)).rejects.toThrow(`${text}; a restore can go up to revision 5`);
  await expect(restore(location, { kind: "time", timeMs: clock.wallMs() - 600 })).rejects.toThrow(text);
  expect(await problemsAt(location)).toBe(text);
});

test("a file of another cluster under its own name is a warning, and its whole backup is a choice", async () => {
  const [{ location, store }, other] = [await shipped(), await shipped(0xdefn)];
  const file = nth(other.location, "log0", 4);
  location.files.set(file, must(other.location.files.get(file), "the file exists"));
  expect(await restore(location)).toMatchObject({
    state: store.stateAt(11),
    warnings: [expect.stringContaining(`${file} is foreign`)],
  });
  expect(await problemsAt(location)).toContain(`${file} is foreign`);
  for (const [name, bytes] of other.location.files) location.files.set(name, bytes);
  await expect(restore(location)).rejects.toMatchObject({ code: "backup.ambiguous" });
  expect((await restore(location, { kind: "latest" }, "1-0000000000000abc")).warnings).toEqual([]);
});

test("a damaged base is replaced by an older one, and a hole before the base only shortens the history", async () => {
  const cluster = await shipped();
  const { location, store, clock } = cluster;
  const segments = new Map(location.files);
  clock.nowMs += dayMs;
  await cluster.started();
  const [base, merged] = [nth(location, "base", 1), nth(location, "log1", 0)];
  const intact = must(location.files.get(base), "the file exists");
  location.files.set(base, intact.subarray(0, -3));
  expect(await restore(location)).toMatchObject({
    state: store.stateAt(11),
    warnings: [expect.stringContaining(`${base} is damaged`)],
  });

  for (const [name, bytes] of [...segments, [base, intact] as const]) location.files.set(name, bytes);
  location.files.delete(merged);
  location.files.delete(nth(location, "log0", 2));
  expect(await restore(location)).toMatchObject({
    state: store.stateAt(11),
    history: [8, 9, 10, 11],
    warnings: [expect.stringContaining("history begins after revision 7, since revisions 6 to 7 are missing")],
  });
});

test("users and the encryption configuration are those of the moment, and the CAs the newest", async () => {
  const cluster = new TestCluster();
  const { store, location, clock } = cluster;
  let version = "old";
  const manifest = async (): Promise<BackupManifest> => ({
    createdAt: String(clock.nowMs),
    version: "1",
    cluster: { storeToken: "t" },
    controlPlanes: [],
    pki: { "ca.key": version },
    files: { "/encryption.yaml": version },
  });
  const machine = await cluster.started("a", { manifest });
  store.write("leased", "1", 7n);
  await cluster.work(15, machine);
  expect(location.named("meta")).toHaveLength(1);
  store.auth = { ...store.auth, revision: 2, roles: [{ name: "reader", permissions: [] }] };
  await cluster.tick(machine);
  expect((await restore(location)).point.auth).toEqual(store.auth);
  version = "new";
  await cluster.work(15, machine);

  const early = await restore(location, { kind: "revision", revision: 4 });
  expect(early.manifest).toMatchObject({ pki: { "ca.key": "new" }, files: { "/encryption.yaml": "old" } });
  expect([early.point.auth?.roles, [...early.point.leaseTtlSeconds]]).toEqual([[], [[7n, 700]]]);
  const file = nth(location, "meta", -1);
  location.files.delete(file);
  await expect(restore(location)).rejects.toThrow(`${file} is missing`);
  expect(await problemsAt(location)).toBe(`/backups/${file} is missing`);
});

test("a restore goes on when the segments that it has listed are merged", async () => {
  const cluster = await shipped();
  const { location, store } = cluster;
  const listed = new Map(location.files);
  await cluster.started();
  const merged = new Map(location.files);
  const show = (files: ReadonlyMap<string, Uint8Array>): undefined => {
    location.files.clear();
    for (const [name, bytes] of files) location.files.set(name, bytes);
  };
  let requests = 0;
  location.fault = () => show(++requests < 5 ? listed : merged);
  expect(await restore(location)).toMatchObject({ state: store.stateAt(11), warnings: [] });
});

test("a Secret is never restored without the key that was new when it was written", async () => {
  const cluster = new TestCluster();
  let key = "old";
  const manifest = async (): Promise<BackupManifest> => ({
    createdAt: "2026-01-01T00:00:00Z",
    version: "1",
    cluster: { storeToken: "t" },
    controlPlanes: [],
    pki: { "encryption-config.json": key },
  });
  const machine = await cluster.started("a", { manifest });
  await cluster.work(3, machine);
  for (key of ["second", "third"]) {
    cluster.store.write("/registry/secrets/default/db", key);
    await cluster.tick(machine);
    const { state, manifest: restored } = await restore(cluster.location);
    expect([state["/registry/secrets/default/db"], restored?.pki]).toEqual([key, { "encryption-config.json": key }]);
  }
});
