// Tests that a node that returns gets its share, that nothing moves twice, and when pods must stay.
import { formatTime, type Node, type Pod, resources } from "@keelson/api";
import { AppError } from "@keelson/base";
import { expect, test } from "vitest";
import { startTestScheduler, testNode, testPod } from "./test-scheduler.ts";

type Behaviour = { refuses?: boolean; isLost?: boolean; replaces?: boolean };
const ready = { phase: "Running", conditions: [{ type: "Ready", status: "True" }] };

function replica(name: string, owner: string, spec: Partial<Pod["spec"]>, cpu?: string): Pod {
  const pod = testPod(name, spec, cpu);
  const ownerReferences = [{ apiVersion: "apps/v1", kind: "ReplicaSet", name: owner, uid: owner, controller: true }];
  return { ...pod, metadata: { ...pod.metadata, labels: { app: owner }, ownerReferences }, status: ready };
}

const replicas = (count: number, nodeName: string, spec: Partial<Pod["spec"]> = {}): Pod[] =>
  Array.from({ length: count }, (_, index) => replica(`${nodeName}-${index}`, "web", { ...spec, nodeName }));

/** An evicted pod is replaced by one whose name ends in `+`. */
async function start(
  pods: readonly Pod[],
  strategies = "duplicates,utilization,spread,affinity",
  behaviour: Behaviour = {},
  flags = ["--descheduler-interval=1m", `--descheduler-strategies=${strategies}`],
) {
  const evicted: string[] = [];
  const scheduler = await startTestScheduler({
    flags,
    client: (api) => ({
      createSubresource: async (type, key, subresource, body) => {
        if (subresource !== "eviction") return api.createSubresource(type, key, subresource, body);
        if (behaviour.isLost === true) throw new AppError("api.uncertain", "the response was lost");
        const found = await api.get(resources.pods, key);
        if (!found.ok || behaviour.refuses === true)
          return { ok: false, status: { code: 429, reason: "TooManyRequests", message: "disruption budget" } };
        const { metadata, spec } = found.object;
        evicted.push(metadata.name ?? "");
        await api.delete(resources.pods, key, { gracePeriodSeconds: 0 });
        const owner = metadata.labels?.["app"] ?? "";
        if (behaviour.replaces !== false)
          await api.create(resources.pods, replica(`${metadata.name}+`, owner, { ...spec, nodeName: undefined }));
        return { ok: true, object: {} as never };
      },
    }),
  });
  await scheduler.create(resources.nodes, testNode("a", { zone: "1" }), testNode("b", { zone: "1" }));
  await scheduler.create(resources.pods, ...pods);
  const addNode = async (name: string): Promise<void> => {
    await scheduler.create(resources.nodes, testNode(name, { zone: "2" }));
    await scheduler.clock.advance(300_000);
  };
  const counts = async (): Promise<Record<string, number>> => {
    const byNode = Map.groupBy(Object.values(await scheduler.placements()), (node) => node);
    return Object.fromEntries([...byNode].map(([node, all]) => [node, all.length]));
  };
  return { ...scheduler, addNode, counts, evicted };
}

test("a node that returns gets its share with the fewest evictions, and no replacement moves again", async () => {
  const { addNode, clock, counts, evicted, stop } = await start(
    Array.from({ length: 12 }, (_, index) => replica(`web-${index}`, "web", {})),
  );
  await clock.advance(300_000);
  expect(evicted).toEqual([]);
  await addNode("c");
  expect([await counts(), evicted.length]).toEqual([{ a: 4, b: 4, c: 4 }, 4]);
  await addNode("d");
  expect(evicted.filter((name) => name.endsWith("+"))).toEqual([]);
  expect(await counts()).toEqual({ a: 3, b: 3, c: 4, d: 2 });
  await stop();
});

test.each(["refuses", "isLost"] as const)("an eviction that did not happen (%s) is tried again", async (failure) => {
  const behaviour: Behaviour = { [failure]: true };
  const { addNode, clock, counts, stop } = await start(
    [...replicas(3, "a"), ...replicas(3, "b")],
    undefined,
    behaviour,
  );
  await addNode("c");
  expect(await counts()).toEqual({ a: 3, b: 3 });
  behaviour[failure] = false;
  await clock.advance(180_000);
  expect(await counts()).toEqual({ a: 2, b: 2, c: 2 });
  await stop();
});

test("an owner that does not replace its pod loses no second one", async () => {
  const { addNode, evicted, stop } = await start(replicas(6, "a"), undefined, { replaces: false });
  await addNode("c");
  expect(evicted).toHaveLength(1);
  await stop();
});

const labelSelector = { matchLabels: { app: "web" } };
const byZone = { maxSkew: 1, topologyKey: "zone", whenUnsatisfiable: "DoNotSchedule", labelSelector };
const apart = { requiredDuringSchedulingIgnoredDuringExecution: [{ topologyKey: "zone", labelSelector }] };
const large = ["w", "x", "y", "z"].map((name) => replica(name, name, { nodeName: name < "y" ? "a" : "b" }, "1800m"));

test.each([
  ["spread", replicas(4, "a", { topologySpreadConstraints: [byZone] }), { a: 2, c: 2 }],
  ["affinity", replicas(2, "a", { nodeSelector: { zone: "2" } }), { c: 2 }],
  ["affinity", replicas(3, "a", { affinity: { podAntiAffinity: apart } }), { a: 2, c: 1 }],
  ["utilization", large, { a: 1, b: 2, c: 1 }],
  ["affinity", replicas(2, "a", { nodeSelector: { zone: "nowhere" } }), { a: 2 }],
  ["spread", replicas(4, "a"), { a: 4 }],
  ["duplicates", replicas(4, "a", { volumes: [{ name: "cache", emptyDir: {} }] }), { a: 4 }],
  ["duplicates", replicas(4, "a", { schedulerName: "other" }), { a: 4 }],
  ["duplicates", [...replicas(4, "a"), { ...replica("sick", "web", { nodeName: "a" }), status: {} }], { a: 5 }],
])("strategy %s, case %#", async (strategy, pods, expected) => {
  const { addNode, counts, stop } = await start(pods, strategy);
  await addNode("c");
  expect(await counts()).toEqual(expected);
  await stop();
});

test.each([
  [[], ["first", "second"]],
  [["--rebalance-after-node-loss=false"], []],
])("with the flags %j, the pods that were created while a node was lost move back: %j", async (flags, expected) => {
  const old = ["old-0", "old-1"].map((name) => replica(name, "old", { nodeName: "a" }));
  const { api, clock, create, evicted, stop } = await start([...old, ...replicas(1, "a")], undefined, {}, flags);
  const setConditions = async (conditions: NonNullable<Node["status"]>["conditions"]): Promise<void> => {
    await api.patch(resources.nodes, "b", { status: { conditions } }, { type: "merge", subresource: "status" });
    await clock.advance(1_000);
  };
  for (const name of ["first", "second"]) {
    await clock.advance(60_000);
    const lastTransitionTime = formatTime(clock.wallMs());
    await setConditions([
      { type: "Ready", status: "Unknown" },
      { type: "Unreachable", status: "True", reason: "NodeLost", lastTransitionTime },
    ]);
    await api.delete(resources.pods, "default/first+", { gracePeriodSeconds: 0 });
    await create(resources.pods, replica(name, "web", { nodeName: "a" }));
    await clock.advance(30_000);
    expect(evicted).not.toContain(name);
    await setConditions([{ type: "Ready", status: "True" }]);
  }
  await clock.advance(600_000);
  expect(evicted).toEqual(expected);
  await stop();
});
