// Proves that repair does no harm: it displaces no live member, takes no missing disk or foreign directory for damage, guesses
// nothing, and gives up on a failing disk. It also works for replicas, and beside members of release 0.8.0.
import { execFileSync } from "node:child_process";
import { cpSync, existsSync, globSync, mkdirSync, renameSync, rmSync, truncateSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { utf8 } from "@keelson/base";
import { etcdserverpb, storepb } from "@keelson/wire";
import { expect, onTestFinished, test } from "vitest";
import { checkOutRelease } from "../harness/earlier-release.ts";
import { freePorts } from "../harness/free-ports.ts";
import { storeMainIn } from "../harness/store-members.ts";
import { DamagedStore, patiently } from "./damaged-store.ts";
import { retried, type StoreOptions, StoreProcesses } from "./store-processes.ts";

const { Cluster, KV } = etcdserverpb;
const mayMount = process.platform === "linux" && process.getuid?.() === 0;
const waiting = "cannot repair this member yet";

async function start(options?: StoreOptions): Promise<DamagedStore> {
  const cluster = await DamagedStore.start(options);
  onTestFinished(() => cluster.store.stop());
  return cluster;
}

test("a second process does not displace a member that runs, or that is paused", async () => {
  const cluster = await start();
  const { store } = cluster;
  const id = await cluster.idOf(3);
  const [peerPort] = await freePorts(1);
  const flags = {
    name: "m3",
    "initial-advertise-peer-urls": store.peerUrl(3),
    "listen-peer-urls": `http://127.0.0.1:${peerPort}`,
  };
  store.spawn(4, { flags });
  expect(await store.ended(4)).toBe(1);
  expect(store.logOf(4)).toContain("store.duplicate-member");

  store.signal(3, "SIGSTOP");
  store.spawn(4, { flags });
  await expect.poll(() => store.logOf(4), patiently).toContain(waiting);
  store.signal(3, "SIGCONT");
  expect(await store.ended(4)).toBe(1);
  expect(await cluster.repaired()).toEqual([[], [], []]);
  expect(await cluster.idOf(3)).toBe(id);
});

test.skipIf(!mayMount)("a disk that is not mounted is no lost one, but a new disk in its place is", async () => {
  const cluster = await start();
  const { store } = cluster;
  const directory = cluster.path(3);
  const mount = (...args: readonly string[]): unknown => execFileSync("mount", [...args, directory]);
  const unmount = (): unknown => execFileSync("umount", [directory]);
  await cluster.whileStopped([3], () => {
    renameSync(directory, `${directory}.disk`);
    mkdirSync(directory);
    mount("--bind", `${directory}.disk`);
  });
  try {
    const id = await cluster.idOf(3);
    await cluster.whileStopped([3], unmount);
    expect(await store.ended(3)).toBe(1);
    mount("--bind", `${directory}.disk`);
    expect(store.logOf(3)).toContain("where nothing is mounted now");
    store.spawn(3);
    expect(await cluster.repaired()).toEqual([[], [], []]);
    expect(await cluster.idOf(3)).toBe(id);

    await cluster.whileStopped([3], () => {
      unmount();
      mount("-t", "tmpfs", "-o", "size=400m", "tmpfs");
    });
    expect(await cluster.repaired()).toEqual([[], [], ["member"]]);
  } finally {
    await store.kill(3);
    unmount();
  }
});

test("another member's or cluster's WAL is left as it is", async () => {
  const cluster = await start();
  const other = await start();
  const { store } = cluster;
  await other.store.kill(3, "SIGTERM");
  const id = await cluster.idOf(3);
  await store.kill(3, "SIGTERM");
  renameSync(cluster.path(3, "wal"), cluster.path(3, "own"));
  for (const [source, message] of [
    [cluster.path(2, "wal"), "these are the files of the member m2"],
    [other.path(3, "wal"), "another cluster runs at"],
  ] as const) {
    cpSync(source, cluster.path(3, "wal"), { recursive: true });
    store.spawn(3);
    expect(await store.ended(3)).toBe(1);
    expect(store.logOf(3, 1)).toContain(message);
    expect(existsSync(cluster.path(3, "wal/damaged"))).toBe(false);
    rmSync(cluster.path(3, "wal"), { recursive: true });
  }
  renameSync(cluster.path(3, "own"), cluster.path(3, "wal"));
  store.spawn(3);
  expect(await cluster.repaired()).toEqual([[], [], []]);
  expect(await cluster.idOf(3)).toBe(id);
});

test("two members without a WAL wait and name the command, and go on when one has it back", async () => {
  const cluster = await start();
  const { store } = cluster;
  await cluster.whileStopped([1, 2], () => {
    for (const member of [1, 2]) renameSync(cluster.path(member, "wal"), cluster.path(member, "lost"));
  });
  for (const member of [1, 2])
    await expect.poll(() => store.logOf(member), patiently).toMatch(new RegExp(`${waiting}.*--force-new-cluster`));
  await expect(cluster.read(3)).rejects.toThrow("no leader");
  await cluster.whileStopped([1], () => {
    rmSync(cluster.path(1, "wal"), { recursive: true });
    renameSync(cluster.path(1, "lost"), cluster.path(1, "wal"));
  });
  expect(await cluster.repaired()).toEqual([[], ["member"], []]);
});

test("each member fetches its own damaged value, also one that an entry needs", async () => {
  const cluster = await start();
  const values = [await cluster.write(1), await cluster.write(1), await cluster.write(1)];
  await cluster.flush();
  for (const [i, value] of values.entries()) cluster.flip(i + 1, "data/log/*.dat", value);
  const compare = values.map((value) => ({
    key: utf8(value.slice("the value of ".length, -1)),
    target: etcdserverpb.CompareTarget.VALUE,
    value: utf8(value),
  }));
  const txn = { compare, success: [{ requestPut: { key: utf8("other"), value: utf8("equal") } }] };
  expect(await retried(() => cluster.store.channel(1).unary(KV.Txn, txn))).toMatchObject({ succeeded: true });
  expect(await cluster.repaired()).toEqual([["value"], ["value"], ["value"]]);
});

test("a member that is damaged again and again stops, until a person says otherwise", async () => {
  const cluster = await start();
  const { store } = cluster;
  const damage = (): Promise<void> => cluster.whileStopped([3], () => cluster.flip(3, "identity.json", "memberId", 15));
  for (let round = 0; round < 5; round++) {
    await damage();
    await store.ready();
  }
  await damage();
  expect(await store.ended(3)).toBe(1);
  store.spawn(3);
  expect(await store.ended(3)).toBe(1);
  expect(store.logOf(3, 1)).toMatch(/is failing.*store\.disk-failing/);
  expect(cluster.takeRepairs(3)).toHaveLength(5);
  store.spawn(3);
  expect(await cluster.repaired()).toEqual([[], [], ["log"]]);
});

test("the only member rebuilds its database from a WAL that has every entry", async () => {
  const store = await StoreProcesses.start({ members: [1] });
  onTestFinished(() => store.stop());
  store.expectRepairs();
  const key = utf8("key");
  await retried(() => store.channel(1).unary(KV.Put, { key, value: utf8("kept") }));
  await store.kill(1, "SIGTERM");
  truncateSync(join(store.directory, "m1/data/data.mdb"), 5_000);
  store.spawn(1);
  await store.ready();
  expect((await retried(() => store.channel(1).unary(KV.Range, { key }))).count).toBe(1);
  expect((await store.channel(1).unary(storepb.Repairs.List, {})).repairs).toMatchObject([{ kind: "database" }]);
});

test("a replica returns as a replica, and the first member of a grown store founds no second one", async () => {
  const store = await StoreProcesses.start({ members: [1] });
  onTestFinished(() => store.stop());
  store.expectRepairs();
  const key = utf8("key");
  await retried(() => store.channel(1).unary(KV.Put, { key, value: utf8("kept") }));
  for (const member of [2, 3, 4]) {
    const urls = [store.peerUrl(member)];
    if (member < 4) await retried(() => store.channel(1).unary(Cluster.MemberAdd, { peerURLs: urls }));
    else await retried(() => store.channel(1).unary(storepb.Replicas.Add, { peerUrls: urls }));
    store.spawn(member, { join: [1, member] });
    await store.ready();
  }
  for (const member of [4, 1]) {
    await store.kill(member);
    store.loseDisk(member);
    store.spawn(member, member === 1 ? {} : { join: [1, member] });
    await store.ready();
    expect((await store.channel(member).unary(KV.Range, { key })).count).toBe(1);
  }
  // Peers that dial too late, and a host that has lost its record of them too.
  await store.kill(1);
  for (const member of [2, 3, 4]) store.signal(member, "SIGSTOP");
  store.loseDisk(1);
  rmSync(join(store.directory, ".state"), { recursive: true });
  store.spawn(1);
  expect((await retried(() => store.channel(1).unary(KV.Range, { key }))).count).toBe(0);
  for (const member of [2, 3, 4]) store.signal(member, "SIGCONT");
  await expect.poll(async () => (await store.channel(1).unary(KV.Range, { key })).count, patiently).toBe(1);
  expect(await store.channel(4).unary(storepb.Replicas.Status, {})).toMatchObject({ isReplica: true });
  expect((await store.channel(1).unary(Cluster.MemberList, { linearizable: true })).members).toHaveLength(4);
});

test("a replica that is killed between its removal and its addition still returns", async () => {
  const { store } = await start();
  const joining = { join: [1, 2, 3, 4] };
  await retried(() => store.channel(1).unary(storepb.Replicas.Add, { peerUrls: [store.peerUrl(4)] }));
  store.spawn(4, joining);
  await store.ready();
  // While a voter has been silent for an election timeout, a learner can be removed, but none can be added.
  await store.kill(3);
  await sleep(3_000);
  await store.kill(4);
  store.loseDisk(4);
  store.spawn(4, joining);
  const members = async () => (await store.channel(1).unary(Cluster.MemberList, { linearizable: true })).members;
  await expect.poll(members, patiently).toHaveLength(3);

  await store.kill(4);
  store.spawn(3);
  store.spawn(4, joining);
  await store.ready();
  expect(await store.channel(4).unary(storepb.Replicas.Status, {})).toMatchObject({ isReplica: true });
  expect(await members()).toHaveLength(4);
});

test(
  "a member repairs itself beside one of release 0.8.0 that leads, and can be rolled back",
  { timeout: 400_000 },
  async () => {
    const cluster = await start();
    const { store } = cluster;
    const checkout =
      process.env["KEELSON_EARLIER_RELEASE"] ?? checkOutRelease("72ed7fc0", join(store.directory, "earlier"));
    const earlier = { main: storeMainIn(checkout) };
    await cluster.whileStopped([1], () => undefined, earlier);
    expect(await cluster.repaired()).toEqual([[], [], []]);
    const targetID = await cluster.idOf(1);
    await retried(async () =>
      store.channel(await store.leader()).unary(etcdserverpb.Maintenance.MoveLeader, { targetID }),
    );

    await cluster.whileStopped([2], () => rmSync(cluster.path(2, "data"), { recursive: true }));
    expect(await cluster.repaired()).toEqual([[], ["database"], []]);
    await cluster.whileStopped([3], () => store.loseDisk(3));
    expect(await cluster.repaired()).toEqual([[], [], ["member"]]);
    expect(await store.leader()).toBe(1);
    const value = await cluster.write(1);
    await cluster.write(1);
    await cluster.whileStopped([2], () => cluster.flip(2, "wal/*.wal", value));
    expect(await cluster.repaired()).toEqual([[], ["log"], []]);
    expect(globSync(cluster.path(2, "wal/damaged/*.wal"))).not.toEqual([]);

    for (const member of [2, 3]) {
      await cluster.whileStopped([member], () => undefined, earlier);
      expect(await cluster.repaired()).toEqual([[], [], []]);
    }
  },
);
