// Proves on a real member that every reader gets a revision whole that is too large for one step: the delete's own
// response, watchers with and without fragments, a range before it, and the History and Backup services before and
// after a compaction.
import { prefixEnd, text, utf8 } from "@keelson/base";
import { etcdserverpb, type mvccpb, storepb } from "@keelson/wire";
import { expect, onTestFinished, test } from "vitest";
import { StoreProcesses } from "./store-processes.ts";

const { KV, Watch, SortOrder, SortTarget } = etcdserverpb;
const all = { key: utf8("k/"), rangeEnd: prefixEnd(utf8("k/")) };
const names = Array.from({ length: 6_000 }, (_, i) => `k/${String(i).padStart(30, "0")}`);
const valueOf = (name: string): string => name.padEnd(900, ".");

/** The keys, with a mark on each whose value is wrong. */
function checked(kvs: readonly (mvccpb.KeyValue | undefined)[]): string {
  return kvs.map((kv) => (kv && text(kv.value) === valueOf(text(kv.key)) ? text(kv.key) : "wrong")).join();
}

test("a large delete reaches every reader whole", { timeout: 120_000 }, async () => {
  const store = await StoreProcesses.start({ members: [1], flags: { archive: "true" } });
  onTestFinished(() => store.stop());
  const channel = store.channel(1);
  for (let i = 0; i < names.length; i += 125) {
    const puts = names.slice(i, i + 125).map((name) => ({ key: utf8(name), value: utf8(valueOf(name)) }));
    await channel.unary(KV.Txn, { success: puts.map((requestPut) => ({ requestPut })) });
  }
  const watch = async (fragment: boolean, startRevision: number): Promise<etcdserverpb.WatchResponse[]> => {
    const stream = channel.stream(Watch.Watch);
    stream.send({ createRequest: { ...all, prevKv: true, fragment, startRevision } });
    const responses: etcdserverpb.WatchResponse[] = [];
    for await (const response of stream.responses) {
      if (!response.created) responses.push(response);
      if (!response.created && !response.fragment) break;
    }
    stream.cancel();
    return responses;
  };
  const revision = ((await channel.unary(KV.Range, { key: utf8("k") })).header?.revision ?? 0) + 1;
  const live = watch(false, revision);

  const deletion = await channel.unary(KV.DeleteRange, { ...all, prevKv: true });
  expect([deletion.header?.revision, deletion.deleted]).toEqual([revision, names.length]);
  expect(checked(deletion.prevKvs)).toBe(names.join());
  expect((await live).map(({ events }) => checked(events.map(({ prevKv }) => prevKv)))).toEqual([names.join()]);
  const fragments = await watch(true, revision);
  expect(fragments.length).toBeGreaterThan(1);
  expect(checked(fragments.flatMap(({ events }) => events.map(({ prevKv }) => prevKv)))).toBe(names.join());
  const sorted = { ...all, revision: revision - 1, sortTarget: SortTarget.VALUE, sortOrder: SortOrder.DESCEND };
  expect(checked((await channel.unary(KV.Range, sorted)).kvs)).toBe(names.toReversed().join());

  const expectHistory = async (): Promise<void> => {
    const scanned = await channel.unary(storepb.History.Scan, { after: revision - 1, until: revision, archived: true });
    expect(scanned.revisions.map(({ keys }) => keys.map(({ key }) => text(key)).join())).toEqual([names.join()]);
    const { revisions } = await channel.unary(storepb.History.Revisions, { revisions: [revision], archived: true });
    expect(revisions.map(({ events }) => checked(events.map(({ prevKv }) => prevKv)))).toEqual([names.join()]);
    const several = { revisions: [revision - 1, revision], bytesMax: 1e9, archived: true };
    const before = await channel.unary(storepb.History.Revisions, several);
    expect([before.revisions.map((one) => one.revision), before.remaining]).toEqual([[revision - 1], 1]);
    const scannedBefore = await channel.unary(storepb.History.Scan, { after: revision - 2, archived: true });
    expect(scannedBefore.revisions.map((one) => one.revision)).toEqual([revision - 1]);
    const pages: (readonly mvccpb.Event[])[] = [];
    for (let left = 1; left > 0 && pages.length < 100;) {
      const request = { after: revision - 1, bytesMax: 1e9, acceptsPages: true, firstEvent: pages.flat().length };
      const page = await channel.unary(storepb.Backup.ReadLog, request);
      expect(page.revisions.map((one) => one.revision)).toEqual([revision]);
      pages.push(page.revisions[0]?.events ?? []);
      left = page.eventsLeft;
    }
    expect(pages.length).toBeGreaterThan(1);
    expect(checked(pages.flat().map(({ prevKv }) => prevKv))).toBe(names.join());
  };
  await expectHistory();
  await channel.unary(KV.Put, { key: utf8("later") });
  await channel.unary(KV.Compact, { revision: revision + 1, physical: true });
  await expectHistory();
});
