// Reads a model of a relay's stream while it is damaged in every way. A reader must get the feed's events exactly: without
// a reset if it may use the API, and otherwise with a reset in place of what it missed.
import { AppError } from "@keelson/base";
import { expect, test } from "vitest";
import type { FeedSource } from "../follow.ts";
import { firstDeviation, type ModelEvent, RelayWorld, resetReasons } from "../../test/relay-world.ts";

const faults: readonly ((world: RelayWorld) => unknown)[] = [
  (world) => (world.messages.length -= world.prng.below(world.messages.length + 1)),
  (world) => (world.messages = []),
  (world) => world.messages.fill(undefined, 0, world.prng.below(world.messages.length + 1)),
  (world) => world.messages.fill(undefined, -1 - world.prng.below(8), -world.prng.below(3) || undefined),
];

/** Starts a world whose stream has a snapshot and three revisions, and no relay. */
async function filledWorld(): Promise<RelayWorld> {
  const world = new RelayWorld(1);
  const relay = world.startRelay();
  await world.clock.advance(1_000);
  world.head += 3;
  await world.clock.advance(2_000);
  relay.stop();
  return world;
}

test.for([true, false])(
  "readers that restart get exact events through all faults (with the API: %s)",
  async (hasApi) => {
    const seen = { gaps: 0, parts: 0 };
    for (let seed = 1; seed <= 12; seed++) {
      const world = new RelayWorld(seed);
      world.isReplicated = seed % 2 === 0;
      world.payloadBytesMax = 2_500;
      world.largeValueLength = seed % 3 === 0 ? 1_500 : 1;
      const repair = hasApi ? world.source() : undefined;
      const relays = [world.startRelay(), world.startRelay()];
      const events: ModelEvent[] = [];
      let reader = world.startReader({ repair });
      const retireReader = (): void => {
        reader.stop();
        events.push(...reader.events);
        seen.gaps += reader.problems.filter((code) => code === "feed.gap").length;
      };
      await world.clock.advance(3_000);
      for (let step = 0; step < 30; step++) {
        world.head++;
        await world.clock.advance(world.prng.below(1_000));
        if (world.prng.chance(0.3)) faults[world.prng.below(faults.length)]?.(world);
        if (world.prng.chance(0.2)) relays.splice(0, 1, world.startRelay())[0]?.stop();
        if (world.prng.chance(0.8)) continue;
        retireReader();
        reader = world.startReader({ cursor: events.at(-1)?.cursor ?? "", repair });
      }
      await world.clock.advance(45_000);
      retireReader();
      seen.parts += world.events.filter(({ type }) => type === "part").length;
      expect(world.failures).toEqual([]);
      expect(firstDeviation(world, events), `seed ${seed}`).toBeUndefined();
      if (hasApi) expect(resetReasons(events), `seed ${seed}`).toEqual(["start"]);
    }
    expect(Math.min(seen.gaps, seen.parts)).toBeGreaterThan(10);
  },
);

test("the loss of any one message is noticed, and nothing after it is passed on", async () => {
  for (let lost = 0; lost < 13; lost++) {
    const world = await filledWorld();
    world.messages[lost] = undefined;
    const reader = world.startReader();
    await world.clock.advance(5_000);
    expect(reader.problems).toContain("feed.gap");
    expect(reader.events).toHaveLength(lost);
  }
});

test("a reader continues from every cursor of the API's feed, and passes over a refresh", async () => {
  const world = await filledWorld();
  const { events } = world;
  for (const [at, { cursor }] of events.entries()) {
    const reader = world.startReader({ cursor });
    await world.clock.advance(3_000);
    expect([reader.events, reader.problems]).toEqual([events.slice(at + 1), []]);
    reader.stop();
  }
  const reader = world.startReader({ cursor: events.at(-1)?.cursor ?? "" });
  world.messages[0] = undefined;
  world.startRelay();
  await world.clock.advance(5_000);
  world.head++;
  await world.clock.advance(5_000);
  expect(resetReasons(world.events)).toEqual(["refresh"]);
  expect(reader.events.map(({ type }) => type)).toEqual(["update", "update", "update"]);
});

test("a cursor of another store or selection gets a reset that says so", async () => {
  const world = await filledWorld();
  const readers = ["1.2.1.4.c", "1.1.2.4.c"].map((cursor) => world.startReader({ cursor }));
  await world.clock.advance(5_000);
  expect(readers.map(({ events }) => resetReasons(events))).toEqual([["restore"], ["scope"]]);
  for (const { events } of readers) expect(firstDeviation(world, events)).toBeUndefined();
});

test("a reader resets if the API refuses it, or has another selection", async () => {
  const world = await filledWorld();
  const cursor = world.events[5]?.cursor ?? "";
  world.messages[8] = undefined;
  const refusing: FeedSource = () => {
    throw new AppError("history.forbidden", "no");
  };
  const readers = [refusing, world.source("2")].map((repair) => world.startReader({ cursor, repair }));
  world.startRelay();
  await world.clock.advance(10_000);
  expect(readers.map(({ problems }) => problems[1])).toEqual(["history.forbidden", "feed.other-stream"]);
  for (const { events } of readers) expect(resetReasons(events)).toEqual(["gap"]);
});
