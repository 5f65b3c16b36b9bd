// Proves that a shipper continues only what it can prove to be its store's, removes only its own files, and that a restore
// asks where the location has more than one answer. The same situations on the real state machine are in test/judges/backup/judge.
import { holdsPrefix } from "@keelson/wire";
import { expect, test } from "vitest";
import { must } from "@keelson/base";
import { standbyPatienceMs } from "./limits.ts";
import type { Repository } from "./repository.ts";
import type { StoreLog } from "./store-log.ts";
import { dayMs, type Machine, TestCluster } from "./testing/cluster.ts";
import { MemoryStore, repositoryAt, restore } from "./testing/world.ts";

const latest = { kind: "latest" } as const;
const presentOf = ({ store }: TestCluster): unknown => store.stateAt(store.revision);
const timelinesAt = ({ location }: TestCluster): number[] => [
  ...new Set(location.named("meta").map(({ timeline }) => timeline)),
];

async function shipping(): Promise<{ readonly cluster: TestCluster; readonly machine: Machine }> {
  const cluster = new TestCluster();
  const machine = await cluster.started();
  await cluster.work(3, machine);
  return { cluster, machine };
}

async function drillOf(cluster: TestCluster): Promise<TestCluster> {
  return cluster.beside(cluster.store.restoredFrom((await restore(cluster.location)).point));
}

async function pass(days: number, cluster: TestCluster, machine: Machine): Promise<void> {
  for (let day = 0; day < days; day++) {
    cluster.clock.nowMs += dayMs;
    await cluster.work(1, machine);
    await machine.maintenance.run();
  }
}

/** Makes a shipper write legacy files, which have no IDs, runs or proofs. */
function asEarlierRelease({ store, location }: TestCluster): { log: StoreLog; repository: Repository } {
  const log = store.member("a");
  const repository = repositoryAt(location);
  const putSegment = repository.putSegment.bind(repository);
  repository.putSegment = (file, segment) => putSegment(file, { ...segment, proof: undefined });
  const read: StoreLog["read"] = async (request) => ({ ...(await log.read(request)), runId: "", lineage: undefined });
  return { log: { ...log, read }, repository };
}

test.each(["was restarted", "kept running"])(
  "a disk that is put back, written to and compacted begins a new timeline, if the shipper %s",
  async (shipper) => {
    const { cluster, machine } = await shipping();
    const { store, location } = cluster;
    const lost = presentOf(cluster);
    store.loseAfter(3);
    await cluster.work(6);
    Object.assign(store, { compacted: store.revision, hasArchive: true });
    const next = shipper === "kept running" ? machine : cluster.machine("b");
    await cluster.tick(next);
    await next.maintenance.run();
    expect(await restore(location)).toMatchObject({ state: presentOf(cluster), point: { timeline: "2" } });
    expect((await restore(location, latest, "1")).state).toEqual(lost);
    expect(cluster.notices).toEqual([expect.stringContaining("timeline 1 cannot be continued")]);
  },
);

test("a revision or tag from before the timeline of a disk that was put back is not taken from the lost past", async () => {
  const { cluster } = await shipping();
  const { store, location } = cluster;
  store.loseAfter(3);
  await cluster.work(1);
  store.write(`${holdsPrefix}mine`, "5");
  await cluster.work(2, await cluster.started("b"));
  for (const moment of [{ kind: "revision", revision: 5 } as const, { kind: "tag", name: "mine" } as const])
    await expect(restore(location, moment)).rejects.toThrow(/may have had another revision 5.*choose --timeline 1/);
});

test("a member that kept running proves its past without a hash, and the shipper catches up from its archive", async () => {
  const { cluster } = await shipping();
  await cluster.work(40);
  Object.assign(cluster.store, { compacted: cluster.store.revision - 1, hasArchive: true });
  await cluster.started("b");
  const { state, history, warnings } = await restore(cluster.location);
  expect([state, history.length, warnings]).toEqual([presentOf(cluster), cluster.store.revision - 1, []]);
  expect(timelinesAt(cluster)).toEqual([1]);
});

test("a standby that cannot prove the past leaves the timeline to the leader's shipper, but not for ever", async () => {
  const { cluster } = await shipping();
  const { store, clock } = cluster;
  await cluster.work(2);
  Object.assign(store, { compacted: store.revision, hasArchive: true, runId: "of the standby's member" });
  const standby = cluster.machine("b", { mayStandBy: true });
  await cluster.tick(standby);
  clock.nowMs += standbyPatienceMs;
  await expect(cluster.tick(standby)).rejects.toThrow("the store's leader is catching up");
  clock.nowMs += standbyPatienceMs;
  await cluster.tick(standby);
  expect(timelinesAt(cluster)).toEqual([1, 2]);
});

