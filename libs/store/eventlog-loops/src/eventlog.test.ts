// Proves the loops on a virtual clock and an in-memory bus: followers get every revision once and in order from live,
// from replay and from repair; a bus that is missing or down changes nothing but the source; histories do not mix.
import { createPrng, must, utf8 } from "@keelson/base";
import type { EventBus } from "@keelson/ports";
import { createVirtualClock, silentTelemetry } from "@keelson/sim";
import { resourceOfKey, type RevisionRecord } from "@keelson/wire";
import { afterEach, describe, expect, onTestFinished, test } from "vitest";
import { createScope } from "@keelson/process";
import type { EventSource, RepairSource, ResourceEvent } from "./contract.ts";
import { everyResource } from "./contract.ts";
import { createFollower } from "./follower.ts";
import { createEventPublisher } from "./publisher-loop.ts";
import { createResourceFeed } from "./resource-feed.ts";
import { Hub, MemoryBus } from "./testing/memory-bus.ts";

const clock = createVirtualClock(() => new Promise((resolve) => setImmediate(resolve)));

class World {
  readonly clock = clock;
  readonly failures: unknown[] = [];
  readonly scope = createScope("test", {
    clock: this.clock,
    onFailure: (_path, error) => void this.failures.push(error),
  });
  readonly hub: Hub;
  readonly records: RevisionRecord[] = [];
  readonly heads = new Map<string, number>();
  readonly base = {
    clock: this.clock,
    entropy: { bytes: (length: number) => new Uint8Array(length) },
    scope: this.scope,
    telemetry: silentTelemetry,
  };
  clusterId = "00000000000000aa";
  lineage: { id: string; ancestors: string[] } = { id: "a1", ancestors: [] };
  compacted = 0;
  #applied: () => void = () => undefined;
  readonly source: EventSource;
  readonly repair: RepairSource;

  problems = (): readonly string[] => [];

