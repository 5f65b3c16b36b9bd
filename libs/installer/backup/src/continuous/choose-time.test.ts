// Proves that a restore to a time gives the state of that time, or an error with the choices: after the backup's end, while
// the shipper was not looking, and around a jump of the clock.
import { expect, test } from "vitest";
import { TestCluster } from "./testing/cluster.ts";
import { restore } from "./testing/world.ts";

const hourMs = 3_600_000;

async function revisionAt({ location }: TestCluster, timeMs: number): Promise<number> {
  return (await restore(location, { kind: "time", timeMs })).point.revision;
}

test("a time after the end is an error that gives the end, which a stop moves to its own time", async () => {
  const cluster = new TestCluster();
  const machine = await cluster.started();
  await cluster.work(2, machine);
  const endMs = cluster.clock.wallMs();
  await expect(revisionAt(cluster, endMs + 2 * hourMs)).rejects.toThrow(
    /^the backup ends at 2027-01-15T08:00:01.200Z, before 2027-01-15T10:00:01.200Z; .* --to 5 /,
  );
  cluster.clock.nowMs += 3 * hourMs;
  await machine.shipper.step({ isLast: true });
  expect(await revisionAt(cluster, endMs + 2 * hourMs)).toBe(5);
});

test("a time at which no shipper saw the store gives the revisions between which it lies, also after a merge", async () => {
  const cluster = new TestCluster();
  await cluster.work(2, await cluster.started());
  const stoppedMs = cluster.clock.wallMs();
  await cluster.work(3);
  cluster.clock.nowMs += hourMs;
  await cluster.started("b");
  expect(cluster.location.named("log0")).toEqual([]);
  await expect(revisionAt(cluster, stoppedMs + hourMs / 2)).rejects.toThrow(
    /did not see the store.*--to 5 or --to 11$/,
  );
  expect([await revisionAt(cluster, stoppedMs), await revisionAt(cluster, cluster.clock.wallMs())]).toEqual([5, 11]);
});

/** Writes every 20 minutes for two hours, sets the clock, and does so again. Resolves with the time of the jump. */
async function jump(cluster: TestCluster, byMs: number): Promise<number> {
  const machine = await cluster.started();
  let jumpMs = 0;
  for (let i = 0; i < 12; i++) {
    cluster.clock.nowMs += hourMs / 3 - 800;
    await cluster.tick(machine);
    await cluster.work(1, machine);
    if (i !== 5) continue;
    jumpMs = cluster.clock.wallMs();
    cluster.clock.errorMs = byMs;
    await cluster.tick(machine);
  }
  await machine.maintenance.run();
  return jumpMs;
}

test("a time that a clock showed twice is a choice, and a later one is not", async () => {
  const cluster = new TestCluster();
  const jumpMs = await jump(cluster, -hourMs);
  await expect(revisionAt(cluster, jumpMs - hourMs / 2)).rejects.toThrow(/the clock jumped .* --to 9 or --to 15$/);
  expect(await revisionAt(cluster, jumpMs + hourMs / 2)).toBe(21);
});

test("a time that a clock skipped, or showed before it was corrected, is a choice", async () => {
  const cluster = new TestCluster();
  const jumpMs = await jump(cluster, hourMs);
  await expect(revisionAt(cluster, jumpMs + hourMs / 2)).rejects.toThrow(/the clock jumped .* choose --to 9$/);
  await expect(revisionAt(cluster, jumpMs - hourMs / 2)).rejects.toThrow(/choose --to 3 or --to 9$/);
  expect(await revisionAt(cluster, jumpMs + 1.5 * hourMs)).toBe(15);
});

