// Proves that batches save a follower's disk syncs under load, and delay no write, reader or failover.
import { utf8 } from "@keelson/base";
import { expect, test } from "vitest";
import { ids, newWorlds, type World } from "../test/raft-world.ts";
import { tickMs } from "./limits.ts";

const newWorld = newWorlds();
/** A write takes a round trip of 1 ms and a sync of 1 ms. */
const writeMs = 2;

async function start() {
  const world = newWorld();
  await world.startAll();
  await world.clock.advance(2_000);
  const syncs = new Map(ids.map((id) => [id, 0]));
  for (const id of ids)
    world.slow.set(id, () => {
      syncs.set(id, (syncs.get(id) ?? 0) + 1);
      return 1;
    });
  const followers = ids.filter((id) => id !== world.leader().status().memberId);
  /** The followers, the one with fewer syncs first. */
  const bySyncs = () => followers.map((id) => ({ id, syncs: syncs.get(id) ?? 0 })).sort((a, b) => a.syncs - b.syncs);
  return { world, followers, bySyncs };
}

/** Returns the longest time that a write took. */
async function write(world: World, count: number, { everyMs = 5, at = world.leader() } = {}): Promise<number> {
  const times: Promise<number>[] = [];
  for (let i = 0; i < count; i++) {
    const sentMs = world.clock.monoMs();
    times.push(at.propose(utf8("x")).then(() => world.clock.monoMs() - sentMs));
    await world.clock.advance(everyMs);
  }
  return Math.max(...(await world.done(Promise.all(times))));
}

test("under load, one follower syncs a fraction as often, and no write waits for it", async () => {
  const { world, bySyncs } = await start();
  expect(await write(world, 200)).toBeLessThan(writeMs + 0.5);
  expect(bySyncs().reduce((sum, { syncs }) => sum + syncs, 0)).toBeLessThan(250);
  await world.clock.advance(120);
  for (const id of ids) expect(world.state(id).commands).toHaveLength(200);
});

test("lone writes go to every follower at once", async () => {
  const { world, followers } = await start();
  for (let i = 1; i <= 20; i++) {
    await world.clock.advance(97);
    await write(world, 1, { everyMs: 7 });
    for (const id of followers) expect(world.state(id).commands).toHaveLength(i);
  }
});

test("followers with watchers get no batches", async () => {
  const { world, followers, bySyncs } = await start();
  for (const id of followers) world.watched.add(id);
  await write(world, 100);
  expect(bySyncs()[0]?.syncs).toBeGreaterThanOrEqual(100);
});

test("a write or a read at either follower does not wait for a batch", async () => {
  const { world, followers } = await start();
  for (const id of followers) {
    await write(world, 43);
    expect(await write(world, 1, { at: world.group(id) })).toBeLessThan(writeMs + 1.5);
    await write(world, 43);
    const sentMs = world.clock.monoMs();
    const read = world.group(id).linearizable();
    expect(await world.done(read.then(() => world.clock.monoMs() - sentMs))).toBeLessThan(5);
  }
});

test.each([0, 1])("when follower %i stalls, the other one takes over within two ticks", async (which) => {
  const { world, followers } = await start();
  await write(world, 43);
  const resume = world.pause(followers[which] ?? 0n);
  // The leader notices the stall of a follower that gets batches only with the next batch.
  for (const count of [1, 12]) expect(await write(world, count)).toBeLessThan(writeMs + 2 * tickMs);
  expect(await write(world, 40)).toBeLessThan(writeMs + 0.5);
  resume();
});

test.each([0, 1])("a failover does not wait for follower %i if its log is behind", async (which) => {
  const { world, followers } = await start();
  const current = followers[1 - which] ?? 0n;
  world.watched.add(current);
  await write(world, 43);
  expect(world.group(followers[which] ?? 0n).status().lastIndex).toBeLessThan(world.leader().status().lastIndex);
  world.kill(world.leader().status().memberId);
  expect(await write(world, 1, { at: world.group(current) })).toBeLessThan(20);
});
