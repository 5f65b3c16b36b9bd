// Tests that the cache keeps state and history consistent: positions, eviction, waking watchers and waiting for
// revisions.
import { must, utf8 } from "@keelson/base";
import { createVirtualClock } from "@keelson/sim";
import type { RevisionRecord } from "@keelson/wire";
import { describe, expect, it } from "vitest";
import { historyEventsMax, parsedBytesMax } from "../limits.ts";
import { WatchCache } from "./watch-cache.ts";
import { wholeResource } from "./watchers.ts";

const drain = () => new Promise<void>((resolve) => setImmediate(resolve));
const key = (name: string) => utf8(`/registry/pods/a/${name}`);

const podOn = (nodeName: string) => ({ apiVersion: "v1", kind: "Pod", spec: { nodeName } });

function put(revision: number, name: string, fields: object = {}): RevisionRecord {
  const value = utf8(JSON.stringify({ metadata: { name }, ...fields }));
  return {
    revision,
    term: 1,
    prev: new Map(),
    cause: undefined,
    events: [
      { type: "put", key: key(name), value, createRevision: revision, modRevision: revision, version: 1, lease: 0n },
    ],
  };
}

function remove(revision: number, name: string): RevisionRecord {
  return {
    revision,
    term: 1,
    prev: new Map(),
    cause: undefined,
    events: [
      {
        type: "delete",
        key: key(name),
        value: utf8(""),
        createRevision: 0,
        modRevision: revision,
        version: 0,
        lease: 0n,
      },
    ],
  };
}

const podIn = (cache: WatchCache, name: string) => must(cache.collection("pods").objects.get(key(name)), "it is there");

const filled = () => {
  const cache = new WatchCache(createVirtualClock(drain));
  cache.reset([], 10);
  return cache;
};

