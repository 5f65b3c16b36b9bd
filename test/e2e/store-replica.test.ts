// Proves with real processes and etcdctl the life of a replica, in order: it is added, serves, refuses a takeover while the
// voters run, and takes over when they are lost. With KEELSON_REPLICA_VOTER_MAIN, two voters run that other release.
import { existsSync } from "node:fs";
import { join } from "node:path";
import { text, utf8 } from "@keelson/base";
import { etcdserverpb, storepb } from "@keelson/wire";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { endProcess } from "../harness/end-process.ts";
import { storeMain } from "../harness/store-members.ts";
import { cliMain, eventually, keelson, onPath, runCommand, spawnKeelson } from "./local-cluster.ts";
import { retried, StoreProcesses } from "./store-processes.ts";

const { Cluster, KV, Lease, Maintenance } = etcdserverpb;
const voters = [1, 2, 3];
const replica = 4;
const passphrase = { KEELSON_BACKUP_PASSPHRASE: "correct horse battery staple" };
let store: StoreProcesses;

async function etcdctl(member: number, ...words: readonly string[]): Promise<string> {
  const { out, err } = await runCommand("etcdctl", ["--endpoints", store.endpoint(member), ...words]);
  return out + err;
}

async function restartReplica(flags: Readonly<Record<string, string>> = {}): Promise<void> {
  await store.kill(replica, "SIGTERM");
  store.spawn(replica, { join: [...voters, replica], flags });
}

async function valueAt(revision: number): Promise<string> {
  const { kvs } = await retried(() =>
    store.channel(replica).unary(storepb.History.Range, { key: utf8("a"), revision }),
  );
  return kvs.map(({ value }) => text(value)).join();
}

/** Runs the continuous backup against the replica alone, until it ships. */
async function backUpReplica(): Promise<void> {
  const words = ["store", "backup", "--endpoints", store.endpoint(replica), "--to", join(store.directory, "backup")];
  const backup = spawnKeelson(words, passphrase);
  onTestFinished(() => endProcess(backup, "SIGKILL", 10_000));
  let output = "";
  for (const stream of [backup.stdout, backup.stderr]) stream?.on("data", (part) => (output += String(part)));
  await expect.poll(() => output, { timeout: 60_000 }).toContain("shipping, at revision");
  await endProcess(backup, "SIGTERM", 10_000);
}

