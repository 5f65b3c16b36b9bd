// Proves that a snapshot taken with etcdctl under load is consistent, that a cluster restored from it has its data at a
// bumped revision, that members added later get the same data, and that snapshots are interchangeable with etcd's.
import { execFile, execFileSync } from "node:child_process";
import { truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { text, utf8 } from "@keelson/base";
import { etcdserverpb } from "@keelson/wire";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { installed } from "./etcdctl-cluster.ts";
import { contentsOf, fill, logIn, RestoredEtcd } from "./store-contents.ts";
import { retried, sleep, StoreProcesses } from "./store-processes.ts";

const { Cluster, KV, Lease, Maintenance, Watch } = etcdserverpb;
const run = promisify(execFile);
const keelson = join(import.meta.dirname, "..", "..", "services", "cli", "src", "main.ts");
let store: StoreProcesses;

beforeAll(async () => {
  store = await StoreProcesses.start({ members: [1] });
}, 60_000);

afterAll(async () => {
  await store.stop();
});

async function valueOf(member: number, key: string): Promise<string | undefined> {
  const { kvs } = await store.channel(member).unary(KV.Range, { key: utf8(key) });
  return kvs[0] === undefined ? undefined : text(kvs[0].value);
}

async function etcdctl(...args: readonly string[]): Promise<string> {
  return (await run("etcdctl", args, { env: { ...process.env, ETCDCTL_API: "3" } })).stdout;
}

describe.skipIf(!installed("etcdctl") || !installed("etcd"))("a real etcd", () => {
  it("goes on with a snapshot of this store, and this store with one of that etcd", { timeout: 120_000 }, async () => {
    const ours = store.channel(1);
    await fill(ours);
    const noSpace = { memberID: 7n, alarm: 1 };
    await ours.unary(Maintenance.Alarm, { action: 1, ...noSpace });
    const here = await contentsOf(ours);
    expect(here.alarms).toEqual(["7 1"]);
    const file = (name: string): string => join(store.directory, name);
    await etcdctl("--endpoints", store.endpoint(1), "snapshot", "save", file("ours.db"));
    await ours.unary(Maintenance.Alarm, { action: 2, ...noSpace });
    const status = JSON.parse(await etcdctl("snapshot", "status", file("ours.db"), "-w", "json"));
    const { stdout } = await run(process.execPath, [keelson, "store", "snapshot", "status", file("ours.db"), "--json"]);
    expect(JSON.parse(stdout)).toMatchObject({
      revision: here.revision,
      hash: status.hash.toString(16).padStart(8, "0"),
    });
    expect(status.revision).toBe(here.revision);

    await etcdctl("snapshot", "restore", file("ours.db"), "--data-dir", file("etcd"));
    const etcd = await RestoredEtcd.start(file("etcd"));
    const theirs = etcd.channel;
    try {
      expect(await contentsOf(theirs)).toEqual(here);
      await theirs.unary(Maintenance.Alarm, { action: 2, ...noSpace });
      await logIn(theirs);
      await theirs.unary(KV.Put, { key: utf8("written by"), value: utf8("etcd") });
      await theirs.unary(KV.DeleteRange, { key: utf8("new/"), rangeEnd: utf8("new0") });
      const there = await contentsOf(theirs);
      await etcdctl("--endpoints", etcd.endpoint, "snapshot", "save", file("theirs.db"));
      await etcd.stop();
      const url = store.peerUrl(6);
      const named = ["--name=m6", "--data-dir", file("m6"), "--initial-cluster-token=e2e"];
      const cluster = ["--initial-cluster", `m6=${url}`, "--initial-advertise-peer-urls", url];
      const exactly = ["--bump-revision=0", "--mark-compacted=false"];
      const restore = ["store", "snapshot", "restore", file("theirs.db"), ...exactly, ...named, ...cluster];
      await run(process.execPath, [keelson, ...restore]);
      store.spawn(6, { join: [6] });
      await store.ready();
      expect(await contentsOf(store.channel(6))).toEqual(there);
      await logIn(store.channel(6));
    } finally {
      await etcd.stop();
    }
  });
});

describe.skipIf(!installed("etcdctl"))("backup and restore", () => {
  it("restores a backup taken under load into a new cluster that grows", { timeout: 90_000 }, async () => {
    const { ID } = await store.channel(1).unary(Lease.LeaseGrant, { TTL: 600 });
    await store.channel(1).unary(KV.Put, { key: utf8("leased"), value: utf8("yes"), lease: ID });
    let stopped = false;
    let writes = 0;
    // Each transaction writes a pair: a backup that is not of one moment would show halves.
    const load = (async () => {
      for (; !stopped; writes++) {
        const value = utf8(String(writes));
        const success = ["left", "right"].map((key) => ({ requestPut: { key: utf8(key), value } }));
        await store.channel(1).unary(KV.Txn, { success });
        await store.channel(1).unary(KV.Put, { key: utf8(`filler/${writes}`), value: new Uint8Array(1000) });
      }
    })();
    while (writes < 100) await sleep(20);
    const file = join(store.directory, "backup.db");
    await run("etcdctl", ["--endpoints", store.endpoint(1), "snapshot", "save", file], {
      env: { ...process.env, ETCDCTL_API: "3" },
    });
    await sleep(100);
    stopped = true;
    await load;

    const status = JSON.parse(
      (await run(process.execPath, [keelson, "store", "snapshot", "status", file, "--json"])).stdout,
    );
    expect(status.totalKey).toBeGreaterThan(50);
    const damaged = join(store.directory, "damaged.db");
    writeFileSync(damaged, execFileSync("cat", [file], { maxBuffer: 1 << 30 }));
    truncateSync(damaged, status.totalSize - 512);
    await expect(run(process.execPath, [keelson, "store", "snapshot", "status", damaged])).rejects.toThrow(
      "backup.damaged",
    );

    const restore = [
      "--name=m4",
      "--data-dir",
      join(store.directory, "m4"),
      "--initial-cluster",
      `m4=${store.peerUrl(4)}`,
    ];
    const flags = [...restore, "--initial-advertise-peer-urls", store.peerUrl(4), "--initial-cluster-token=e2e"];
    await run(process.execPath, [keelson, "store", "snapshot", "restore", file, ...flags]);
    store.spawn(4, { join: [4] });
    await store.ready();
    const { header, kvs } = await store.channel(4).unary(KV.Range, { key: utf8("left") });
    expect(header?.revision).toBeGreaterThan(status.revision + 1_000_000_000);
    expect(await valueOf(4, "right")).toBe(text(kvs[0]?.value ?? new Uint8Array(0)));
    expect((await store.channel(4).unary(Lease.LeaseTimeToLive, { ID, keys: true })).keys.map(text)).toEqual([
      "leased",
    ]);

    const watch = store.channel(4).stream(Watch.Watch);
    watch.send({ createRequest: { key: utf8("left"), startRevision: status.revision + 1 } });
    watch.send({ createRequest: { key: utf8("left"), startRevision: header?.revision ?? 0 } });
    const seen: string[] = [];
    await store.channel(4).unary(KV.Put, { key: utf8("left"), value: utf8("new") });
    for await (const response of watch.responses) {
      if (response.compactRevision > 0) seen.push("compacted");
      for (const event of response.events) seen.push(text(event.kv?.value ?? new Uint8Array(0)));
      if (seen.length === 2) break;
    }
    watch.cancel();
    expect(seen.sort()).toEqual(["compacted", "new"]);

    await retried(() => store.channel(4).unary(Cluster.MemberAdd, { peerURLs: [store.peerUrl(5)], isLearner: false }));
    store.spawn(5, { join: [4, 5] });
    await store.ready();
    expect(await valueOf(5, "left")).toBe("new");
    const hashes = await Promise.all(
      [4, 5].map(async (m) => (await store.channel(m).unary(Maintenance.HashKV, {})).hash),
    );
    expect(hashes[0]).toBe(hashes[1]);
  });
});