test("two shippers of one store that wrote two timelines end up in one, and a restore does not ask", async () => {
  const { cluster, machine } = await shipping();
  const { store } = cluster;
  await cluster.work(2);
  Object.assign(store, { compacted: store.revision, hasArchive: true });
  const member = store.member("b");
  const log: StoreLog = { ...member, read: async (request) => ({ ...(await member.read(request)), runId: "b" }) };
  const other = await cluster.started("b", { log });
  await cluster.work(5, machine, other);
  expect(machine.shipper.position?.timeline).toBe(2);
  expect((await restore(cluster.location)).state).toEqual(presentOf(cluster));
});

test.each([0, 10])("a store that starts empty with the same flags and writes %d times is rejected", async (writes) => {
  const { cluster } = await shipping();
  const files = [...cluster.location.files.keys()];
  const empty = cluster.beside(new MemoryStore());
  await empty.work(writes);
  empty.store.compacted = empty.store.revision;
  await expect(empty.started("b")).rejects.toMatchObject({ code: "backup.foreign" });
  expect([...cluster.location.files.keys()]).toEqual(files);
});

test("a store that takes a location over is the latest there, and removes nothing of the other", async () => {
  const { cluster } = await shipping();
  const other = cluster.beside(new MemoryStore());
  await pass(5, other, await other.started("b", { isTakeover: true, keepMs: dayMs }));
  expect((await restore(cluster.location)).state).toEqual(presentOf(other));
  expect((await restore(cluster.location, latest, "1")).state).toEqual(presentOf(cluster));
});

test("--claim-location does not cover a loss of data after it", async () => {
  const cluster = new TestCluster();
  const machine = await cluster.started("a", { isTakeover: true });
  await cluster.work(2, machine);
  cluster.store.loseAfter(1);
  cluster.store.lineage = new MemoryStore().lineage;
  await expect(cluster.tick(machine)).rejects.toMatchObject({ code: "backup.foreign" });
});

test("a store that was restored from an unrelated one is rejected", async () => {
  const [{ cluster }, { cluster: unrelated }] = [await shipping(), await shipping()];
  const stranger = cluster.beside((await drillOf(unrelated)).store);
  await expect(stranger.started("b")).rejects.toMatchObject({ code: "backup.foreign" });
});

test("a restored store succeeds its lost parent, and never removes the parent's files", async () => {
  const { cluster } = await shipping();
  const timeMs = cluster.clock.wallMs();
  const restored = await drillOf(cluster);
  await pass(5, restored, await restored.started("b", { keepMs: dayMs }));
  expect(await restore(cluster.location)).toMatchObject({ state: presentOf(restored), warnings: [] });
  expect((await restore(cluster.location, { kind: "time", timeMs })).state).toEqual(presentOf(cluster));
  expect((await restore(cluster.location, latest, "1")).state).toEqual(presentOf(cluster));
});

