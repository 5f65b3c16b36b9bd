// Proves what a member does when no peer can help it: the wiped first member of a grown store serves nothing until it has found
// its peers, and the only member of a store fails just the requests that need a damaged value.
import { globSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { must, text, utf8 } from "@keelson/base";
import { etcdserverpb } from "@keelson/wire";
import { expect, onTestFinished, test } from "vitest";
import { patiently } from "./damaged-store.ts";
import { retried, type StoreOptions, StoreProcesses } from "./store-processes.ts";

const { Cluster, CompareTarget, KV, Maintenance, Watch } = etcdserverpb;
const key = utf8("key");
const value = utf8("the first value");
const silentPeers = "its former peers do not answer";

async function startAlone(options?: StoreOptions): Promise<StoreProcesses> {
  const store = await StoreProcesses.start({ members: [1], ...options });
  onTestFinished(() => store.stop());
  store.expectRepairs();
  await retried(() => store.channel(1).unary(KV.Put, { key, value }));
  return store;
}

async function grow(store: StoreProcesses, members: readonly number[]): Promise<void> {
  for (const member of members) {
    await retried(() => store.channel(1).unary(Cluster.MemberAdd, { peerURLs: [store.peerUrl(member)] }));
    store.spawn(member, { join: [1, member] });
    await store.ready();
  }
  const lastUrl = store.peerUrl(members.at(-1) ?? 0);
  const knowers = (): number => records(store).filter((path) => readFileSync(path).includes(lastUrl)).length;
  await expect.poll(knowers, patiently).toBe(members.length + 1);
}

function records({ directory }: StoreProcesses): string[] {
  return globSync(join(directory, ".state/keelson-store/*.json"));
}

async function keyCount(store: StoreProcesses): Promise<number> {
  return (await retried(() => store.channel(1).unary(KV.Range, { key }))).count;
}

test("the wiped first member waits for peers that are down, and founds a store once they are wiped too", async () => {
  const store = await startAlone();
  await grow(store, [2, 3]);
  for (const member of [1, 2, 3]) await store.kill(member);
  store.loseDisk(1);
  store.spawn(1);
  await expect.poll(() => store.logOf(1), patiently).toContain(silentPeers);
  await expect(store.channel(1).unary(KV.Range, { key })).rejects.toThrow(/ECONNREFUSED/);
  for (const member of [2, 3]) store.spawn(member, { join: [1, member] });
  expect(await keyCount(store)).toBe(1);

  for (const member of [1, 2, 3]) await store.kill(member);
  for (const member of [1, 2, 3]) store.loseDisk(member);
  store.spawn(1);
  expect(await keyCount(store)).toBe(0);
});

test("it founds a store when the record that its log names is removed", async () => {
  const store = await startAlone();
  await grow(store, [2]);
  for (const member of [1, 2]) await store.kill(member);
  store.loseDisk(1);
  store.spawn(1);
  await expect.poll(() => store.logOf(1), patiently).toContain(silentPeers);
  rmSync(must(/remove (\S+\.json)/.exec(store.logOf(1))?.[1], "the log names the record"));
  expect(await keyCount(store)).toBe(0);
});

test("the only member fails the requests that need a damaged value, and no others", async () => {
  const store = await startAlone({
    flags: { archive: "true", "snapshot-count": "5", "snapshot-catchup-entries": "1" },
  });
  const channel = store.channel(1);
  const other = { key: utf8("other"), value: utf8("written") };
  for (let i = 0; i < 20; i++) await channel.unary(KV.Put, { key: utf8("filler"), value: utf8("filler") });
  await channel.unary(Maintenance.Defragment, {});
  const files = globSync(join(store.directory, "m1/data/log/*.dat"));
  const path = must(
    files.find((file) => readFileSync(file).includes(text(value))),
    "a file has the value",
  );
  writeFileSync(path, readFileSync(path, "latin1").replace("first", "worst"), { flag: "r+", encoding: "latin1" });

  const success = [{ requestPut: other }];
  for (const write of [
    () => channel.unary(KV.Txn, { compare: [{ key, target: CompareTarget.VALUE, value }], success }),
    () => channel.unary(KV.Txn, { success: [...success, { requestRange: { key } }] }),
    () => channel.unary(KV.Put, { key, ignoreValue: true }),
    () => channel.unary(KV.Put, { key, value, prevKv: true }),
    () => channel.unary(KV.DeleteRange, { key, rangeEnd: utf8("z"), prevKv: true }),
  ])
    await expect(write()).rejects.toThrow("a value is damaged on this member");
  expect(await channel.unary(KV.Range, { key: other.key })).toMatchObject({ count: 0, header: { revision: 22 } });

  const watch = async (prevKv: boolean): Promise<AsyncIterator<etcdserverpb.WatchResponse>> => {
    const stream = channel.stream(Watch.Watch);
    stream.send({ createRequest: { key, prevKv } });
    const responses = stream.responses[Symbol.asyncIterator]();
    await responses.next();
    return responses;
  };
  const plain = await watch(false);
  const withPrevious = await watch(true);
  const replacement = { key, value: utf8("sound"), ignoreLease: true };
  const compare = [{ key, target: CompareTarget.VERSION, version: 1 }];
  expect((await channel.unary(KV.Txn, { compare, success: [{ requestPut: replacement }] })).succeeded).toBe(true);
  expect((await plain.next()).value).toMatchObject({ events: [{ kv: { version: 2 } }] });
  await expect(withPrevious.next()).rejects.toThrow("a value is damaged on this member");

  await channel.unary(KV.Compact, { revision: 23 });
  await expect.poll(() => store.logOf(1), patiently).toContain("the archive cannot write new revisions");
  await channel.unary(KV.Put, other);
  expect((await channel.unary(KV.Range, { key })).kvs.map((kv) => text(kv.value))).toEqual(["sound"]);
  expect(store.logOf(1)).not.toContain("restarts to repair itself");
});
