// Proves that slow is not down: when all disks or the network are slow, a group keeps or finds one leader and no request
// fails. A leader hands over only to members that do better, or when it is configured to avoid leadership.
import { createPrng, utf8 } from "@keelson/base";
import { describe, expect, test } from "vitest";
import { ids, newWorlds, type World } from "../test/raft-world.ts";

const newWorld = newWorlds();

/** Every running member writes and reads in a loop for this long. Returns the number of writes; any failure rejects. */
async function useAll(world: World, forMs: number): Promise<number> {
  const untilMs = world.clock.monoMs() + forMs;
  let writes = 0;
  const clients = [...world.groups.values()].map(async (group) => {
    while (world.clock.monoMs() < untilMs) {
      await group.propose(utf8(`entry ${writes++}`));
      await group.linearizable();
      await new Promise<void>((resolve) => void world.clock.after(100, resolve));
    }
  });
  await world.done(Promise.all(clients), forMs + 40_000);
  return writes;
}

const highestTerm = (world: World): number => Math.max(...[...world.groups.values()].map((one) => one.status().term));

/** The time until another member leads and has committed, after the leader's machine was lost. */
async function failoverMs(world: World, evidence: boolean): Promise<number> {
  const { memberId, lastIndex } = world.leader().status();
  const fromMs = world.clock.monoMs();
  world.kill(memberId, evidence);
  const hasCommitted = (): boolean => world.hasLeader() && world.leader().status().appliedIndex > lastIndex;
  expect(await world.clock.until(hasCommitted, 60_000)).toBe(true);
  return world.clock.monoMs() - fromMs;
}

function stallUntil(world: World, untilMs: number, usualMs = 0): () => number {
  return () => Math.max(usualMs, untilMs - world.clock.monoMs());
}

describe("when all members are slow", () => {
  const prng = createPrng("syncs");
  const conditions: Record<string, (world: World) => void> = {
    "syncs of 1 s": (world) => ids.forEach((id) => world.slow.set(id, 1_000)),
    "syncs of 2.5 s": (world) => ids.forEach((id) => world.slow.set(id, 2_500)),
    "syncs of anything up to 2.5 s": (world) => ids.forEach((id) => world.slow.set(id, () => 2_500 * prng.float())),
    "round trips of 300 ms": (world) => world.network.setDelay(150),
  };

  test.each(Object.keys(conditions))("with %s the leader stays, and a lost one is replaced", async (name) => {
    const world = newWorld();
    await world.startAll();
    const term = highestTerm(world);
    conditions[name]?.(world);
    expect(await useAll(world, 30_000)).toBeGreaterThan(9);
    expect(highestTerm(world)).toBe(term);
    await world.clock.advance(5_000);
    expect(await failoverMs(world, false)).toBeLessThan(15_000);
    await useAll(world, 5_000);
    expect(highestTerm(world)).toBeLessThanOrEqual(term + 2);
  });

  test.each([0, 2_500])("a stall of 10 s between syncs of %i ms only delays the requests", async (usualMs) => {
    const world = newWorld();
    await world.startAll();
    const { memberId, term } = world.leader().status();
    const untilMs = world.clock.monoMs() + 10_000;
    // The leader's disk is the last to recover.
    for (const id of ids) world.slow.set(id, stallUntil(world, untilMs + (id === memberId ? 2_000 : 0), usualMs));
    await useAll(world, 15_000);
    expect(highestTerm(world)).toBe(term);
  });

  test("members that start on slow disks elect a leader", async () => {
    const world = newWorld();
    await world.startAll();
    for (const id of ids) world.kill(id);
    for (const id of ids) await world.start(id);
    for (const id of ids) world.slow.set(id, 2_500);
    expect(await world.clock.until(() => world.hasLeader(), 30_000)).toBe(true);
    const term = highestTerm(world);
    await useAll(world, 10_000);
    expect(highestTerm(world)).toBe(term);
  });

  test("failover is as fast as ever once they have recovered", async () => {
    const world = newWorld();
    await world.startAll();
    conditions["syncs of 2.5 s"]?.(world);
    await useAll(world, 20_000);
    world.slow.clear();
    await useAll(world, 1_000);
    expect(await failoverMs(world, false)).toBeLessThan(700);
  });
});

describe("when one member is slow", () => {
  test("a leader whose disk stalls hands over within a second", async () => {
    const world = newWorld();
    await world.startAll();
    const old = world.leader();
    world.slow.set(old.status().memberId, 10_000);
    await world.done(world.follower().propose(utf8("overtakes the leader")));
    expect(await world.clock.until(() => world.hasLeader() && world.leader() !== old, 1_000)).toBe(true);
  });

  test("a leader whose disk stalls stays if the quorum needs it", async () => {
    const world = newWorld();
    await world.startAll();
    const { memberId, term } = world.leader().status();
    world.kill(world.follower().status().memberId);
    world.slow.set(memberId, stallUntil(world, world.clock.monoMs() + 10_000));
    await useAll(world, 11_000);
    expect(highestTerm(world)).toBe(term);
  });

  test.each([0, 1])("a fast and a slow member elect a leader, also if the slow one is number %i", async (slow) => {
    const world = newWorld();
    await world.startAll();
    const survivors = ids.filter((id) => id !== world.leader().status().memberId);
    world.slow.set(survivors[slow] ?? 0n, 2_500);
    expect(await failoverMs(world, true)).toBeLessThan(30_000);
    await useAll(world, 5_000);
  });
});

describe("a member that avoids leadership", () => {
  async function startAvoiding(avoiding: readonly bigint[]): Promise<World> {
    const world = newWorld();
    for (const id of ids) await world.start(id, { avoidsLeadership: avoiding.includes(id) });
    await world.clock.advance(2_000);
    return world;
  }

  test("is elected when only it has the whole log, and then hands over", async () => {
    const world = await startAvoiding([1n]);
    const leader = world.leader().status().memberId;
    const lagging = leader === 2n ? 3n : 2n;
    expect(leader).not.toBe(1n);
    world.network.cut(leader, lagging, true);
    await world.done(world.leader().propose(utf8("on two members")));
    const term = highestTerm(world);
    world.kill(leader);
    await world.clock.advance(1_000);
    expect(world.leader().status()).toMatchObject({ memberId: lagging, term: term + 2 });
    expect(world.state(lagging).commands).toEqual(["on two members"]);
  });

  test("is passed over by a leader that stops", async () => {
    const world = await startAvoiding([1n]);
    const term = highestTerm(world);
    await world.done(world.leader().stop());
    await world.clock.advance(1_000);
    expect(highestTerm(world)).toBe(term + 1);
    expect(world.group(1n).status().role).toBe("follower");
  });

  test("keeps leading while only others like it are left", async () => {
    const world = await startAvoiding([1n, 2n]);
    expect(world.leader().status().memberId).toBe(3n);
    await failoverMs(world, true);
    const term = highestTerm(world);
    await useAll(world, 5_000);
    expect(highestTerm(world)).toBe(term);
    await world.start(3n, {});
    await world.clock.advance(1_000);
    expect(world.leader().status().memberId).toBe(3n);
  });
});