test.each(["wrote before the copy shipped", "wrote after that", "was idle"])(
  "after a drill's copy has shipped to the location of a parent that %s, a restore asks which",
  async (parent) => {
    const { cluster, machine } = await shipping();
    const drill = await drillOf(cluster);
    if (parent === "wrote before the copy shipped") await cluster.work(1, machine);
    const copy = await drill.started("b");
    if (parent === "wrote after that") await cluster.work(1, machine);
    if (parent === "was idle") for (let i = 0; i < 4; i++) await cluster.tick(machine);
    await drill.work(9, copy);
    for (const moment of [latest, { kind: "time", timeMs: cluster.clock.wallMs() } as const])
      await expect(restore(cluster.location, moment)).rejects.toThrow(
        /choose --timeline 1 \(from .* or --timeline 2 \(from .*, restored from timeline 1\)$/,
      );
    expect((await restore(cluster.location, latest, "1")).state).toEqual(presentOf(cluster));

    await machine.maintenance.run();
    expect(machine.maintenance.rivals).toEqual(["2"]);
    await cluster.started("c", { isTakeover: true });
    expect((await restore(cluster.location)).state).toEqual(presentOf(cluster));
  },
);

test.each(["before", "after"])(
  "an idle parent notices a drill that reuses a removed timeline's number, with maintenance %s the drill",
  async (maintenance) => {
    const { cluster, machine } = await shipping();
    const { location } = cluster;
    const idle = async (): Promise<void> => {
      for (let i = 0; i < 4; i++) await cluster.tick(machine);
    };
    await (await drillOf(cluster)).started("b");
    await idle();
    for (const file of location.files.keys()) if (file.startsWith("keelson-t0002-")) location.files.delete(file);

    if (maintenance === "before") await machine.maintenance.run();
    await (await drillOf(cluster)).started("c");
    if (maintenance === "after") await machine.maintenance.run();
    await idle();
    await expect(restore(location)).rejects.toThrow(/choose --timeline 1 .* or --timeline 2 /);

    const metas = location.named("meta").length;
    await machine.maintenance.run();
    await idle();
    expect(location.named("meta")).toHaveLength(metas);
  },
);

test("a copy of the disk that writes to the same timeline is found by a restore, and by both shippers", async () => {
  const { cluster, machine } = await shipping();
  const { location } = cluster;
  const clone = cluster.beside(cluster.store.copy());
  const other = await clone.started("b");
  await cluster.work(2, machine);
  await clone.work(4, other);
  await expect(restore(location)).rejects.toThrow(/different pasts.*1\/aaaaaaa \(up to revision 11\)/);
  expect((await restore(location, latest, "1/aaaaaaa")).state).toEqual(presentOf(cluster));
  expect((await restore(location, latest, "1/bbbbbbb")).state).toEqual(presentOf(clone));

  for (const side of [machine, other, machine, other]) {
    await side.maintenance.run();
    await cluster.tick(side);
  }
  await expect(restore(location)).rejects.toMatchObject({ code: "backup.ambiguous" });
  expect((await restore(location, latest, "2")).state).toEqual(presentOf(cluster));
  expect((await restore(location, latest, "3")).state).toEqual(presentOf(clone));
});

function lastSegmentOfA({ location }: TestCluster) {
  const segment = location.named("log0").findLast(({ writer }) => writer.endsWith("aaaaaaa"));
  return must(segment, "shipper a has written a segment");
}

test("a damaged segment does not hide that a copy of the disk wrote to the same timeline", async () => {
  const { cluster, machine } = await shipping();
  const { location } = cluster;
  const clone = cluster.beside(cluster.store.copy());
  const other = await clone.started("b");
  await cluster.work(1, machine);
  await clone.work(4, other);
  const { file, first, last } = lastSegmentOfA(cluster);
  location.files.set(file, must(location.files.get(file), "the file exists").subarray(0, -1));
  for (const moment of [latest, { kind: "revision", revision: last } as const])
    await expect(restore(location, moment)).rejects.toThrow(
      /is damaged.*may be of a different past.*choose --to 7 or --timeline 1\/bbbbbbb/,
    );
  const before = await restore(location, { kind: "revision", revision: first - 1 });
  expect(before.state).toEqual(cluster.store.stateAt(first - 1));
  expect((await restore(location, latest, "1/bbbbbbb")).state).toEqual(presentOf(clone));
  location.files.delete(file);
  expect((await restore(location)).state).toEqual(presentOf(clone));
});

test("another shipper's duplicate replaces a damaged segment if the next segment proves that they are of one past", async () => {
  const { cluster, machine } = await shipping();
  const { location, store } = cluster;
  const second = await cluster.started("b");
  await cluster.work(1, machine, second);
  const { file, last } = lastSegmentOfA(cluster);
  await cluster.work(1, machine);
  location.files.set(file, must(location.files.get(file), "the file exists").subarray(0, -1));
  expect(await restore(location, { kind: "revision", revision: last })).toMatchObject({
    state: store.stateAt(last),
    warnings: [expect.stringContaining(`${file} is damaged`)],
  });
});

test("an idle, older copy of the disk gets one timeline of its own, and the store stays in its one", async () => {
  const { cluster, machine } = await shipping();
  const copy = cluster.beside(cluster.store.copy());
  await cluster.work(1, machine);
  const idle = await copy.started("b");
  for (let round = 0; round < 3; round++) {
    await cluster.work(4, machine, idle);
    await Promise.all([machine.maintenance.run(), idle.maintenance.run()]);
  }
  expect([timelinesAt(cluster), machine.shipper.position?.timeline]).toEqual([[1, 2], 1]);
  await expect(restore(cluster.location)).rejects.toMatchObject({ code: "backup.ambiguous" });
});

test("a segment of another past is not replayed, even under the right name", async () => {
  const [{ cluster }, other] = [await shipping(), new TestCluster()];
  other.store.write("other", "past");
  other.store.write("other", "pasts");
  other.clock.nowMs += 400;
  await other.work(2, await other.started());
  const [foreign] = other.location.named("log0").slice(-1);
  const own = cluster.location.named("log0").find(({ first }) => first === foreign?.first);
  cluster.location.files.delete(own?.file ?? "");
  cluster.location.files.set(foreign?.file ?? "", other.location.files.get(foreign?.file ?? "") ?? new Uint8Array());
  await expect(restore(cluster.location)).rejects.toThrow("are of different pasts");
});

test("legacy files are restored as not proved, and their timeline goes on", async () => {
  const cluster = new TestCluster();
  await cluster.work(3, await cluster.started("a", asEarlierRelease(cluster)));
  expect(await restore(cluster.location)).toMatchObject({
    state: presentOf(cluster),
    warnings: [expect.stringMatching(/^not proved: some of these files lack the hashes/)],
  });
  await pass(1, cluster, await cluster.started("b"));
  expect(await restore(cluster.location)).toMatchObject({ state: presentOf(cluster), warnings: [] });
  expect(timelinesAt(cluster)).toEqual([1]);
});

test.each(["runs", "is down"])("a location that is emptied while the shipper %s is reported", async (shipper) => {
  const { cluster, machine } = await shipping();
  cluster.location.files.clear();
  if (shipper === "runs") await pass(2, cluster, machine);
  else await cluster.started("b", { expectsFiles: true });
  expect(cluster.notices[0]).toContain("was gone: its files were deleted");
  expect((await restore(cluster.location)).state).toEqual(presentOf(cluster));
});