test("a time that a clock showed twice stays a choice after a bucket has expired its first meaning", async () => {
  const cluster = new TestCluster();
  const { location } = cluster;
  const jumpMs = await jump(cluster, -3 * 24 * hourMs);
  const machine = await cluster.started("b");
  for (let day = 0; day < 4; day++) {
    cluster.clock.nowMs += 24 * hourMs;
    await cluster.tick(machine);
    await cluster.work(1, machine);
    await machine.maintenance.run();
  }
  const files = (["base", "meta", "log0", "log1"] as const).flatMap((kind) => location.named(kind));
  for (const { file, last } of files) if (last <= 13) await location.remove(file);
  await expect(revisionAt(cluster, jumpMs - hourMs)).rejects.toThrow(/the clock jumped .* choose --to 29$/);
  expect(await revisionAt(cluster, jumpMs + 12 * hourMs)).toBe(31);
});

test("a time that a clock showed before the backup began stays a choice in the timeline of a restored store", async () => {
  const cluster = new TestCluster();
  const { location, clock } = cluster;
  const timeMs = clock.wallMs() - hourMs;
  await jump(cluster, -9 * hourMs);
  const restored = cluster.beside(cluster.store.restoredFrom((await restore(location)).point));
  const machine = await restored.started("b");
  clock.nowMs += 5 * hourMs;
  await machine.shipper.step({ isLast: true });
  await expect(revisionAt(cluster, timeMs)).rejects.toThrow(/the clock jumped .* choose --to 25$/);
  expect((await restore(location, { kind: "time", timeMs }, "2")).point.revision).toBe(25);
});

test("a time at which the store had left a timeline, to which it returned later, is a choice", async () => {
  const cluster = new TestCluster();
  const { store, location, clock } = cluster;
  await cluster.work(1, await cluster.started());
  const copy = cluster.beside(store.copy());
  store.loseAfter(2);
  await cluster.work(2, await cluster.started("b"));
  const timeMs = clock.wallMs() + hourMs;
  clock.nowMs += 2 * hourMs;
  const returned = await copy.started("c", { isTakeover: true });
  const returnedMs = clock.wallMs();
  clock.nowMs += hourMs;
  await returned.shipper.step({ isLast: true });
  expect((await restore(location)).point).toMatchObject({ timeline: "1", revision: 3 });
  await expect(revisionAt(cluster, timeMs)).rejects.toThrow(/may be in more than one timeline.* 1 .* or --timeline 2/);
  expect(await revisionAt(cluster, returnedMs + hourMs / 2)).toBe(3);
});

test("a shipper that joins a new timeline does not date its revisions by those of the lost past", async () => {
  const cluster = new TestCluster();
  const [first, second] = [await cluster.started("a"), await cluster.started("b")];
  await cluster.work(2, first, second);
  await cluster.tick(first, second);
  cluster.clock.nowMs += hourMs;
  cluster.store.loseAfter(3);
  await cluster.tick(first, second);
  await first.maintenance.run();
  const beforeMs = cluster.clock.wallMs();
  cluster.clock.nowMs += hourMs;
  await cluster.tick(second);
  await cluster.work(1, second);
  expect(await revisionAt(cluster, beforeMs + hourMs / 2)).toBe(3);
});

test.each(["idle", "busy"])(
  "a time that a clock showed twice stays a choice after the bucket of a store that is %s was emptied",
  async (load) => {
    const cluster = new TestCluster();
    const { location, clock } = cluster;
    const jumpMs = await jump(cluster, -5 * hourMs);
    const machine = await cluster.started("b");
    for (const kind of ["base", "meta", "log0", "log1", "log2"] as const)
      for (const { file } of location.named(kind)) await location.remove(file);
    if (load === "busy") await cluster.work(1, machine);
    for (let hour = 0; hour < 5; hour++) {
      await machine.maintenance.run();
      await cluster.tick(machine);
      await machine.maintenance.run();
      clock.nowMs += hourMs;
      await cluster.tick(machine);
      await cluster.work(1, machine);
    }
    await expect(revisionAt(cluster, jumpMs - hourMs / 2)).rejects.toThrow(/the clock jumped/);
    expect(await revisionAt(cluster, clock.wallMs() - hourMs / 2)).toBe(cluster.store.revision - 2);
  },
);
