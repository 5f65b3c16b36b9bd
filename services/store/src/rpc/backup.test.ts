// Proves that a snapshot with the revisions, leases and roles that the Backup service gives after it equals the store.
import { Archive, segmentChunks } from "@keelson/archive";
import { noCompression } from "@keelson/archive/testing";
import { storeLogOver } from "@keelson/backup";
import { must, text, utf8 } from "@keelson/base";
import { createStoreState, type StoreState } from "@keelson/etcd";
import type { RpcCallContext, RpcChannel } from "@keelson/ports";
import { createMemoryDisk, MemoryStorage } from "@keelson/sim";
import { etcdserverpb, storepb } from "@keelson/wire";
import { expect, onTestFinished, test } from "vitest";
import { Cluster, ids } from "../../../../test/sim/store/virtual-cluster.ts";
import { eventOf } from "@keelson/mvcc";
import type { StoreNode } from "../member/store-node.ts";
import { backupService } from "./backup.ts";

const everything = etcdserverpb.RangeRequest.decode(
  etcdserverpb.RangeRequest.encode({ key: utf8("\0"), rangeEnd: utf8("\0") }),
);

function contentsOf(state: StoreState): unknown {
  const answer = state.range(everything);
  return {
    revision: state.revision,
    kvs: answer.ok && answer.value.kvs.map((kv) => [...kv]),
    leases: state.leases
      .list()
      .map(({ id, grantedTtlSeconds }) => [id, grantedTtlSeconds, state.leases.keys(id).length]),
    roles: state.auth.roles(),
  };
}

test("a snapshot and the log after it restore the store", async () => {
  const cluster = new Cluster();
  for (const id of ids) await cluster.start(id);
  onTestFinished(() => ids.forEach((id) => cluster.kill(id)));
  const node = await cluster.leader();
  const [readLog, readAuth] = backupService(node).map(
    ({ handler }) =>
      (request: unknown): Promise<never> =>
        cluster.done((handler as (request: unknown, context?: RpcCallContext) => Promise<never>)(request)),
  );
  const logAfter = async (after: number): Promise<storepb.ReadLogResponse> => {
    const response = await must(readLog, "it is served")({ after, bytesMax: 1_000_000 });
    return storepb.ReadLogResponse.decode(storepb.ReadLogResponse.encode(response));
  };
  const propose = (proposal: Parameters<typeof node.proposer.propose>[0]): Promise<unknown> =>
    cluster.done(node.proposer.propose(proposal));

  await propose({ auth: { roleAdd: { name: "old" } } });
  for (const key of ["a", "b", "c"]) await cluster.put(node, key);
  const snapshot = Uint8Array.from([...node.state.database("3.6.0").chunks].flatMap((chunk) => [...chunk]));
  await propose({ leaseGrant: { ID: 7n, TTL: 900 } });
  await propose({ put: { key: utf8("c"), value: utf8("leased"), lease: 7n } });
  await propose({ deleteRange: { key: utf8("a"), rangeEnd: utf8("c") } });
  await cluster.put(node, "a");
  await propose({ auth: { roleDelete: { role: "old" } } });
  await propose({ auth: { roleAdd: { name: "new" } } });

  const { revisions, leases, afterHash, lastHash } = await logAfter(4);
  expect([afterHash, lastHash]).toEqual([4, 7].map((revision) => node.state.readRevision(revision)?.stateHash));
  const restored = createStoreState({ storage: new MemoryStorage() });
  const loader = restored.beginDatabaseLoad({ rebirth: { bumpRevision: 0, markCompacted: true } });
  loader.replaceAuth(await must(readAuth, "it is served")({}));
  const reading = loader.read(snapshot.length);
  for (let step = reading.next(); step.done !== true;)
    step = reading.next(snapshot.subarray(step.value.offset, step.value.offset + step.value.length));
  for (const { id, ttlSeconds } of leases) loader.addLease(id, ttlSeconds);
  expect(() => loader.replay(6, [])).toThrow("revision 6 does not follow 4");
  for (const { revision, events } of revisions)
    loader.replay(
      revision,
      events.flatMap(({ kv }) => kv ?? []),
      events.flatMap(({ prevKv }) => prevKv ?? []),
    );
  loader.finish();
  expect(contentsOf(restored)).toEqual(contentsOf(node.state));

  await propose({ compaction: { revision: 7 } });
  await cluster.done(node.sweep.finished());
  expect(await logAfter(4)).toMatchObject({ isCompacted: true, revisions: [] });
  expect(await logAfter(7)).toMatchObject({ isCompacted: false, revisions: [] });
});

