// Proves that verification offers only what restores, also where a bucket expires files by their age, and that a running
// backup finds damage and unreadable Secrets by itself.
import { AppError, text } from "@keelson/base";
import { expect, test } from "vitest";
import type { BackupManifest } from "../manifest.ts";
import { type Verification, verifyFiles } from "./inspect.ts";
import { parseFileName } from "./names.ts";
import { dayMs, TestCluster } from "./testing/cluster.ts";
import { MemoryLocation, repositoryAt, restore } from "./testing/world.ts";

const manifest = async (): Promise<BackupManifest> => ({
  createdAt: "",
  version: "1",
  cluster: { storeToken: "t" },
  controlPlanes: [],
  pki: { "ca.key": "key" },
});

async function verify({ location }: Pick<TestCluster, "location">, failsAt?: number): Promise<Verification> {
  const repository = repositoryAt(location);
  return verifyFiles(repository, await repository.list(), undefined, async (timeline, revision, files) => {
    if (revision === failsAt) throw new AppError("backup.damaged", "it has another hash");
    await restore(location, { kind: "revision", revision }, timeline, files);
  });
}

function offered({ timelines }: Verification): readonly string[] {
  return timelines.flatMap(({ ranges }) => ranges.map(({ from, to }) => `${from.revision}-${to.revision}`));
}

test.each([
  ["changes", 1],
  ["is idle", 0],
])(
  "a bucket that expires files after the kept days takes no restore point of a store that %s",
  async (_, intervals) => {
    const cluster = new TestCluster();
    const { store, location, clock } = cluster;
    const machine = await cluster.started("a", { manifest });
    await cluster.work(1, machine);
    for (let day = 0; day < 8; day++) {
      clock.nowMs += dayMs;
      await cluster.work(intervals, machine);
      await machine.maintenance.run();
      await cluster.tick(machine);
      for (const file of location.files.keys())
        if ((parseFileName(file)?.timeMs ?? 0) < clock.wallMs() - 5 * dayMs) location.files.delete(file);
    }
    const verification = await verify(cluster);
    expect([verification.problems, offered(verification)]).toEqual([[], [intervals === 0 ? "3-3" : "13-19"]]);
    const revision = store.revision - 6 * intervals;
    expect(await restore(location, { kind: "revision", revision })).toMatchObject({
      state: store.stateAt(revision),
      manifest: { pki: { "ca.key": "key" } },
      warnings: [],
    });
  },
);

test("a base has the users and keys, so it is restored without any meta file", async () => {
  const cluster = new TestCluster();
  await cluster.work(3, await cluster.started("a", { manifest }));
  for (const { file } of cluster.location.named("meta")) cluster.location.files.delete(file);
  expect(await restore(cluster.location)).toMatchObject({ manifest: { pki: { "ca.key": "key" } }, warnings: [] });
});

test("revisions whose users are lost are not offered, although later ones are", async () => {
  const cluster = new TestCluster();
  const { store, location } = cluster;
  const machine = await cluster.started();
  for (const revision of [2, 3, 4]) {
    await cluster.work(2, machine);
    store.auth = { ...store.auth, revision };
    await cluster.tick(machine);
  }
  await machine.maintenance.run();
  const lost = location.named("meta")[1]?.file ?? "";
  location.files.delete(lost);
  const verification = await verify(cluster);
  expect(offered(verification)).toEqual(["1-4", "9-13"]);
  expect(verification.problems[0]).toBe(`/backups/${lost} is missing`);
});

test("the revisions after a base whose restore fails are not offered", async () => {
  const cluster = new TestCluster();
  const machine = await cluster.started();
  for (let day = 0; day < 2; day++) {
    await cluster.work(2, machine);
    cluster.clock.nowMs += dayMs;
    await machine.maintenance.run();
  }
  const verification = await verify(cluster, 8);
  expect(offered(verification)).toEqual(["1-4", "9-9"]);
  expect(verification.problems).toEqual(["the restore of revision 8 of timeline 1 failed: it has another hash"]);
});

test.each([
  ["merges its segments", { pauseMs: 0, bases: [1, 5] }],
  ["takes a base", { pauseMs: dayMs, bases: [1, 5, 19] }],
  ["removes an expired base", { pauseMs: 4 * dayMs, bases: [5, 19] }],
])("verification finds no problem if the backup %s before any one of its requests", async (_, { pauseMs, bases }) => {
  const cluster = new TestCluster();
  const machine = await cluster.started("a", { manifest });
  await cluster.work(2, machine);
  cluster.clock.nowMs += dayMs;
  await machine.maintenance.run();
  await cluster.work(3, machine);
  const before = new Map(cluster.location.files);
  const listedRevision = cluster.store.revision;
  await cluster.work(3, machine);
  cluster.clock.nowMs += pauseMs;
  await cluster.work(1, machine);
  await machine.maintenance.run();
  const after = cluster.location.files;
  expect(cluster.location.named("base").map(({ last }) => last)).toEqual(bases);
  expect([...before.keys()].filter((file) => !after.has(file))).not.toEqual([]);

  for (let changesAt = 1, hasChanged = true; hasChanged; changesAt++) {
    const location = new MemoryLocation();
    let requests = 0;
    location.fault = () => {
      location.files.clear();
      for (const [file, bytes] of requests < changesAt ? before : after) location.files.set(file, bytes);
      requests++;
      return undefined;
    };
    const { problems, timelines } = await verify({ location });
    expect(problems, `changed at request ${changesAt}`).toEqual([]);
    expect(timelines[0]?.ranges.at(-1)?.to.revision).toBeGreaterThanOrEqual(listedRevision);
    hasChanged = requests > changesAt;
  }
});

test("a running backup finds that its base was damaged later, and takes another", async () => {
  const cluster = new TestCluster();
  const { store, location } = cluster;
  const machine = await cluster.started();
  await cluster.work(2, machine);
  await machine.maintenance.run();
  expect(machine.maintenance.checked).toMatchObject({ from: 1, to: 5, isProved: true, problems: [] });
  const file = location.named("base")[0]?.file ?? "";
  location.files.set(file, location.files.get(file)?.subarray(0, -1) ?? new Uint8Array());
  await machine.maintenance.run();
  expect([cluster.notices[0], machine.maintenance.checked]).toEqual([expect.stringContaining("is damaged"), undefined]);
  await machine.maintenance.run();
  expect(machine.maintenance.checked).toMatchObject({ from: 5, to: 5 });
  expect((await restore(location)).state).toEqual(store.stateAt(5));
});

test("a running backup tries its keys on the current versions of Secrets", async () => {
  const cluster = new TestCluster();
  const machine = await cluster.started("a", {
    manifest,
    checkCluster: async (_, entries) => entries.map(({ value }) => text(value)),
  });
  cluster.store.write("/registry/secrets/a/rewritten", "old key");
  cluster.store.write("/registry/secrets/a/rewritten", "new key");
  cluster.store.write("/registry/secrets/a/deleted", "old key");
  cluster.store.write("/registry/secrets/a/deleted", undefined);
  await cluster.work(1, machine);
  await machine.maintenance.run();
  expect(machine.maintenance.checked?.problems).toEqual(["new key"]);
});