  constructor(hub = new Hub()) {
    this.hub = hub;
    this.source = {
      lineage: () => this.lineage,
      showProblems: (read) => {
        this.problems = read;
      },
      appliedRevision: () => this.revision(),
      compactRevision: () => this.compacted,
      heads: () => this.heads,
      readRevision: (revision) => (revision < this.compacted ? undefined : this.records[revision - 2]),
      onApplied: (callback) => void (this.#applied = callback),
      isLeader: () => ({ leader: true, term: 1 }),
      onLeadership: () => undefined,
      confirmedLeader: () => Promise.resolve(true),
      clusterId: "",
    };
    Object.defineProperty(this.source, "clusterId", { get: () => this.clusterId });
    this.repair = {
      lineage: () => Promise.resolve(this.lineage.id),
      status: () => Promise.resolve({ clusterId: this.clusterId, revision: this.revision() }),
      open: ({ resource, after }, sink) => {
        let next = after + 1;
        let open = true;
        const step = (): void => {
          if (!open) return;
          if (next < this.compacted) return sink.compacted();
          for (; next <= this.revision(); next++) {
            const record = this.records[next - 2] as RevisionRecord;
            const events = record.events.filter(
              ({ key }) => resource === everyResource || resourceOfKey(key) === resource,
            );
            if (events.length > 0) sink.record({ ...record, events, prev: new Map(), cause: undefined, term: 0 });
          }
          sink.progress(next - 1);
          this.clock.after(10, step);
        };
        step(); // synchronously: a source may answer before `open` has returned
        return { close: () => void (open = false) };
      },
    };
  }

  revision(): number {
    return this.records.length + 1;
  }

  commit(...keys: string[]): void {
    this.commitValue(utf8(`v${this.revision() + 1}`), ...keys);
  }

  commitValue(value: Uint8Array, ...keys: string[]): void {
    const revision = this.revision() + 1;
    const prev = new Map(keys.map((key) => [resourceOfKey(utf8(key)), this.heads.get(resourceOfKey(utf8(key))) ?? 0]));
    const put = {
      type: "put",
      value,
      createRevision: revision,
      modRevision: revision,
      version: 1,
      lease: 0n,
    } as const;
    this.records.push({
      revision,
      term: 1,
      prev,
      cause: utf8(`c${revision}`),
      events: keys.map((key) => ({ ...put, key: utf8(key) })),
    });
    for (const resource of prev.keys()) this.heads.set(resource, revision);
    this.#applied();
  }

  publish(): ReturnType<typeof createEventPublisher> {
    return createEventPublisher({
      ...this.base,
      bus: new MemoryBus(this.hub),
      source: this.source,
      config: { replay: "jetstream", replicas: 1, maxBytes: 1 << 20 },
    });
  }

  follow(
    bus: EventBus | undefined,
    snapshotAt = () => this.revision(),
  ): { follower: ReturnType<typeof createFollower>; seen: RevisionRecord[] } {
    const seen: RevisionRecord[] = [];
    const follower = createFollower({
      ...this.base,
      bus,
      replay: true,
      repair: this.repair,
      snapshot: async () => snapshotAt(),
      deliver: (record) => seen.push(record),
    });
    return { follower, seen };
  }

  async traffic(count: number): Promise<void> {
    const prng = createPrng("traffic");
    for (let i = 0; i < count; i++) {
      this.commit(`/registry/${prng.pick(["pods", "minions", "secrets"])}/a/${i}`);
      await this.clock.advance(2);
    }
  }
}

let world = new World();

afterEach(async () => {
  await world.scope.stop();
  const { failures } = world;
  world = new World();
  if (failures.length > 0) throw new Error(failures.map(String).join("; "));
});

const revisions = (records: readonly RevisionRecord[]): number[] => records.map(({ revision }) => revision);
const from = (first: number, last: number): number[] => Array.from({ length: last - first + 1 }, (_, i) => first + i);

describe("a full follower", () => {
  test("gets everything live, with cause and term, and the stream holds it at revision minus base", async () => {
    const publisher = world.publish();
    const { follower, seen } = world.follow(new MemoryBus(world.hub));
    await follower.start();
    await world.traffic(200);
    await world.clock.advance(500);
    expect(revisions(seen)).toEqual(from(2, 201));
    expect(seen[5]).toEqual(world.records[5]);
    expect(follower.status()).toMatchObject({ source: "live", revision: 201, head: 201, held: 0 });
    expect(publisher.status()).toMatchObject({
      leading: true,
      published: 201,
      captured: 201,
      capture: "capturing",
      generations: 1,
    });
    expect(world.hub.stream?.messages).toHaveLength(200);
  });

  test("gets a change that is larger than the stream takes, and the stream goes on", async () => {
    const publisher = world.publish();
    const { follower, seen } = world.follow(new MemoryBus(world.hub));
    await follower.start();
    await world.traffic(5);
    world.commitValue(new Uint8Array(5 << 20), "/registry/secrets/a/large");
    await world.traffic(5);
    await world.clock.advance(1_000);
    expect(revisions(seen)).toEqual(from(2, 12));
    expect(seen[5]?.events[0]).toMatchObject({ value: { length: 5 << 20 } });
    expect(publisher.status()).toMatchObject({ captured: 12, capture: "capturing", resyncs: 1 });
  });

  test("works without a bus at all", async () => {
    const { follower, seen } = world.follow(undefined);
    await follower.start();
    await world.traffic(50);
    await world.clock.advance(100);
    expect(revisions(seen)).toEqual(from(2, 51));
    expect(follower.status().source).toBe("watch");
  });

  test("goes to the repair source while the bus is down and comes back to live, missing nothing", async () => {
    world.publish();
    const { follower, seen } = world.follow(new MemoryBus(world.hub));
    await follower.start();
    await world.traffic(50);
    world.hub.up = false;
    await world.traffic(400);
    expect(follower.status().source).toBe("watch");
    world.hub.up = true;
    await world.traffic(100);
    await world.clock.advance(1_000);
    expect(follower.status().source).toBe("live");
    expect(revisions(seen)).toEqual(from(2, 551));
    expect(world.hub.stream?.messages).toHaveLength(550);
  });

  test("reads a large gap from the stream", async () => {
    world.publish();
    await world.traffic(800);
    const { follower, seen } = world.follow(new MemoryBus(world.hub), () => 100);
    await follower.start();
    await world.clock.advance(1_000);
    expect(revisions(seen)).toEqual(from(101, 801));
    expect(follower.status()).toMatchObject({ source: "live", repairs: { js: 1, watch: 0 } });
  });

  test("takes a new snapshot when the store says that the history is gone", async () => {
    await world.traffic(100);
    world.compacted = 60;
    let at = 10;
    const { follower, seen } = world.follow(undefined, () => (at += 50) - 50);
    await follower.start();
    await world.clock.advance(200);
    expect(revisions(seen)).toEqual(from(61, 101));
    expect(follower.status().snapshots).toBe(1);
  });

  test("starts over when the store behind it became another one", async () => {
    world.publish();
    const { follower, seen } = world.follow(new MemoryBus(world.hub));
    await follower.start();
    await world.traffic(20);
    world.clusterId = "00000000000000bb";
    await world.clock.advance(5_000);
    await world.traffic(20);
    await world.clock.advance(1_000);
    expect(follower.status()).toMatchObject({ snapshots: 1, source: "live", revision: world.revision() });
    expect(revisions(seen).slice(-20)).toEqual(from(world.revision() - 19, world.revision()));
  });

  test("stops, loudly, when its consumer fails: nothing is delivered after a failed delivery", async () => {
    world.publish();
    let calls = 0;
    const deliver = (): void => {
      calls++;
      throw new Error("cannot apply");
    };
    const bus = new MemoryBus(world.hub);
    const follower = createFollower({
      ...world.base,
      bus,
      replay: false,
      repair: world.repair,
      snapshot: async () => 1,
      deliver,
    });
    await follower.start();
    await world.traffic(10);
    expect(calls).toBe(1);
    expect(world.failures.map((error) => String(error).includes("Error: cannot apply"))).toEqual([true]);
    world.failures.length = 0;
  });
});

describe("a resource feed", () => {
  test("delivers its resources only, chained, and its watermark follows the head", async () => {
    world.publish();
    const events: ResourceEvent[] = [];
    const feed = createResourceFeed({
      ...world.base,
      bus: new MemoryBus(world.hub),
      repair: { open: world.repair.open },
      resources: ["pods"],
      onEvent: (event) => events.push(event),
      onRelist: () => expect.unreachable(),
    });
    feed.startAfter("pods", 1);
    await world.traffic(300);
    world.commit("/registry/minions/x");
    await world.clock.advance(500);
    const expected = world.records.filter(({ prev }) => prev.has("pods")).map(({ revision }) => revision);
    expect(events.map(({ revision }) => revision)).toEqual(expected);
    for (const [i, event] of events.entries()) {
      expect(event.resource).toBe("pods");
      expect([undefined, expected[i - 1] ?? 0]).toContain(event.prevRevision);
    }
    expect(feed.watermark()).toBe(world.revision());
    expect(feed.status().source).toBe("live");
  });

  test("fetches a change that touches several resources from the repair source", async () => {
    world.publish();
    const seen: string[] = [];
    const feed = createResourceFeed({
      ...world.base,
      bus: new MemoryBus(world.hub),
      repair: { open: world.repair.open },
      resources: ["pods", "secrets"],
      onEvent: ({ resource, revision }) => seen.push(`${resource}@${revision}`),
      onRelist: () => expect.unreachable(),
    });
    feed.startAfter("pods", 1);
    feed.startAfter("secrets", 1);
    await world.clock.advance(300);
    world.commit("/registry/pods/a/1", "/registry/secrets/a/1", "/registry/minions/1");
    world.commit("/registry/pods/a/2");
    await world.clock.advance(500);
    expect(seen.toSorted()).toEqual(["pods@2", "pods@3", "secrets@2"]);
    expect(feed.status().source).toBe("live");
    expect(feed.watermark()).toBe(3);
  });

  test("asks for a new list of exactly the resource whose history is gone", async () => {
    await world.traffic(100);
    world.compacted = 50;
    const relists: string[] = [];
    const feed = createResourceFeed({
      ...world.base,
      bus: undefined,
      repair: world.repair,
      resources: ["pods", "minions"],
      onEvent: () => undefined,
      onRelist: (resource) => relists.push(resource),
    });
    feed.startAfter("pods", 10);
    feed.startAfter("minions", 80);
    await world.clock.advance(100);
    expect(relists).toEqual(["pods"]);
    feed.startAfter("pods", 90);
    await world.clock.advance(100);
    expect(feed.watermark()).toBe(101);
  });
});

describe("on a shared bus", () => {
  /** A second store with the same cluster ID. */
  function neighbour(lineage: World["lineage"] = { id: "b2", ancestors: [] }): World {
    const other = new World(world.hub);
    other.lineage = lineage;
    onTestFinished(() => other.scope.stop());
    return other;
  }

  /** Makes a store write a stream that names no lineage. */
  function withoutLineage(store: World): World {
    delete store.source.lineage;
    store.repair.lineage = () => Promise.resolve("");
    return store;
  }

  async function publishSome(store: World): Promise<NonNullable<Hub["stream"]>> {
    store.publish();
    await store.traffic(5);
    await clock.advance(1_000);
    return must(store.hub.stream, "the store has created its stream");
  }

  test.each(["answers", "fails"])(
    "a follower whose question for the lineage %s gets only its own store",
    async (how) => {
      if (how === "fails") world.repair.lineage = () => Promise.reject(new Error("forbidden"));
      const other = neighbour();
      other.publish();
      world.publish();
      const { follower, seen } = world.follow(new MemoryBus(world.hub));
      await follower.start();
      for (let i = 0; i < 20; i++) {
        other.commit(`/registry/secrets/theirs/${i}`);
        await clock.advance(50);
        world.commit(`/registry/secrets/ours/${i}`);
        await clock.advance(50);
      }
      expect(seen.map(({ events }) => events)).toEqual(world.records.map(({ events }) => events));
      expect(follower.status()).toMatchObject({ source: how === "fails" ? "watch" : "live", snapshots: 0 });
    },
  );

  test.each([
    ["with the same cluster ID", () => neighbour()],
    ["with another cluster ID", () => Object.assign(neighbour(), { clusterId: "00000000000000bb" })],
    ["without a lineage", () => withoutLineage(neighbour())],
    ["whose backup this one was restored from", () => neighbour({ id: "parent", ancestors: [] })],
  ])("the stream of a store %s is replaced only when that store is gone", async (_what, create) => {
    world.lineage.ancestors = ["parent"];
    const other = create();
    const stream = await publishSome(other);
    for (let i = 0; i < 9; i++) world.commit("/registry/secrets/ours/a");
    const publisher = world.publish();
    await clock.advance(65_000);
    expect(world.hub.stream).toBe(stream);
    expect(stream.messages).toHaveLength(5);
    expect(world.problems()).toEqual([expect.stringContaining("belongs to another store")]);
    await other.scope.stop();
    world.hub.up = false;
    await clock.advance(65_000);
    world.hub.up = true;
    await clock.advance(50_000);
    expect(world.hub.stream, "an outage of the bus is not silence").toBe(stream);
    await clock.advance(15_000);
    expect([publisher.status().captured, world.problems()]).toEqual([10, []]);
  });

  test("an upgraded store continues its stream", async () => {
    const before = withoutLineage(neighbour());
    const { follower, seen } = before.follow(new MemoryBus(world.hub));
    await follower.start();
    const stream = await publishSome(before);
    expect([follower.status().source, seen.length]).toEqual(["live", 5]);
    await before.scope.stop();
    world.records.push(...before.records);
    expect(await publishSome(world)).toBe(stream);
    expect(stream.messages).toHaveLength(10);
  });

  test("a restore that raises the revision resets followers, and is captured at once", async () => {
    const publisher = world.publish();
    const { follower } = world.follow(new MemoryBus(world.hub));
    await follower.start();
    await world.traffic(5);
    world.lineage = { id: "a2", ancestors: ["a1"] };
    world.records.length = 999;
    world.compacted = 1_000;
    await world.traffic(3);
    await clock.advance(6_000);
    expect(publisher.status()).toMatchObject({ captured: 1_003, generations: 2 });
    expect(follower.status()).toMatchObject({ source: "live", revision: 1_003 });
  });

  test("a restore that lowers the revision resets followers", async () => {
    const before = neighbour(world.lineage);
    const { follower } = world.follow(new MemoryBus(world.hub));
    await follower.start();
    await publishSome(before);
    await before.scope.stop();
    expect(follower.revision()).toBe(6);
    world.lineage = { id: "a2", ancestors: ["a1"] };
    world.commit("/registry/pods/a/b");
    world.publish();
    await clock.advance(1_000);
    expect(follower.status()).toMatchObject({ source: "live", revision: 2, snapshots: 1 });
  });
});
