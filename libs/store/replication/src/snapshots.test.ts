// Proves that a snapshot transfer blocks nobody: neither the group when its sender stalls, nor its receiver when writes
// outlast the retained log.
import { utf8 } from "@keelson/base";
import { expect, test } from "vitest";
import { ids, newWorlds } from "../test/raft-world.ts";

const newWorld = newWorlds();

test("two of three go on although the leader fell silent while it sent a snapshot to one of them", async () => {
  const world = newWorld();
  await world.startAll({ snapshotCount: 10, snapshotCatchupEntries: 2 });
  const leader = world.leader();
  const leaderId = leader.status().memberId;
  const [lagging = 0n, other = 0n] = ids.filter((id) => id !== leaderId);
  world.kill(lagging);
  await world.clock.advance(1_000); // for a moment the log is kept for it
  for (let i = 0; i < 60; i++) await world.done(leader.propose(utf8(`${i}`)));
  const machine = world.state(leaderId);
  const { index, term } = machine.readSnapshot();
  let begun = false;
  const chunks = async function* (): AsyncGenerator<Uint8Array> {
    begun = true;
    await new Promise<never>(() => undefined);
    yield new Uint8Array(0);
  };
  machine.readSnapshot = () => ({ index, term, chunks: chunks() });
  await world.start(lagging);
  expect(await world.clock.until(() => begun, 5_000)).toBe(true);
  world.kill(leaderId, false); // no reset reaches anybody: power, network or SIGSTOP
  await world.clock.advance(5_000);
  await world.done(world.group(other).propose(utf8("after"), { timeoutMs: 20_000 }), 30_000);
});

test("a member catches up though more is written while its snapshot travels than the log keeps", async () => {
  const world = newWorld();
  await world.startAll({ snapshotCount: 20, snapshotCatchupEntries: 10 });
  const leader = world.leader();
  const lagging = world.follower().status().memberId;
  world.kill(lagging);
  await world.clock.advance(1_000); // for a moment the log is kept for it
  for (let i = 0; i < 60; i++) await world.done(leader.propose(utf8(`${i}`)));
  const machine = world.machine(leader);
  const read = machine.readSnapshot.bind(machine);
  const slowly = async function* (chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    await new Promise<void>((resolve) => void world.clock.after(200, resolve));
    yield* chunks;
  };
  machine.readSnapshot = () => {
    const image = read();
    return { ...image, chunks: slowly(image.chunks) };
  };
  let stopped = false;
  const load = (async () => {
    for (let i = 0; !stopped && i < 2_000; i++) {
      await leader.propose(utf8(`w${i}`));
      await new Promise<void>((resolve) => void world.clock.after(2, resolve));
    }
  })();
  await world.start(lagging);
  const behind = (): number => leader.status().appliedIndex - world.group(lagging).status().appliedIndex;
  const caughtUp = await world.clock.until(() => behind() < 10, 5_000);
  stopped = true;
  await world.done(load);
  expect([caughtUp, world.state(lagging).snapshots]).toEqual([true, 1]);
});

test.each([
  { megabytes: 12, snapshots: 0 },
  { megabytes: 30, snapshots: 1 },
])("the log keeps large entries by size: $megabytes MB cost $snapshots snapshots", async ({ megabytes, snapshots }) => {
  const world = newWorld();
  await world.startAll({ walSegmentBytes: 4 << 20 });
  // The state is not what is measured, and would make a large snapshot.
  for (const machine of world.machines.values()) {
    const apply = machine.apply.bind(machine);
    machine.apply = (entries) => apply(entries.map((entry) => ({ ...entry, payload: entry.payload.subarray(0, 1) })));
  }
  const write = async (count: number): Promise<void> => {
    for (let i = 0; i < count; i++) await world.done(world.leader().propose(new Uint8Array(1 << 20)));
  };
  await write(15);
  const lagging = world.follower().status().memberId;
  world.kill(lagging);
  await world.clock.advance(1_000);
  await write(megabytes);
  await world.start(lagging);
  await world.converge();
  expect(world.state(lagging).snapshots).toBe(snapshots);
});

test("a log that grew during its compaction is compacted again, although no further write comes", async () => {
  const world = newWorld();
  await world.startAll({ walSegmentBytes: 4 << 20 });
  const flushing = Promise.withResolvers<undefined>();
  for (const machine of world.machines.values()) {
    const [apply, flush] = [machine.apply.bind(machine), machine.flush.bind(machine)];
    machine.apply = (entries) => apply(entries.map((entry) => ({ ...entry, payload: entry.payload.subarray(0, 1) })));
    machine.flush = () => flushing.promise.then(flush);
  }
  for (let i = 0; i < 44; i++) await world.done(world.leader().propose(new Uint8Array(1 << 20)));
  flushing.resolve(undefined);
  await world.clock.advance(100);
  const segmentsOf = async (id: bigint): Promise<number> => (await world.disk(id).list("/wal")).length;
  const before = await Promise.all(ids.map(segmentsOf));
  await world.clock.advance(2_000);
  // Of the 36 MB that the first compaction has left, 20 MB are five segments.
  for (const [i, id] of ids.entries()) expect((before[i] ?? 0) - (await segmentsOf(id))).toBeGreaterThanOrEqual(3);
});
