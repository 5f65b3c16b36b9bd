// Runs relays over a model of a store and of JetStream, on a virtual clock. Whatever is lost or killed, the stream must
// hold each change once and in order between its resets.
import { AppError, createPrng, type Prng, text, utf8 } from "@keelson/base";
import type { Logger, MessageStream, StreamMessage } from "@keelson/ports";
import { createScope } from "@keelson/process";
import { createVirtualClock } from "@keelson/sim";
import { expect, test } from "vitest";
import { resumePosition } from "../feed/cursor.ts";
import { type EntryChange, type FeedView, readFeed } from "../feed/feed.ts";
import type { FeedSource } from "../feed/follow.ts";
import { Relay } from "./relay.ts";

type Stored = { readonly type: string; readonly revision: number; readonly key?: string; readonly reason?: string };

const logger: Logger = { log: () => undefined, with: () => logger };
const keys = ["a", "b", "c"];

/** Every revision of its store changes all of the keys. */
class World {
  readonly clock = createVirtualClock(() => new Promise<void>((resolve) => setImmediate(resolve)));
  readonly failures: unknown[] = [];
  readonly scope = createScope("test", { clock: this.clock, onFailure: (_, error) => void this.failures.push(error) });
  readonly messages: StreamMessage[] = [];
  readonly prng: Prng;
  firstSequence = 1;
  lineage = 1;
  head = 1;
  lossRate = 0;

  constructor(seed: number) {
    this.prng = createPrng(seed);
  }

  get events(): Stored[] {
    return this.messages.map(({ data }) => (JSON.parse(data) as { data: Stored }).data);
  }

  startRelay(selection = "1"): () => void {
    const { clock } = this;
    const source: FeedSource = (cursor, scope) => {
      const view = async (): Promise<FeedView> => this.#view(selection);
      const changed = (): Promise<void> => scope.sleep(this.prng.below(200));
      return readFeed({ clock, isOpen: () => !scope.stopped, view, changed }, resumePosition(cursor));
    };
    const relay = new Relay({
      source,
      stream: this.#connect(),
      subjectPrefix: "p",
      clock,
      logger,
      onStored: () => undefined,
    });
    const scope = this.scope.child("relay");
    scope.run("relay", () => relay.run(scope));
    return () => void scope.stop();
  }

  #view(scope: string): FeedView {
    const { head } = this;
    const entries = keys.map((key) => ({ key: utf8(key), names: { key }, after: {} }));
    const changesOf = (revision: number): EntryChange[] =>
      entries.toReversed().map((entry) => ({ ...entry, type: "update", revision, cause: {}, before: {} }));
    return {
      head,
      scope,
      lineage: String(this.lineage),
      snapshot: async (_, after) => ({
        entries: entries.filter(({ names }) => names.key > text(after)),
        last: undefined,
      }),
      changes: async (after) =>
        after < head ? { changes: changesOf(after + 1), through: after + 1 } : { changes: [], through: head },
    };
  }

  /** A connection delivers in order, and may lose a message or its acknowledgement. */
  #connect(): MessageStream {
    const { messages, prng } = this;
    const extent = async () => ({ firstSequence: this.firstSequence, lastSequence: messages.length });
    const mayLose = (): void => {
      if (prng.chance(this.lossRate)) throw new AppError("feed.unavailable", "lost", { retryable: true });
    };
    let delivered = Promise.resolve();
    const append: MessageStream["append"] = async (message, previousId) => {
      await (delivered = delivered.then(() => this.scope.sleep(prng.below(60))));
      mayLose();
      if (messages[message.sequence - 1]?.id === message.id) return;
      if (messages.length !== message.sequence - 1 || (previousId !== undefined && previousId !== messages.at(-1)?.id))
        throw new AppError("feed.conflict", "fenced", { retryable: true });
      messages.push(message);
      mayLose();
    };
    const get = async (sequence: number) => utf8(messages[sequence - 1]?.data ?? "");
    return { payloadBytesMax: Infinity, ensure: extent, extent, get, append, close: async () => undefined };
  }
}

/** After each reset, the stream must be a prefix of the feed from there, and after the last one all of it. */
function expectExact({ events, head }: World): void {
  let due: string[] = [];
  for (const { type, revision, key = "" } of events) {
    if (type !== "reset") {
      expect(`${type} ${revision} ${key}`).toBe(due.shift());
      continue;
    }
    due = [...keys.map((one) => `snapshot ${revision} ${one}`), `synced ${revision} `];
    for (let later = revision + 1; later <= head; later++) due.push(...keys.map((one) => `update ${later} ${one}`));
  }
  expect(events.length).toBeGreaterThan(keys.length);
  expect(due).toEqual([]);
}

test("two relays store each change once, while messages are lost, relays restart and the store is restored", async () => {
  for (let seed = 1; seed <= 40; seed++) {
    const world = new World(seed);
    world.lossRate = 0.05;
    const stops = [world.startRelay()];
    world.head++;
    for (let step = 0; step < 20; step++) {
      await world.clock.advance(step === 0 ? 1 : world.prng.below(200));
      world.head++;
      if (step === 10) world.lineage++;
      if (stops.length === 2 && world.prng.chance(0.2)) stops.shift()?.();
      if (stops.length < 2) stops.push(world.startRelay());
    }
    world.lossRate = 0;
    await world.clock.advance(8_000);
    expect(world.failures).toEqual([]);
    expectExact(world);
    expect(
      world.events.flatMap(({ reason }) => reason ?? []),
      `seed ${seed}`,
    ).toEqual(["start", "restore"]);
  }
});

test("an idle relay replaces what the stream has lost at its end, and repeats a snapshot that it has dropped", async () => {
  const world = new World(1);
  world.startRelay();
  await world.clock.advance(1_000);
  world.head += 2;
  await world.clock.advance(1_000);
  world.messages.length -= 2;
  await world.clock.advance(15_000);
  expectExact(world);
  world.firstSequence = 2;
  await world.clock.advance(15_000);
  expectExact(world);
  expect(world.events.filter(({ type }) => type === "reset")).toMatchObject([{}, { reason: "refresh", revision: 3 }]);
  await world.clock.advance(61_000);
  expect(world.events.slice(-2)).toMatchObject([{ type: "synced" }, { type: "bookmark" }]);
});

test("a relay gives way to one with another selection", async () => {
  const world = new World(1);
  for (const selection of ["1", "2"]) {
    world.startRelay(selection);
    await world.clock.advance(1_000);
  }
  world.head++;
  await world.clock.advance(5_000);
  expect(world.failures).toMatchObject([{ code: "feed.other-stream" }]);
  expect(world.events.flatMap(({ reason }) => reason ?? [])).toEqual(["start", "scope"]);
});
