// Proves that a member which is far slower than the others, or cut off, knows it within seconds and stops leading, and
// that no member thinks so while all are equally slow or the quorum needs it.
import { createPrng, must, utf8 } from "@keelson/base";
import { describe, expect, test } from "vitest";
import { ids, newWorlds, type World } from "../test/raft-world.ts";

const newWorld = newWorlds();

/** Makes a member sick, and returns a function that heals it. */
type Sickness = (world: World, id: bigint) => () => void;

const prng = createPrng("sicknesses");

const slowLinks =
  (delayMs: () => number): Sickness =>
  (world, id) => {
    world.network.slowLinks(id, delayMs);
    return () => world.network.slowLinks(id, undefined);
  };

const starved =
  (runMs: number, stopMs: () => number): Sickness =>
  (world, id) => {
    let isHealed = false;
    const stop = (): void => {
      if (isHealed) return;
      const resume = world.pause(id);
      world.clock.after(stopMs(), () => {
        resume();
        world.clock.after(runMs, stop);
      });
    };
    stop();
    return () => (isHealed = true);
  };

const slowDisk: Sickness = (world, id) => {
  world.slow.set(id, 500);
  return () => world.slow.delete(id);
};

const cutOff: Sickness = (world, id) => {
  for (const other of ids) world.network.cut(id, other, true);
  return () => ids.forEach((other) => world.network.cut(id, other, false));
};

const distant = slowLinks(() => 200);

const slownesses: Record<string, Sickness> = {
  "runs for 25 ms in 250": starved(25, () => 225),
  "takes 500 ms to sync": slowDisk,
  "is 200 ms away": distant,
  "has 5% of its frames stall": slowLinks(() => (prng.chance(0.05) ? 200 : 0)),
};

/** A group whose members have watchers, and take turns to write every `everyMs`. */
async function busyWorld(everyMs = 20): Promise<World> {
  const world = newWorld();
  await world.startAll();
  for (const id of ids) world.watched.add(id);
  const write = (turn: number): void => {
    const groups = [...world.groups.values()];
    groups[turn % groups.length]?.submit(utf8("entry"), { applied: () => {}, failed: () => {} });
    world.clock.after(everyMs, () => write(turn + 1));
  };
  write(0);
  await world.clock.advance(2_000);
  return world;
}

/** Every later change of health, as `id health`. */
function recordHealth(world: World): string[] {
  const changes: string[] = [];
  for (const [id, group] of world.groups) group.onHealth((health) => changes.push(`${id} ${health}`));
  return changes;
}

const leaderOf = (world: World): bigint => world.leader().status().memberId;
const termOf = (world: World): number => world.leader().status().term;

describe.each(["leader", "follower"] as const)("a %s", (role) => {
  test.each([...Object.keys(slownesses), "is cut off"])("that %s is unhealthy until it is healed", async (name) => {
    const world = await busyWorld(name.includes("frames") ? 5 : 20);
    const { memberId, term } = world[role]().status();
    const changes = recordHealth(world);
    const heal = (slownesses[name] ?? cutOff)(world, memberId);
    await world.clock.advance(2_800);
    const sick = `${memberId} ${name in slownesses ? "slow" : "leaderless"}`;
    expect(changes).toEqual([sick]);
    expect(leaderOf(world)).not.toBe(memberId);
    await world.clock.advance(4_000);
    expect(changes).toEqual([sick]);
    heal();
    await world.clock.advance(5_000);
    expect(changes.at(-1)).toBe(`${memberId} healthy`);
    expect(termOf(world)).toBe(role === "leader" ? term + 1 : term);
  });
});

describe("no member is slow", () => {
  const conditions: Record<string, Sickness> = {
    ...slownesses,
    "stops for up to 200 ms at random": starved(20, () => 200 * prng.float()),
  };

  test.each(Object.keys(conditions))("if each %s", async (name) => {
    const world = await busyWorld(50);
    const term = termOf(world);
    const changes = recordHealth(world);
    const heals = [];
    for (const id of ids) {
      heals.push(must(conditions[name], "the condition exists")(world, id));
      await world.clock.advance(37);
    }
    await world.clock.advance(20_000);
    for (const heal of heals) heal();
    await world.clock.advance(5_000);
    expect(changes).toEqual([]);
    expect(termOf(world)).toBe(term);
  });

  test("after a single pause", async () => {
    const world = await busyWorld();
    const changes = recordHealth(world);
    const resume = world.pause(world.follower().status().memberId);
    await world.clock.advance(1_500);
    resume();
    await world.clock.advance(3_000);
    expect(changes).toEqual([]);
  });

  test("once the quorum needs it", async () => {
    const world = await busyWorld(50);
    const slow = world.follower();
    const { memberId } = slow.status();
    distant(world, memberId);
    await world.clock.advance(3_000);
    expect(slow.health).toBe("slow");
    world.kill(
      must(
        ids.find((id) => id !== memberId && id !== leaderOf(world)),
        "there is a third member",
      ),
    );
    await world.clock.advance(3_000);
    expect(slow.health).toBe("healthy");
  });
});

test("one leader after another hands over when it falls sick", async () => {
  const world = await busyWorld(50);
  for (let round = 0; round < 4; round++) {
    const sick = leaderOf(world);
    const heal = distant(world, sick);
    await world.clock.advance(5_000);
    expect(leaderOf(world)).not.toBe(sick);
    heal();
    await world.clock.advance(5_000);
  }
});

test("leadership is transferred only once if every leader becomes slow", async () => {
  const world = await busyWorld(50);
  const term = termOf(world);
  for (const [id, group] of world.groups)
    world.network.slowLinks(id, () => (group.status().role === "leader" ? 80 : 0));
  await world.clock.advance(30_000);
  expect(termOf(world)).toBe(term + 1);
  expect([...world.groups.values()].map(({ health }) => health)).toEqual(["healthy", "healthy", "healthy"]);
});
