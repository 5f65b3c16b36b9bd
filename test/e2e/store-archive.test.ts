// Proves with real members that history outlives a compaction, and reaches a member that joins by snapshot.
import { text, utf8 } from "@keelson/base";
import { etcdserverpb, storepb } from "@keelson/wire";
import { afterAll, beforeAll, expect, test } from "vitest";
import { retried, StoreProcesses } from "./store-processes.ts";

const { Cluster, KV } = etcdserverpb;
const { History } = storepb;
const key = utf8("/a");
let store: StoreProcesses;

beforeAll(async () => {
  const flags = { archive: "true", "snapshot-count": "5", "snapshot-catchup-entries": "1" };
  store = await StoreProcesses.start({ members: [1], flags });
}, 60_000);

afterAll(async () => {
  await store.stop();
});

async function valuesAt(member: number, revision: number): Promise<string[]> {
  const { kvs } = await retried(() => store.channel(member).unary(History.Range, { key, revision }));
  return kvs.map(({ value }) => text(value));
}

test("a compacted revision is gone for the etcd API, and in the history of every member", async () => {
  const first = store.channel(1);
  let last = 0;
  for (let i = 0; i < 30; i++) {
    const { header } = await retried(() => first.unary(KV.Put, { key, value: utf8(`value ${i}`) }));
    last = header?.revision ?? 0;
  }
  await first.unary(KV.Compact, { revision: last, physical: true });
  await expect(first.unary(KV.Range, { key, revision: 2 })).rejects.toThrow("has been compacted");
  expect(await first.unary(History.Status, {})).toMatchObject({ archivedFrom: 0, archivedRevision: last });
  expect(await valuesAt(1, 2)).toEqual(["value 0"]);

  await first.unary(Cluster.MemberAdd, { peerURLs: [store.peerUrl(2)] });
  store.spawn(2, { join: [1, 2] });
  await store.ready();
  expect(await valuesAt(2, 2)).toEqual(["value 0"]);
  const scanAt = (member: number) => retried(() => store.channel(member).unary(History.Scan, { archived: true }));
  expect((await scanAt(2)).revisions).toEqual((await scanAt(1)).revisions);
}, 120_000);
