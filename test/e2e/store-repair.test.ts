// Proves that real members repair damaged and lost files by themselves, with unchanged flags and no supervisor, and that
// each repair is the least that will do.
import { cpSync, existsSync, globSync, rmSync, truncateSync } from "node:fs";
import { must } from "@keelson/base";
import { storepb } from "@keelson/wire";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { DamagedStore, patiently } from "./damaged-store.ts";
import { sleep } from "./store-processes.ts";

const values = "data/log/*.dat";
const wal = "wal/*.wal";
let cluster: DamagedStore;

beforeAll(async () => {
  cluster = await DamagedStore.start();
}, 90_000);

afterAll(() => cluster.store.stop());

const remove = (member: number, ...names: readonly string[]): void =>
  rmSync(cluster.path(member, ...names), { recursive: true });

describe("one damaged member", { timeout: 120_000 }, () => {
  test("fetches a value while it serves, and says so", async () => {
    const { store } = cluster;
    const value = await cluster.write(1);
    await cluster.flush();
    cluster.flip(2, values, value);
    expect([...(await cluster.read(2)).values()]).toContain(value);
    await expect.poll(() => store.logOf(2), patiently).toContain("repaired this member");
    expect(await store.channel(2).unary(storepb.Repairs.List, {})).toMatchObject({
      name: "m2",
      repairs: [{ kind: "value", cause: expect.stringContaining("wrong checksum") }],
    });
    const metrics = await (await fetch(`http://${store.endpoint(2)}/metrics`)).text();
    expect(metrics).toContain('keelson_store_repairs_total{kind="value"} 1');
    expect(store.logOf(2)).not.toContain("restarts to repair itself");
    expect(await cluster.repaired()).toEqual([[], ["value"], []]);
  });

  test("takes a snapshot for a missing file, and keeps its ID and the rest as evidence", async () => {
    const leader = await cluster.store.leader();
    const id = await cluster.idOf(leader);
    await cluster.whileStopped([leader], () => rmSync(must(globSync(cluster.path(leader, values))[0], "a file")));
    expect((await cluster.repaired()).flat()).toEqual(["database"]);
    expect(await cluster.idOf(leader)).toBe(id);
    expect(existsSync(cluster.path(leader, "damaged/data/data.mdb"))).toBe(true);
  });

  test("returns as a new member from an empty directory, also a second time", async () => {
    const ids = new Set([await cluster.idOf(3)]);
    for (let round = 0; round < 2; round++) {
      await cluster.whileStopped([3], () => remove(3));
      expect(await cluster.repaired()).toEqual([[], [], ["member"]]);
      ids.add(await cluster.idOf(3));
    }
    expect(ids.size).toBe(3);
  });

  test("returns as a new member if its WAL is cut", async () => {
    await cluster.whileStopped([1], () => {
      for (const path of globSync(cluster.path(1, wal))) truncateSync(path, 300);
    });
    expect(await cluster.repaired()).toEqual([["member"], [], []]);
    expect(globSync(cluster.path(1, "wal/damaged/*.wal"))).not.toEqual([]);
  });

  test("that runs writes a new WAL in place of a deleted one, and keeps its ID", async () => {
    const id = await cluster.idOf(1);
    rmSync(must(globSync(cluster.path(1, wal)).sort()[0], "a segment"));
    await expect.poll(() => existsSync(cluster.path(1, "repairs.json")), patiently).toBe(true);
    await cluster.whileStopped([1], () => undefined);
    expect(await cluster.repaired()).toEqual([["log"], [], []]);
    expect(await cluster.idOf(1)).toBe(id);
  });

  test("that runs returns as a new member if the directory of its WAL is deleted", async () => {
    remove(3, "wal");
    await expect.poll(() => existsSync(cluster.path(3, "repairs.json")), patiently).toBe(true);
    expect(await cluster.repaired()).toEqual([[], [], ["member"]]);
  });

  test("that is put back to an older copy does not vote, even if no leader has seen the difference", async () => {
    const { store } = cluster;
    const copy = `${cluster.path(2)}.copy`;
    await cluster.whileStopped([2], () => cpSync(cluster.path(2), copy, { recursive: true }));
    await cluster.repaired();
    await sleep(500);
    await Promise.all([1, 2, 3].map((member) => store.kill(member, "SIGTERM")));
    remove(2);
    cpSync(copy, cluster.path(2), { recursive: true });
    for (const member of [2, 3]) store.spawn(member);
    await expect.poll(() => store.logOf(2), patiently).toContain("has applied entries that its log no longer has");
    await expect(cluster.read(3)).rejects.toThrow("no leader");
    store.spawn(1);
    expect(await cluster.repaired()).toEqual([[], ["member"], []]);
  });
});

describe("several damaged members", { timeout: 120_000 }, () => {
  test("a value on one, and the WAL on another", async () => {
    const value = await cluster.write(1);
    await cluster.whileStopped([1, 2], () => {
      cluster.flip(1, values, value);
      cluster.flip(2, wal, value);
    });
    expect(await cluster.repaired()).toEqual([["value"], ["log"], []]);
  });

  test("the database of one, which alone has the last writes, and all of another", async () => {
    const { store } = cluster;
    await store.kill(3, "SIGTERM");
    await cluster.write(3);
    await cluster.whileStopped([1, 2], () => {
      remove(1, "data");
      remove(2);
    });
    await expect.poll(() => store.logOf(1, 5), patiently).toContain("raft status");
    store.spawn(3);
    expect(await cluster.repaired()).toEqual([["database"], ["member"], []]);
  });

  test("another entry in the WAL of each", async () => {
    const entries = [await cluster.write(1), await cluster.write(1), await cluster.write(1)];
    await cluster.repaired();
    await cluster.whileStopped([1, 2, 3], () => {
      for (const [i, value] of entries.entries()) cluster.flip(i + 1, wal, value);
    });
    expect(await cluster.repaired()).toEqual([["log"], ["log"], ["log"]]);
  });

  test("the identity of two, and the record of its peers on the third", async () => {
    await cluster.whileStopped([1, 2, 3], () => {
      remove(3, "identity.json");
      cluster.flip(1, "identity.json", "memberId", 15);
      cluster.flip(2, "wal/peers.json", "peers", 33);
    });
    expect(await cluster.repaired()).toEqual([["log"], ["log"], ["log"]]);
  });
});
