// Proves the value log on a real member and real files: conversions that are killed or meet a full disk, space that
// comes back by itself, an erased value that is in no file, damage that is never served, and snapshots between members.
import { execFileSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { globSync, mkdtempSync, readFileSync, rmSync, statfsSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { crc32c, must, utf8 } from "@keelson/base";
import { erasuresPrefix, etcdserverpb } from "@keelson/wire";
import { expect, onTestFinished, test } from "vitest";
import { freePorts } from "../harness/free-ports.ts";
import { checkOutRelease } from "../harness/earlier-release.ts";
import { retried, sleep, type SpawnOptions, StoreProcesses } from "./store-processes.ts";

const { KV, Maintenance } = etcdserverpb;
const mayMount = process.platform === "linux" && process.getuid?.() === 0;
const mebibyte = 1024 ** 2;
const patiently = { timeout: 60_000, interval: 20 };

async function start(flags: Readonly<Record<string, string>> = {}) {
  const store = await StoreProcesses.start({ members: [1], flags });
  onTestFinished(() => store.stop());
  const directory = flags["data-dir"] ?? join(store.directory, "m1");
  const put = async (key: string, value: Uint8Array): Promise<number> =>
    (await retried(() => store.channel(1).unary(KV.Put, { key: utf8(key), value }))).header?.revision ?? 0;
  const restartedHash = async (options?: SpawnOptions): Promise<number> => {
    if (store.runs(1)) await store.kill(1, "SIGTERM");
    store.spawn(1, options);
    await store.ready();
    return (await retried(() => store.channel(1).unary(Maintenance.HashKV, {}))).hash;
  };
  const filesWith = (text: string, pattern = "{data,data/log}/*.{mdb,dat}"): string[] =>
    globSync(`${directory}/${pattern}`).filter((path) => readFileSync(path).includes(text));
  return { store, directory, put, restartedHash, filesWith };
}

test.skipIf(!mayMount)("a conversion survives kills and a full disk", { timeout: 400_000 }, async () => {
  const disk = mkdtempSync(join(tmpdir(), "keelson-conversion-"));
  execFileSync("mount", ["-t", "tmpfs", "-o", "size=500m", "tmpfs", disk]);
  onTestFinished(() => {
    execFileSync("umount", ["--lazy", disk]);
    rmSync(disk, { recursive: true });
  });
  const freeBytes = (): number => statfsSync(disk).bavail * statfsSync(disk).bsize;
  const { store, put, restartedHash, filesWith } = await start({ "data-dir": join(disk, "m1") });
  // The last release that writes format 3.
  const checkout =
    process.env["KEELSON_EARLIER_RELEASE"] ?? checkOutRelease("72ed7fc0", join(store.directory, "earlier"));
  const earlier = { main: join(checkout, "services/store/src/main.ts") };
  await restartedHash({ ...earlier, flags: { "data-format": "3" } });
  await put("marked", utf8("a value of format 3"));
  for (let i = 0; i < 100; i++) await put(`key ${i % 70}`, randomBytes(mebibyte / 2));
  const hash = await restartedHash(earlier);
  await store.kill(1, "SIGTERM");

  for (const leftBytes of [100 * mebibyte, 5 * mebibyte]) {
    writeFileSync(join(disk, "filler"), new Uint8Array(freeBytes() - leftBytes));
    store.spawn(1);
    expect(await store.ended(1)).toBe(1);
    expect(store.logOf(1)).toMatch(/from format 3 to 4 needs 12\d MiB/);
    expect(freeBytes()).toBeGreaterThan(leftBytes - 4 * mebibyte);
    rmSync(join(disk, "filler"));
  }
  const before = freeBytes();
  for (const copiedBytes of [10 * mebibyte, 30 * mebibyte, 48 * mebibyte]) {
    store.spawn(1);
    for (let i = 0; i < 10_000 && freeBytes() > before - copiedBytes; i++) await sleep(2);
    await store.kill(1);
  }
  expect(await restartedHash()).toBe(hash);
  await store.kill(1, "SIGTERM");
  expect(filesWith("a value of format 3")).toEqual([expect.stringMatching(/\.dat$/)]);
  expect(await restartedHash(earlier)).toBe(hash);
});

test("space comes back, erased values leave the files, and damage is not served", { timeout: 300_000 }, async () => {
  const { store, put, restartedHash, filesWith } = await start();
  await put("secret", utf8("leaked before a compaction"));
  let revision = 0;
  for (let i = 0; i < 60; i++) revision = await put(i % 6 === 0 ? `kept ${i}` : "replaced", randomBytes(200_000));
  await store.channel(1).unary(KV.Compact, { revision });
  await expect
    .poll(async () => (await store.channel(1).unary(Maintenance.Status, {})).dbSize, patiently)
    .toBeLessThan(4_000_000);

  await put("secret", utf8("leaked after it"));
  await put("secret", utf8("the current value"));
  await expect.poll(() => filesWith("leaked after it"), patiently).not.toEqual([]);
  expect(filesWith("leaked", "wal/*")).not.toEqual([]);
  await put(`${erasuresPrefix}secret`, utf8("{}"));
  await expect.poll(() => filesWith("leaked"), patiently).toEqual([]);
  await expect.poll(() => filesWith("leaked", "wal/*"), patiently).toEqual([]);

  await put("other secret", utf8("leaked before a stop"));
  const past = { key: utf8("other secret"), revision: (await put("other secret", utf8("new"))) - 1 };
  await put(`${erasuresPrefix}other secret`, utf8("{}"));
  await expect.poll(async () => (await store.channel(1).unary(KV.Range, past)).kvs[0]?.value[0], patiently).toBe(0x7b);
  await sleep(100);
  await store.kill(1, "SIGTERM");
  expect(filesWith("leaked")).toEqual([]);

  await restartedHash();
  await expect.poll(() => filesWith("leaked", "wal/*"), patiently).toEqual([]);
  await store.kill(1, "SIGTERM");

  const path = must(filesWith("the current value")[0], "a file has the value");
  const bytes = readFileSync(path);
  bytes.write("T", bytes.indexOf("the current value"));
  writeFileSync(path, bytes);
  store.expectRepairs();
  store.spawn(1);
  await store.ready();
  await expect(store.channel(1).unary(KV.Range, { key: utf8("secret") })).rejects.toMatchObject({ status: 14 });
  expect((await store.channel(1).unary(KV.Range, { key: utf8("kept 0") })).count).toBe(1);
  expect(store.logOf(1)).toContain("has a wrong checksum");
  await store.kill(1, "SIGTERM");

  rmSync(path);
  store.spawn(1);
  expect(await store.ended(1)).toBe(1);
  expect(store.logOf(1)).toContain("it is missing");
});

test(
  "a store of one that follows the advice for a damaged past value keeps its keys",
  { timeout: 120_000 },
  async () => {
    const { store, put, restartedHash, filesWith } = await start({});
    const past = { key: utf8("key"), revision: await put("key", utf8("the past value")) };
    await put("key", utf8("the current value"));
    await store.kill(1, "SIGTERM");
    const path = must(filesWith("the past value")[0], "a file has the value");
    writeFileSync(path, readFileSync(path, "latin1").replace("the past value", "The past value"), "latin1");
    store.expectRepairs();
    store.spawn(1);
    await store.ready();
    await expect(retried(() => store.channel(1).unary(KV.Range, { key: past.key }))).resolves.toBeDefined();
    await expect(store.channel(1).unary(KV.Range, past)).rejects.toMatchObject({ status: 14 });
    expect(store.logOf(1)).toContain("put or delete that key, and compact");

    await store.channel(1).unary(KV.Compact, { revision: await put("any", utf8("write")), physical: true });
    await store.channel(1).unary(Maintenance.Defragment, {}); // this reads every entry of that file
    await restartedHash();
    expect(filesWith("The past value", "data/log/*")).toEqual([]);
    expect((await store.channel(1).unary(KV.Range, { key: past.key })).kvs).toMatchObject([{ version: 2 }]);
  },
);

const snapshotFlags = { "snapshot-count": "20", "snapshot-catchup-entries": "5" };

/** Writes until the leader's log no longer reaches back to a member that is down. */
async function outrun(store: StoreProcesses, member: number): Promise<void> {
  // The leader keeps a member's entries until that member has been silent for an election timeout.
  const metrics = await (await fetch(`http://${store.endpoint(member)}/metrics`)).text();
  const seconds = must(/^keelson_raft_election_timeout_seconds (\S+)/m.exec(metrics)?.[1], "the metric exists");
  await sleep(2 * Number(seconds) * 1_000);
  for (let i = 0; i < 90; i++) {
    const { header } = await retried(() => store.channel(member).unary(KV.Put, { key: utf8("filler") }));
    // Only a flush lets the leader shorten its log at once.
    if (i % 30 === 29) await store.channel(member).unary(KV.Compact, { revision: header?.revision, physical: true });
  }
}

test("values that end in their own CRC are not confused by a copy", { timeout: 180_000 }, async () => {
  const store = await StoreProcesses.start({ flags: snapshotFlags });
  onTestFinished(() => store.stop());
  const leader = await store.leader();
  const follower = (leader % 3) + 1;
  const values = new Map<string, Buffer>();
  const put = async (): Promise<void> => {
    const value = randomBytes(1_500_000);
    value.writeUInt32LE(crc32c(value.subarray(0, -4)), value.length - 4);
    const key = `key ${values.size}`;
    values.set(key, value);
    await retried(() => store.channel(leader).unary(KV.Put, { key: utf8(key), value }));
  };
  // Its restart makes the follower cut its files elsewhere than the leader.
  await put();
  await retried(() => store.channel(follower).unary(KV.Range, { key: utf8("none") }));
  await store.kill(follower, "SIGTERM");
  for (let i = 0; i < 5; i++) await put();
  store.spawn(follower);
  await retried(() => store.channel(follower).unary(KV.Range, { key: utf8("none") }));
  await store.kill(follower, "SIGTERM");
  await outrun(store, leader);
  store.spawn(follower);
  for (const [key, value] of values) {
    const { kvs } = await retried(() => store.channel(follower).unary(KV.Range, { key: utf8(key) }));
    expect(value.equals(kvs[0]?.value ?? Buffer.of()), key).toBe(true);
  }
  expect(await (await fetch(`http://${store.endpoint(follower)}/metrics`)).text()).toMatch(/receive_success\S* [1-9]/);
});

test.skipIf(!mayMount)(
  "a member without room for a snapshot says so, and catches up once it has room",
  { timeout: 240_000 },
  async () => {
    const need = /needs 3\d MiB/;
    const disk = mkdtempSync(join(tmpdir(), "keelson-snapshot-room-"));
    execFileSync("mount", ["-t", "tmpfs", "-o", "size=400m", "tmpfs", disk]);
    onTestFinished(() => {
      execFileSync("umount", ["--lazy", disk]);
      rmSync(disk, { recursive: true });
    });
    const store = new StoreProcesses(await freePorts(9), { flags: snapshotFlags });
    onTestFinished(() => store.stop());
    const small = {
      flags: { "data-dir": join(disk, "m3"), "wal-dir": join(store.directory, "wal3") },
    };
    for (const member of [1, 2, 3]) store.spawn(member, member === 3 ? small : {});
    await store.ready();
    for (let i = 0; i < 29; i++)
      await retried(() => store.channel(1).unary(KV.Put, { key: utf8(`key ${i}`), value: randomBytes(1_000_000) }));
    const count = async () =>
      (await retried(() => store.channel(3).unary(KV.Range, { key: utf8("a"), rangeEnd: utf8("z"), countOnly: true })))
        .count;
    expect(await count()).toBe(29);
    await store.kill(3, "SIGTERM");
    await outrun(store, await store.leader());
    const { bavail, bsize } = statfsSync(disk);
    writeFileSync(join(disk, "filler"), new Uint8Array(bavail * bsize - 19 * mebibyte));

    store.spawn(3, small);
    await expect.poll(() => store.logOf(3), patiently).toMatch(need);
    expect((await retried(() => store.channel(3).unary(Maintenance.Status, {}))).errors.join()).toMatch(need);
    expect((await store.channel(3).unary(Maintenance.Alarm, {})).alarms).toMatchObject([{ alarm: 1 }]);
    expect(await (await fetch(`http://${store.endpoint(3)}/readyz`)).text()).toMatch(need);
    expect(await (await fetch(`http://${store.endpoint(3)}/health`)).text()).toContain("ALARM NOSPACE");

    rmSync(join(disk, "filler"));
    expect(await count()).toBe(30);
    await expect.poll(async () => (await store.channel(3).unary(Maintenance.Status, {})).errors, patiently).toEqual([]);
  },
);