describe.skipIf(!onPath("etcdctl"))("a replica", { timeout: 180_000 }, () => {
  beforeAll(async () => {
    const main = process.env["KEELSON_REPLICA_VOTER_MAIN"] ?? storeMain;
    store = await StoreProcesses.start({ main, flags: { archive: "true", "auto-promote": "true" } });
    await store.kill(1, "SIGTERM");
    store.spawn(1);
    await store.ready();
  }, 180_000);
  afterAll(() => store.stop());

  test("serves reads, writes, leases, history and the backup, and gets no vote", async () => {
    await etcdctl(1, "put", "a", "first");
    const added = await keelson(
      "store",
      "replica",
      "add",
      "m4",
      store.peerUrl(replica),
      "--endpoints",
      store.endpoint(1),
    );
    expect(added).toMatchObject({ code: 0, out: expect.stringContaining(`m4=${store.peerUrl(replica)}`) });
    await restartReplica();
    await store.ready();
    expect(await etcdctl(replica, "put", "a", "second")).toBe("OK\n");
    await etcdctl(2, "put", "a", "third");
    expect(await etcdctl(replica, "get", "a")).toBe("a\nthird\n");
    await store.channel(replica).unary(Lease.LeaseGrant, { ID: 7n, TTL: 3_600 });
    await etcdctl(replica, "put", "leased", "yes", "--lease=7");
    await etcdctl(replica, "compact", "4");
    expect(await valueAt(2)).toBe("first");
    await backUpReplica();
    expect(await etcdctl(2, "member", "list")).toMatch(/^726570\w+, started, m4, .*, true$/m);
    // What Go's `AutoSyncInterval` makes of the replica's own answer. The manual warns of it.
    const { members } = await store.channel(replica).unary(Cluster.MemberList, {});
    const discovered = members.flatMap(({ isLearner, name }) => (isLearner ? [] : name));
    expect(discovered.toSorted()).toEqual(["m1", "m2", "m3"]);
    const status = await keelson("store", "replica", "status", "--endpoints", store.endpoint(1));
    expect(status).toMatchObject({ code: 0, out: expect.stringMatching(/m4 +726570\w+ +5 +\d+\.\d s/) });
    const metrics = await fetch(`http://${store.endpoint(replica)}/metrics`);
    expect(await metrics.text()).toMatch(/^keelson_store_replica_lag_seconds [\d.]+$/m);
  });

  test("refuses a takeover while two voters run, and stays a replica", async () => {
    await store.kill(1);
    store.spawn(1, { flags: { "take-over": "true" } });
    await restartReplica({ "take-over": "true" });
    expect([await store.ended(1), await store.ended(replica)]).toEqual([1, 1]);
    expect(store.logOf(1)).toContain("this member is not a replica");
    expect(store.logOf(replica)).toContain("the store still has a quorum");
    await restartReplica();
    await store.ready();
    expect(await etcdctl(replica, "put", "a", "fourth")).toBe("OK\n");
  });

  let newRevision = 0;

  test("takes over with its keys, leases and history, and makes watchers list again", async () => {
    for (const voter of voters) await store.kill(voter);
    expect(await etcdctl(replica, "get", "a", "--consistency=s")).toBe("a\nfourth\n");
    const status = await keelson("store", "replica", "status", "--json", "--endpoints", store.endpoint(replica));
    expect(JSON.parse(status.out)).toMatchObject([{ name: "m4", revision: 6, lagMs: expect.any(Number) }]);
    await restartReplica({ "take-over": "true" });
    await store.ready();
    expect(store.logOf(replica)).toMatch(/acknowledged before this time.*completeAt/);
    expect(await etcdctl(replica, "get", "a")).toBe("a\nfourth\n");
    expect(await etcdctl(replica, "lease", "timetolive", "7", "--keys")).toContain("leased");
    expect(await etcdctl(replica, "watch", "a", "--rev=7")).toContain("required revision has been compacted");
    expect(await etcdctl(replica, "put", "a", "new site")).toBe("OK\n");
    expect([await valueAt(2), await valueAt(5), await valueAt(6)]).toEqual(["first", "third", "fourth"]);
    expect(existsSync(join(store.directory, "m4/takeover.db"))).toBe(false);
    // The backup goes on at the same location, and its newest state is that of the new store.
    await backUpReplica();
    const words = [
      "store",
      "snapshot",
      "restore",
      join(store.directory, "backup"),
      "--data-dir",
      join(store.directory, "copy"),
    ];
    newRevision = (await store.channel(replica).unary(Maintenance.Status, {})).header?.revision ?? 0;
    expect(newRevision).toBeGreaterThan(1_000_000_000);
    expect((await runCommand(process.execPath, [cliMain, ...words], passphrase)).out).toContain(String(newRevision));
  });

  test("never mixes with the old voters, and grows again", async () => {
    for (const voter of voters) store.spawn(voter);
    await restartReplica({ "take-over": "true" });
    await store.ready();
    await retried(() => store.channel(1).unary(KV.Put, { key: utf8("a"), value: utf8("old site") }));
    await retried(() =>
      store.channel(replica).unary(Cluster.MemberAdd, { peerURLs: [store.peerUrl(5)], isLearner: true }),
    );
    store.spawn(5, { join: [replica, 5] });
    await store.ready();
    await eventually("a rejected peer", async () => store.logOf(replica).includes("cluster or member id mismatch"));
    expect([await etcdctl(5, "get", "a"), await etcdctl(2, "get", "a")]).toEqual(["a\nnew site\n", "a\nold site\n"]);
    expect((await store.channel(5).unary(Maintenance.Status, {})).header?.revision).toBe(newRevision);
  });
});