describe("watch cache", () => {
  it("shows each object at its own revision and a deleted one at that of its deletion", () => {
    const cache = filled();
    cache.apply(put(11, "p"));
    const pods = cache.collection("pods");
    expect(pods.objects.get(key("p"))?.object.metadata.resourceVersion).toBe("11");
    cache.apply(remove(12, "p"));
    expect(pods.objects.get(key("p"))).toBeUndefined();
    const change = pods.changeAt(pods.end - 1);
    expect(change).toMatchObject({ type: "DELETED", revision: 12 });
    expect(change?.object.object.metadata.resourceVersion).toBe("12");
  });

  it("finds the position after any revision it still remembers", () => {
    const cache = filled();
    for (let revision = 11; revision < 20; revision += 2) cache.apply(put(revision, `p${revision}`));
    const pods = cache.collection("pods");
    expect(pods.changeAt(pods.positionAfter(10) ?? -1)?.revision).toBe(11);
    expect(pods.changeAt(pods.positionAfter(14) ?? -1)?.revision).toBe(15);
    expect(pods.positionAfter(19)).toBe(pods.end);
    expect(pods.positionAfter(9)).toBeUndefined();
  });

  it("forgets the oldest changes, never the state", () => {
    const cache = filled();
    const total = historyEventsMax + 100;
    for (let i = 0; i < total; i++) cache.apply(put(11 + i, `p${i % 50}`));
    const pods = cache.collection("pods");
    expect(pods.historySize).toBe(historyEventsMax);
    expect(pods.positionAfter(11 + 99)).toBeDefined();
    expect(pods.positionAfter(11 + 98)).toBeUndefined();
    expect(pods.objects.size).toBe(50);
  });

  it("wakes only the watchers of what changed, and all of them after a new snapshot", () => {
    const cache = filled();
    const woken: string[] = [];
    cache.collection("pods").watchers.add({ wake: () => woken.push("pods") }, wholeResource, 0);
    cache.collection("secrets").watchers.add({ wake: () => woken.push("secrets") }, wholeResource, 0);
    cache.apply(put(11, "p"));
    expect(woken).toEqual(["pods"]);
    const before = cache.collection("pods");
    cache.reset([], 50);
    expect(woken.sort()).toEqual(["pods", "pods", "secrets"]);
    expect(cache.collection("pods")).not.toBe(before);
    expect(cache.collection("pods").positionAfter(49)).toBeUndefined();
  });

  it("wakes those who watch a node, a namespace or one object for that alone", () => {
    const cache = filled();
    const { watchers } = cache.collection("pods");
    const woken: string[] = [];
    for (const node of ["n1", "n2"]) watchers.add({ wake: () => woken.push(node) }, { by: "node", node }, 0);
    for (const end of ["a/", "b/", "a/p", "a/q"])
      watchers.add({ wake: () => woken.push(end) }, { by: "key", key: `/registry/pods/${end}` }, 0);
    const wokenBy = (record: RevisionRecord) => (cache.apply(record), woken.splice(0).sort());
    expect(wokenBy(put(11, "p", podOn("")))).toEqual(["a/", "a/p"]);
    expect(wokenBy(put(12, "p", podOn("n1")))).toEqual(["a/", "a/p", "n1"]);
    expect(wokenBy(put(13, "p", podOn("n2")))).toEqual(["a/", "a/p", "n1", "n2"]);
    expect(wokenBy(remove(14, "p"))).toEqual(["a/", "a/p", "n2"]);
  });

  it("indexes pods by node in steps, whatever changes in between", () => {
    const cache = filled();
    const pods = cache.collection("pods");
    for (const [at, name] of ["p", "q", "r", "s"].entries()) cache.apply(put(11 + at, name, podOn("n1")));
    expect(pods.indexByNode(pods.objects.size - 2)).toBe(false);
    const changes = [put(15, "p", podOn("n2")), put(16, "r", podOn("n2")), remove(17, "s"), put(18, "o", podOn("n1"))];
    for (const change of changes) cache.apply(change);
    const namesOn = (node: string) =>
      pods.onNode(node).flatMap(({ object }) => (object.kind === "Pod" ? object.metadata.name : []));
    expect([namesOn("n1"), namesOn("n2")]).toEqual([
      ["o", "q"],
      ["p", "r"],
    ]);
    expect(pods.indexByNode(1)).toBe(true);
  });

  it("holds only the latest objects parsed, and those that somebody keeps", () => {
    const cache = filled();
    const pods = cache.collection("pods");
    cache.apply(put(11, "passing", podOn("n1")));
    cache.apply(put(12, "kept", podOn("n1")));
    const [passing, kept] = [podIn(cache, "passing"), podIn(cache, "kept")];
    const [first, second] = [passing.object, kept.kept];
    expect(pods.onNode("n1")).toEqual([kept, passing]);
    for (let i = 0; i < 20; i++) {
      cache.apply(put(13 + i, `large-${i}`, { ...podOn("n2"), data: "x".repeat(parsedBytesMax / 16) }));
      expect(podIn(cache, `large-${i}`).object["data"]).toHaveLength(parsedBytesMax / 16);
    }
    expect(kept.object).toBe(second);
    expect(passing.outline.metadata.resourceVersion).toBeUndefined();
    expect(passing.object).not.toBe(first);
    expect(passing.object).toEqual(first);
    cache.apply(remove(40, "large-0"));
    expect(pods.onNode("n2")).toHaveLength(19);
  });

  it("takes what comes back for its own write only if the bytes are the same", () => {
    const cache = filled();
    const own = cache.ownWrites.begin("/registry/pods/a/p", { ...podOn("mine"), metadata: { name: "p" } });
    const other = put(11, "p", podOn("other"));
    cache.apply(other);
    expect(podIn(cache, "p").object["spec"]).toEqual({ nodeName: "other" });
    cache.apply({
      ...other,
      revision: 12,
      events: other.events.map((event) => ({ ...event, value: own.value.slice() })),
    });
    expect(podIn(cache, "p").object).toBe(own.at(12));
    expect(own.at(12).metadata.resourceVersion).toBe("12");
  });

  it("tells who waits for a revision whether it came in time", async () => {
    const clock = createVirtualClock(drain);
    const cache = new WatchCache(clock);
    cache.reset([], 10);
    const soon = cache.reached(11, 1_000);
    const never = cache.reached(99, 1_000);
    cache.apply(put(11, "p"));
    expect(await soon).toBe(true);
    await clock.advance(1_001);
    expect(await never).toBe(false);
  });

  it("shows foreign bytes as an empty object rather than failing", () => {
    const cache = filled();
    const record = put(11, "p");
    cache.apply({ ...record, events: record.events.map((event) => ({ ...event, value: utf8("not json") })) });
    expect(cache.collection("pods").objects.get(key("p"))?.object).toEqual({ metadata: { resourceVersion: "11" } });
  });
});
