// Proves where `store snapshot restore` puts a member, which revision and cluster ID it gives it, and what it warns of.
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, utimesSync, writeFileSync } from "node:fs";
import { createHash } from "node:crypto";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createStoreState } from "@keelson/etcd";
import { openLmdbStorage } from "@keelson/adapters/lmdb";
import { MemoryStorage } from "@keelson/sim";
import { afterAll, expect, onTestFinished, test } from "vitest";
import type { CommandContext } from "../command.ts";
import { restoreCommand } from "./restore.ts";
import { snapshotRestoreCommand } from "./snapshot.ts";

const folder = mkdtempSync(join(tmpdir(), "keelson-restore-"));
afterAll(() => rmSync(folder, { recursive: true }));

const snapshot = join(folder, "snapshot.db");
const database = Buffer.concat([...createStoreState({ storage: new MemoryStorage() }).database("3.6.0").chunks]);
const withDigest = Buffer.concat([database, createHash("sha256").update(database).digest()]);
writeFileSync(snapshot, withDigest);

const ofTwo = "--initial-cluster=default=http://localhost:2380,other=http://localhost:2381";

async function restore(name: string, ...flags: readonly string[]) {
  const said = { out: "", err: "" };
  const context = { env: {}, out: (text: string) => (said.out += text), err: (text: string) => (said.err += text) };
  await snapshotRestoreCommand.run(
    [snapshot, `--data-dir=${join(folder, name)}`, ...flags],
    context as unknown as CommandContext,
  );
  const { clusterId } = JSON.parse(readFileSync(join(folder, name, "identity.json"), "utf8")) as { clusterId: string };
  return { revision: Number(/at revision (\d+)/.exec(said.out)?.[1]), clusterId, err: said.err };
}

test("empty mount points take the data and the WAL, and a failed restore leaves them empty", async () => {
  for (const name of ["data", "wal"]) mkdirSync(join(folder, name, "lost+found"), { recursive: true });
  const walFlag = `--wal-dir=${join(folder, "wal")}`;
  writeFileSync(snapshot, database);
  await expect(restore("data", walFlag)).rejects.toMatchObject({ code: "backup.damaged" });
  writeFileSync(snapshot, withDigest);
  expect(readdirSync(join(folder, "data"))).toEqual(["lost+found"]);
  await restore("data", walFlag);
  expect(readdirSync(join(folder, "data"))).not.toContain("wal");
  expect(readdirSync(join(folder, "wal")).some((name) => name.endsWith(".wal"))).toBe(true);
  await expect(restore("elsewhere", walFlag)).rejects.toMatchObject({ code: "backup.directory-in-use" });
});

test("a snapshot that is restored twice gives two stores, the later one above the earlier", async () => {
  const first = await restore("first");
  const second = await restore("second");
  expect(second.revision).toBeGreaterThan(first.revision);
  expect(second.clusterId).not.toBe(first.clusterId);
  expect(second.err).toBe("");
});

test("members that are restored separately agree, and leave their revision to their first start", async () => {
  const one = await restore("one", ofTwo);
  const other = await restore("other", ofTwo, "--name=other", "--initial-advertise-peer-urls=http://localhost:2381");
  expect(other).toMatchObject({ revision: 2, clusterId: one.clusterId, err: "" });
});

test("a repeated restore of several members gets another cluster ID from a new token", async () => {
  const first = await restore("repeated", ofTwo);
  expect((await restore("new-token", ofTwo, "--initial-cluster-token=second")).clusterId).not.toBe(first.clusterId);
});

test("a clock that is behind the snapshot is refused, unless it is ignored", async () => {
  const tomorrow = new Date(Date.now() + 86_400_000);
  utimesSync(snapshot, tomorrow, tomorrow);
  onTestFinished(() => utimesSync(snapshot, new Date(), new Date()));
  for (const flags of [[], [ofTwo]])
    await expect(restore("behind", ...flags)).rejects.toMatchObject({ code: "store.wrong-clock" });
  expect((await restore("behind", "--ignore-clock")).revision).toBeGreaterThan(1e13);
});

test("without a bump the revision stays, and the command says what clients risk", async () => {
  const { revision, err } = await restore("unchanged", "--bump-revision=0", "--mark-compacted=false");
  expect(revision).toBe(1);
  expect(err).toContain("watchers can miss changes, and fencing tokens can fall");
});

test("the members of a local cluster agree, and a second restore begins above the first", async () => {
  const dataDir = join(folder, "local");
  mkdirSync(dataDir);
  const options = { storeMembers: 3, portBase: 20_000, runtime: "hollow" };
  writeFileSync(join(dataDir, "cluster.json"), JSON.stringify({ format: 1, token: "t", options }));
  const context = { env: {}, out: () => undefined, err: () => undefined } as unknown as CommandContext;
  const restoreAll = async (): Promise<number> => {
    await restoreCommand.run([snapshot, `--data-dir=${dataDir}`], context);
    const revisions = new Set<number>();
    for (const name of ["store-1", "store-2", "store-3"]) {
      const storage = openLmdbStorage({ directory: join(dataDir, "data", name, "data") });
      revisions.add(createStoreState({ storage }).revision);
      await storage.close();
    }
    expect(revisions.size).toBe(1);
    return Math.max(...revisions);
  };
  const first = await restoreAll();
  expect(await restoreAll()).toBeGreaterThan(first);
});
