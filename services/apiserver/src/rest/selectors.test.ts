// Tests that indexed queries by node, namespace or name return the same results as a full scan, while other objects
// change.
import { createPrng, utf8 } from "@keelson/base";
import { createVirtualClock } from "@keelson/sim";
import { expect, it } from "vitest";
import { historyEventsMax } from "../limits.ts";
import { createTestServer, type TestAnswer } from "../testing/test-server.ts";

type Pod = { metadata: { namespace: string; name: string; resourceVersion?: string }; spec: { nodeName: string } };

const selections: readonly (readonly [path: string, selects: (pod: Pod) => boolean])[] = [
  ["pods?fieldSelector=spec.nodeName=n1", ({ spec }) => spec.nodeName === "n1"],
  ["pods?fieldSelector=spec.nodeName=", ({ spec }) => spec.nodeName === ""],
  [
    "namespaces/a/pods?fieldSelector=spec.nodeName=n2",
    (pod) => pod.metadata.namespace === "a" && pod.spec.nodeName === "n2",
  ],
  ["namespaces/a/pods?", ({ metadata }) => metadata.namespace === "a"],
  [
    "namespaces/b/pods?fieldSelector=metadata.name=p1",
    ({ metadata }) => metadata.namespace === "b" && metadata.name === "p1",
  ],
  ["pods?fieldSelector=metadata.name=p2", ({ metadata }) => metadata.name === "p2"],
];

async function start() {
  const clock = createVirtualClock(() => new Promise<void>((resolve) => setImmediate(resolve)));
  const test = await createTestServer(clock);
  const { cache } = test.server;
  /** One revision, straight into the cache. */
  const change = (...pods: readonly (readonly [Pod, "put" | "delete"])[]): number => {
    const revision = cache.revision + 1;
    const events = pods.map(([pod, type]) => ({
      type,
      key: utf8(`/registry/pods/${pod.metadata.namespace}/${pod.metadata.name}`),
      value: utf8(JSON.stringify({ kind: "Pod", apiVersion: "v1", ...pod })),
      createRevision: revision,
      modRevision: revision,
      version: 1,
      lease: 0n,
    }));
    cache.apply({ revision, term: 1, prev: new Map(), cause: undefined, events });
    return revision;
  };
  return { clock, test, change };
}

const keyOf = ({ metadata }: Pod): string => `${metadata.namespace}/${metadata.name}`;

it.each(["1", "2", "3"])("lists and watches of a few pods miss nothing, seed %s", async (seed) => {
  const { clock, test, change } = await start();
  const prng = createPrng(seed);
  const one = <T>(choices: readonly T[]): T => choices[prng.below(choices.length)] as T;
  const pods = new Map<string, Pod>();
  const watches: { answer: TestAnswer; selects: (pod: Pod) => boolean; wanted: string[] }[] = [];
  for (let step = 0; step < 300; step++) {
    if (step % 100 === 0)
      for (const [path, selects] of selections) {
        const answer = await test.send({ path: `/api/v1/${path}&watch=true&resourceVersion=0` });
        watches.push({
          answer,
          selects,
          wanted: [...pods.values()]
            .filter(selects)
            .map(keyOf)
            .sort()
            .map((key) => `ADDED ${key}`),
        });
      }
    const drawn = Array.from({ length: 1 + prng.below(3) }, (): Pod => ({
      metadata: { namespace: one(["a", "ab", "b"]), name: one(["p1", "p2", "p3", "p10"]) },
      spec: { nodeName: one(["", "n1", "n2", "n3"]) },
    }));
    const changes = [...new Map(drawn.map((pod) => [keyOf(pod), pod]))].map(([key, pod]) => {
      const before = pods.get(key);
      const after = before !== undefined && prng.below(4) === 0 ? undefined : pod;
      for (const { selects, wanted } of watches) {
        const [was, is] = [before, after].map((state) => state !== undefined && selects(state));
        if (was || is) wanted.push(`${is ? (was ? "MODIFIED" : "ADDED") : "DELETED"} ${key}`);
      }
      if (after === undefined) pods.delete(key);
      else pods.set(key, after);
      return [pod, after === undefined ? "delete" : "put"] as const;
    });
    change(...changes);
    const [path, selects] = one(selections);
    const listed = (await test.send({ path: `/api/v1/${path}&resourceVersion=0` })).json()["items"] as Pod[];
    expect(listed.map(keyOf)).toEqual([...pods.values()].filter(selects).map(keyOf).sort());
    if (step % 50 === 49) await clock.advance(61_000);
  }
  for (const { answer, wanted } of watches)
    expect(answer.events().map(({ type, object }) => `${type} ${keyOf(object as Pod)}`)).toEqual(wanted);
});

it("the watch of a node outlasts more changes of others than the history holds, and its bookmarks move on", async () => {
  const { clock, test, change } = await start();
  const on = (nodeName: string, name: string) =>
    [{ metadata: { namespace: "a", name }, spec: { nodeName } }, "put"] as const;
  const query = "fieldSelector=spec.nodeName=n1&watch=true&allowWatchBookmarks=true&resourceVersion=0";
  const watch = await test.send({ path: `/api/v1/pods?${query}` });
  const others = () => Array.from({ length: historyEventsMax + 10 }, () => change(on("n2", "other"))).at(-1);
  others();
  const own = change(on("n1", "p"), on("n2", "other"), on("n1", "q"));
  const last = others();
  await clock.advance(61_000);
  expect(watch.ended).toBe(false);
  expect(watch.events().map(({ type, object }) => `${type} ${(object as Pod).metadata.resourceVersion}`)).toEqual([
    `ADDED ${own}`,
    `ADDED ${own}`,
    `BOOKMARK ${last}`,
  ]);
});

it("the pods of a node come in pages", async () => {
  const { test, change } = await start();
  for (const name of ["d", "a", "c", "b", "e"])
    change([{ metadata: { namespace: "a", name }, spec: { nodeName: name === "b" ? "n2" : "n1" } }, "put"]);
  const path = "/api/v1/pods?fieldSelector=spec.nodeName=n1&limit=2";
  type Page = { metadata: { continue?: string }; items: Pod[] };
  const first = (await test.send({ path })).json() as Page;
  const second = (await test.send({ path: `${path}&continue=${first.metadata.continue}` })).json() as Page;
  expect([first, second].map(({ items }) => items.map(keyOf))).toEqual([
    ["a/a", "a/c"],
    ["a/d", "a/e"],
  ]);
  expect(second.metadata.continue).toBeUndefined();
});