// The clock is virtual. Writing 36 MB to three members takes seconds of real time, and far longer on a busy machine.
test.each([
  ["is sent in pages", 6, 0, (value: string) => value],
  ["lacks the values that it removed, if they are too large", 36, 1, () => "keelson: not in the backup"],
])("a large delete %s", { timeout: 120_000 }, async (_, count, laterRevisions, shipped) => {
  const cluster = new Cluster();
  for (const id of ids) await cluster.start(id);
  onTestFinished(() => ids.forEach((id) => cluster.kill(id)));
  const node = await cluster.leader();
  const propose = (proposal: Parameters<typeof node.proposer.propose>[0]) =>
    cluster.done(node.proposer.propose(proposal));
  const handler = must(backupService(node)[0], "it is served").handler as (request: unknown) => Promise<never>;
  const sizes: number[] = [];
  const unary = async (_method: unknown, request: Partial<storepb.ReadLogRequest>) => {
    const sent = storepb.ReadLogRequest.decode(storepb.ReadLogRequest.encode(request));
    const bytes = storepb.ReadLogResponse.encode(await cluster.done(handler(sent)));
    sizes.push(bytes.length);
    return storepb.ReadLogResponse.decode(bytes);
  };
  const log = storeLogOver([{ unary } as unknown as RpcChannel]);

  await propose({ leaseGrant: { ID: 7n, TTL: 900 } });
  const values = Array.from({ length: count }, (_unused, i) => String(i % 10).repeat(1_000_000));
  const keys = values.map((_value, i) => `big/${100 + i}`);
  for (const [i, key] of keys.entries())
    await propose({ put: { key: utf8(key), value: utf8(values[i] ?? ""), lease: 7n } });
  await propose({ put: { key: utf8("before") } });
  await propose({ deleteRange: { key: utf8("big/"), rangeEnd: utf8("big0") } });
  const deletion = node.state.revision;
  await propose({ put: { key: utf8("after") } });

  const read = (after: number) => log.read({ after, bytesMax: 4_000_000 });
  // Without its values the delete is one page, which may share a response with its neighbours.
  expect((await read(deletion - 2)).revisions).toHaveLength(1 + 2 * laterRevisions);
  const { revisions, lastHash } = await read(deletion - 1);
  expect(revisions).toHaveLength(1 + laterRevisions);
  expect(lastHash).toBe(node.state.readRevision(deletion + laterRevisions)?.stateHash);
  const previous = revisions.flatMap(({ events }) => events.flatMap(({ prevKv }) => prevKv ?? []));
  expect(previous.map(({ key, version, lease }) => [text(key), version, lease])).toEqual(
    keys.map((key) => [key, 1, 7n]),
  );
  expect(previous.every(({ value }, i) => text(value) === shipped(values[i] ?? ""))).toBe(true);
  expect(Math.max(...sizes)).toBeLessThan(4_000_000);
});

test("a revision that exceeds the response comes alone, from the database and from the archive", async () => {
  const cluster = new Cluster();
  for (const id of ids) await cluster.start(id);
  onTestFinished(() => ids.forEach((id) => cluster.kill(id)));
  const node = await cluster.leader();
  const world = { clusterId: 1n, compression: noCompression };
  const archive = new Archive({ ...world, disk: createMemoryDisk(), directory: "/archive" });
  const archiving = { ...node, archive: { parts: { archive } } } as unknown as StoreNode;
  const { handler } = must(backupService(archiving)[0], "it is served");
  const readLog = handler as unknown as (request: unknown) => Promise<storepb.ReadLogResponse>;
  const revisionsAfter = async (after: number): Promise<number[]> =>
    (await readLog({ after, bytesMax: 5_000 })).revisions.map(({ revision }) => revision);

  await cluster.put(node, "before");
  await cluster.done(node.proposer.propose({ put: { key: utf8("large"), value: new Uint8Array(10_000) } }));
  for (const key of ["after", "last"]) await cluster.put(node, key);
  expect(await Promise.all([1, 2, 3].map(revisionsAfter))).toEqual([[2], [3], [4, 5]]);

  const revisions = [2, 3, 4, 5].map((revision) => {
    const { cause, events } = must(node.state.readRevision(revision), "it is not compacted");
    return { revision, cause, timeMs: 1, events: events.map(eventOf) };
  });
  await archive.open(5);
  await archive.add(segmentChunks(revisions, { ...world, after: 1, last: 5 }));
  await cluster.done(node.proposer.propose({ compaction: { revision: 5 } }));
  await cluster.done(node.sweep.finished());
  expect(await Promise.all([1, 2, 3].map(revisionsAfter))).toEqual([[2], [3], [4, 5]]);
});
