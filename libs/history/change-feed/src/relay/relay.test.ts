// Runs relays over a model of a store and of JetStream. Whatever is lost or killed, the stream must hold each change once
// and in order between its resets, and each message must name its predecessors.
import { expect, test } from "vitest";
import { filtersOf } from "./subjects.ts";
import { firstDeviation, matches, RelayWorld, resetReasons } from "../../test/relay-world.ts";

type Attributes = Readonly<Record<string, string>>;

function expectExact(world: RelayWorld): void {
  expect(world.failures).toEqual([]);
  expect(firstDeviation(world, world.events)).toBeUndefined();
  const messages = world.messages.flatMap((one) => one ?? []);
  for (const [at, { subject, data }] of messages.entries()) {
    const attributes = JSON.parse(data) as Attributes;
    const resetAt = messages.findLastIndex((one, i) => i <= at && one.subject === "p.control.reset");
    expect([attributes["previous"], attributes["resetid"]]).toEqual([
      messages[at - 1]?.id ?? "",
      messages[resetAt]?.id,
    ]);
    for (const [i, filter] of filtersOf(subject.slice("p.".length)).entries()) {
      const before = messages.slice(resetAt, at).findLast((one) => matches(`p.${filter}`, one.subject));
      expect(attributes[`previous${i + 1}`], `${filter} before message ${at + 1}`).toBe(before?.id ?? "");
    }
  }
}

test.for([false, true])(
  "two relays store each change once, while messages are lost, relays restart and the store is restored (replicated: %s)",
  async (isReplicated) => {
    for (let seed = 1; seed <= 20; seed++) {
      const world = new RelayWorld(seed);
      world.isReplicated = isReplicated;
      world.lossRate = 0.05;
      const relays = [world.startRelay()];
      world.head++;
      for (let step = 0; step < 20; step++) {
        await world.clock.advance(step === 0 ? 1 : world.prng.below(200));
        world.head++;
        if (step === 10 && !isReplicated) world.lineage++;
        if (relays.length === 2 && world.prng.chance(0.2)) relays.shift()?.stop();
        if (relays.length < 2) relays.push(world.startRelay());
      }
      world.lossRate = 0;
      await world.clock.advance(15_000);
      expectExact(world);
      expect(resetReasons(world.events), `seed ${seed}`).toEqual(isReplicated ? ["start"] : ["start", "restore"]);
    }
  },
);

test("on a replicated stream, one relay's bookmark never takes the place of another's change", async () => {
  let bookmarks = 0;
  for (let seed = 1; seed <= 4; seed++) {
    const world = new RelayWorld(seed);
    world.isReplicated = true;
    for (let relay = 0; relay < 3; relay++) world.startRelay();
    for (let minute = 0; minute < 3; minute++) {
      await world.clock.advance(60_000 + world.prng.below(2_000));
      world.head++;
    }
    await world.clock.advance(5_000);
    expectExact(world);
    bookmarks += world.events.filter(({ type }) => type === "bookmark").length;
  }
  expect(bookmarks).toBeGreaterThan(0);
});

test("an idle relay replaces what the stream has lost at its end, and repeats a snapshot after any other loss", async () => {
  const world = new RelayWorld(1);
  world.startRelay();
  await world.clock.advance(1_000);
  world.head += 2;
  await world.clock.advance(1_000);
  world.messages.length -= 2;
  await world.clock.advance(5_000);
  expectExact(world);
  for (const lost of [0, 13, 20]) {
    const { length } = world.messages;
    world.messages[lost] = undefined;
    await world.clock.advance(10_000);
    expect(world.events.slice(-5)).toMatchObject([{ reason: "refresh", revision: 3 }, {}, {}, {}, { type: "synced" }]);
    expect(world.messages).toHaveLength(length + 5);
  }
  await world.clock.advance(61_000);
  expect(world.events.slice(-2)).toMatchObject([{ type: "synced" }, { type: "bookmark" }]);
});

test("a relay that starts after a loss does not close a subject's chain over it", async () => {
  const world = new RelayWorld(1);
  const first = world.startRelay();
  await world.clock.advance(1_000);
  world.head += 2;
  await world.clock.advance(1_000);
  first.stop();
  world.messages[world.messages.findLastIndex((one) => one?.subject === "p.keys.x.y.update")] = undefined;
  world.head++;
  world.startRelay();
  await world.clock.advance(1_000);
  const next = world.messages.findLast((one) => one?.subject === "p.keys.x.y.update");
  expect(JSON.parse(next?.data ?? "")).toMatchObject({ data: { revision: 4 }, previous4: "unknown" });
});

test("a relay publishes a reset if it has continued another stream of the same length", async () => {
  const world = new RelayWorld(1);
  world.isReplicated = true;
  world.startRelay();
  await world.clock.advance(1_000);
  const other = new RelayWorld(2);
  other.head = 7;
  other.startRelay();
  await other.clock.advance(1_000);
  world.messages = other.messages;
  world.head = 8;
  await world.clock.advance(8_000);
  expect(resetReasons(world.events)).toEqual(["start", "gap"]);
});

test("a relay says so if the stream cannot hold a snapshot, and repeats it ever more rarely", async () => {
  const world = new RelayWorld(1);
  world.messagesMax = 3;
  const { relay } = world.startRelay();
  await world.clock.advance(120_000);
  expect(relay.problem).toMatch(/too small/);
  expect(world.messages.length).toBeLessThan(50);
  world.messagesMax = 100;
  await world.clock.advance(180_000);
  expect(relay.problem).toBeUndefined();
});

test("the lag is zero while the relay keeps up, and grows while NATS is down", async () => {
  const world = new RelayWorld(1);
  const { lag } = world.startRelay().relay;
  await world.clock.advance(30_000);
  expect([lag.revisions, lag.seconds]).toEqual([0, 0]);
  world.isNatsDown = true;
  world.head += 7;
  await world.clock.advance(60_000);
  expect(lag.revisions).toBe(7);
  expect(lag.seconds).toBeGreaterThan(50);
  expect(lag.seconds).toBeLessThanOrEqual(60);
  world.isNatsDown = false;
  await world.clock.advance(10_000);
  expect([lag.revisions, lag.seconds]).toEqual([0, 0]);
});

test("a relay gives way to one with another selection", async () => {
  const world = new RelayWorld(1);
  for (const selection of ["1", "2"]) {
    world.startRelay(selection);
    await world.clock.advance(1_000);
  }
  world.head++;
  await world.clock.advance(5_000);
  expect(world.failures).toMatchObject([{ code: "feed.other-stream" }]);
  expect(resetReasons(world.events)).toEqual(["start", "scope"]);
});

test("a relay continues a stream whose messages name no predecessors, and a reader follows both kinds", async () => {
  const world = new RelayWorld(1);
  const first = world.startRelay();
  await world.clock.advance(1_000);
  first.stop();
  const links = /,"(?:previous\d*|resetid)":"[^"]*"/g;
  const earlier = world.messages;
  world.messages = earlier.map((one) => one && { ...one, data: one.data.replaceAll(links, "") });
  world.head++;
  world.startRelay();
  const reader = world.startReader();
  await world.clock.advance(5_000);
  expect(firstDeviation(world, reader.events)).toBeUndefined();
  world.messages.splice(0, earlier.length, ...earlier);
  expectExact(world);
  expect(resetReasons(world.events)).toEqual(["start"]);
});
