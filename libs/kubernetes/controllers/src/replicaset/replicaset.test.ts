// Proves which pods a ReplicaSet counts, adopts, makes and deletes, in which order, and what it reports.
import { resources, type Plan, type PlanContext, type Pod, type ReplicaSet } from "@keelson/api";
import { createPrng, runToEnd } from "@keelson/base";
import { describe, expect, it } from "vitest";
import { contextAt, noon, tableView } from "../../test/table-view.ts";
import { censusPodsMin, objectsPerYield } from "../limits.ts";
import { orphanPods } from "../shared/indexes.ts";
import { controllerReference } from "../shared/owners.ts";
import { slowStart } from "../shared/pod-from-template.ts";
import { replicaSetController } from "./controller.ts";
import { planReplicaSet } from "./plan.ts";
import { podsToDelete as rank } from "./ranking.ts";

const podsToDelete = (...given: Parameters<typeof rank>): readonly Pod[] => runToEnd(rank(...given));

const labels = { app: "web" };

function replicaSet(
  replicas: number,
  more: Partial<ReplicaSet["spec"]> = {},
  status?: ReplicaSet["status"],
): ReplicaSet {
  return {
    apiVersion: "apps/v1",
    kind: "ReplicaSet",
    metadata: { name: "web", namespace: "d", uid: "R", generation: 2, resourceVersion: "3" },
    spec: {
      replicas,
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { containers: [{ name: "c", image: "i" }] } },
      ...more,
    },
    ...(status === undefined ? {} : { status }),
  };
}

type PodFacts = {
  readonly owned?: boolean;
  readonly ready?: boolean;
  readonly node?: string;
  readonly phase?: string;
  readonly deleting?: boolean;
  readonly readySeconds?: number;
  readonly labels?: Record<string, string>;
  readonly cost?: number;
  readonly restarts?: number;
};

function pod(name: string, facts: PodFacts = {}): Pod {
  const since = new Date(noon - (facts.readySeconds ?? 0) * 1000).toISOString();
  return {
    apiVersion: "v1",
    kind: "Pod",
    metadata: {
      name,
      namespace: "d",
      uid: name,
      resourceVersion: "1",
      labels: facts.labels ?? labels,
      creationTimestamp: "2026-01-01T00:00:00Z",
      ...(facts.cost === undefined
        ? {}
        : { annotations: { "controller.kubernetes.io/pod-deletion-cost": String(facts.cost) } }),
      ...(facts.deleting === true ? { deletionTimestamp: "2026-01-01T11:59:59Z" } : {}),
      ...(facts.owned === false
        ? {}
        : { ownerReferences: [controllerReference(resources.replicasets, replicaSet(0))] }),
    },
    spec: { containers: [], ...(facts.node === undefined ? {} : { nodeName: facts.node }) },
    status: {
      phase: facts.phase ?? "Running",
      conditions: [{ type: "Ready", status: facts.ready === true ? "True" : "False", lastTransitionTime: since }],
      containerStatuses: [{ name: "c", image: "i", imageID: "", ready: true, restartCount: facts.restarts ?? 0 }],
    },
  } as Pod;
}

function plan(objects: readonly (ReplicaSet | Pod)[], more: Parameters<typeof contextAt>[1] = {}): Plan {
  return replicaSetController.plan(tableView(objects, { indexes: [orphanPods] }), "d/web", contextAt(noon, more));
}

function statusOf(made: Plan): ReplicaSet["status"] {
  return made.status !== undefined && "object" in made.status ? (made.status.object as ReplicaSet).status : undefined;
}

describe("a replica set", () => {
  it("makes the missing pods, named and owned, beginning with one", () => {
    const made = plan([replicaSet(7), pod("a", { ready: true })]);
    expect(made.steps.map((step) => step.length)).toEqual([1, 2, 3]);
    const names = made.steps.flat().map((action) => ("object" in action ? (action.object.metadata?.name ?? "") : ""));
    expect(new Set(names).size).toBe(6);
    for (const name of names) expect(name).toMatch(/^web-[bcdfghjklmnpqrstvwxz2456789]{5}$/);
    expect(made.steps[0]?.[0]).toMatchObject({
      verb: "create",
      object: {
        metadata: {
          generateName: "web-",
          namespace: "d",
          labels,
          ownerReferences: [{ uid: "R", controller: true, blockOwnerDeletion: true }],
        },
        spec: { containers: [{ image: "i" }] },
      },
      event: { reason: "SuccessfulCreate" },
    });
    expect(made.why).toBe("7 replicas wanted, 1 there: create 6");
  });

  it("counts neither finished nor terminating pods, nor those of others", () => {
    const others = [
      pod("done", { phase: "Succeeded" }),
      pod("failed", { phase: "Failed" }),
      pod("going", { deleting: true }),
      pod("stranger", { labels: { app: "x" }, owned: false }),
    ];
    const made = plan([replicaSet(1), pod("a", { ready: true }), ...others]);
    expect(made.steps).toEqual([]);
    expect(statusOf(made)).toEqual({
      replicas: 1,
      fullyLabeledReplicas: 1,
      readyReplicas: 1,
      availableReplicas: 1,
      terminatingReplicas: 1,
      observedGeneration: 2,
    });
  });

  it("adopts matching orphans before it counts, and releases what no longer matches", () => {
    const made = plan([replicaSet(2), pod("orphan", { owned: false }), pod("renamed", { labels: { app: "other" } })]);
    expect(made.steps.flat()).toMatchObject([
      {
        verb: "patch",
        key: "d/renamed",
        patch: { metadata: { uid: "renamed", resourceVersion: "1", ownerReferences: null } },
      },
      {
        verb: "patch",
        key: "d/orphan",
        patch: { metadata: { uid: "orphan", resourceVersion: "1", ownerReferences: [{ uid: "R" }] } },
      },
    ]);
  });

  it("does nothing while it is being deleted itself", () => {
    const set = replicaSet(3);
    expect(
      plan([
        { ...set, metadata: { ...set.metadata, deletionTimestamp: "2026-01-01T11:00:00Z" } },
        pod("orphan", { owned: false }),
      ]).steps,
    ).toEqual([]);
  });

  it("wakes up when a ready pod becomes available", () => {
    const made = plan([
      replicaSet(2, { minReadySeconds: 30 }),
      pod("a", { ready: true, readySeconds: 10 }),
      pod("b", { ready: true, readySeconds: 40 }),
    ]);
    expect(statusOf(made)).toMatchObject({ readyReplicas: 2, availableReplicas: 1 });
    expect(made.wakeAtMs).toBe(noon + 20_000);
  });

  it("reports that pods are refused, until they no longer are", () => {
    const failure = {
      action: { verb: "create", type: resources.pods, object: {} },
      code: 403,
      reason: "Forbidden",
      message: "exceeded quota",
    } as const;
    const refused = plan([replicaSet(1)], { failure });
    expect(statusOf(refused)?.conditions).toEqual([
      {
        type: "ReplicaFailure",
        status: "True",
        reason: "FailedCreate",
        message: "exceeded quota",
        lastTransitionTime: "2026-01-01T12:00:00Z",
      },
    ]);
    const healed = plan([replicaSet(1, {}, statusOf(refused)), pod("a", { ready: true })]);
    expect(statusOf(healed)?.conditions).toBeUndefined();
  });

  it("says nothing when all is well", () => {
    const settled = {
      terminatingReplicas: 0,
      replicas: 1,
      fullyLabeledReplicas: 1,
      readyReplicas: 1,
      availableReplicas: 1,
      observedGeneration: 2,
    };
    expect(plan([replicaSet(1, {}, settled), pod("a", { ready: true })])).toEqual({ steps: [], why: "" });
  });
});

describe("deletion takes first", () => {
  it.each<[string, PodFacts, PodFacts]>([
    ["pods without a node", { ready: true }, { node: "n", ready: false }],
    ["pending pods", { node: "n", phase: "Pending" }, { node: "n", phase: "Running" }],
    ["pods that are not ready", { node: "n", ready: false }, { node: "n", ready: true }],
    ["pods of low deletion cost", { node: "n", ready: true, cost: -1 }, { node: "n", ready: true }],
    [
      "pods ready for a short time",
      { node: "n", ready: true, readySeconds: 10 },
      { node: "n", ready: true, readySeconds: 5000 },
    ],
    ["pods that restarted most", { node: "n", ready: true, restarts: 5 }, { node: "n", ready: true, restarts: 1 }],
  ])("%s", (_what, loser, keeper) => {
    const pods = [pod("keeper", keeper), pod("loser", loser)];
    expect(podsToDelete(pods, pods, { count: 1, nowMs: noon }).map(({ metadata }) => metadata.name)).toEqual(["loser"]);
  });

  it("pods of crowded nodes", () => {
    const pods = [
      pod("a", { node: "n1", ready: true }),
      pod("b", { node: "n2", ready: true }),
      pod("c", { node: "n2", ready: true }),
    ];
    const [gone] = podsToDelete(pods, pods, { count: 1, nowMs: noon });
    expect(gone?.spec?.nodeName).toBe("n2");
  });
});

it.each([
  [1_000, 5_000, 500],
  [40_000, 100_000, 1_000],
  [40_000, 0, 1_000],
])("with %i pods and %i wanted one plan makes or deletes %i", (present, wanted, count) => {
  const pods = Array.from({ length: present }, (_, i) => pod(`p${i}`));
  expect(plan([replicaSet(wanted), ...pods]).steps.flat()).toHaveLength(count);
});

describe("slow start", () => {
  it.each([
    [0, []],
    [1, [1]],
    [2, [1, 1]],
    [10, [1, 2, 4, 3]],
  ])("of %i", (count, expected) => {
    const actions = Array.from(
      { length: count },
      () => ({ verb: "delete", type: resources.pods, key: "k", uid: undefined }) as const,
    );
    expect(slowStart(actions).map((step) => step.length)).toEqual(expected);
  });
});

it("starts slowly once, and again after a failure", () => {
  const sizes = (more: Partial<PlanContext>): readonly number[] => {
    const { steps } = replicaSetController.plan(
      tableView([replicaSet(7)], { indexes: [orphanPods] }),
      "d/web",
      contextAt(noon, more),
    );
    return steps.map((step) => step.length);
  };
  const { memory } = replicaSetController.plan(
    tableView([replicaSet(7)], { indexes: [orphanPods] }),
    "d/web",
    contextAt(),
  );
  expect([sizes({}), sizes({ memory })]).toEqual([[1, 2, 4], [7]]);
  const action = { verb: "create", type: resources.pods, object: {} } as const;
  const failure = { action, code: 403, reason: "Forbidden", message: "exceeded quota" };
  expect(sizes({ memory, failure })).toEqual([1, 2, 4]);
});

it("pods that nodes refuse are replaced later each time", () => {
  const refused = (name: string, ageSeconds: number): Pod => {
    const made = pod(name, { phase: "Failed" });
    const creationTimestamp = new Date(noon - ageSeconds * 1000).toISOString();
    return {
      ...made,
      metadata: { ...made.metadata, creationTimestamp },
      status: { ...made.status, reason: "OutOfcpu" },
    };
  };
  const planFor = (...pods: Pod[]): Plan =>
    replicaSetController.plan(tableView([replicaSet(1), ...pods], { indexes: [orphanPods] }), "d/web", contextAt());
  const creates = ({ steps }: Plan): number => steps.flat().filter(({ verb }) => verb === "create").length;
  expect(creates(planFor(refused("a", 1)))).toBe(1);
  const waiting = planFor(refused("a", 60), refused("b", 30), refused("c", 3));
  expect([creates(waiting), waiting.wakeAtMs]).toEqual([0, noon + 1000]);
  expect(creates(planFor(refused("a", 60), refused("b", 30), refused("c", 4)))).toBe(1);
});

describe("a large ReplicaSet", () => {
  const names = Array.from({ length: 2 * censusPodsMin }, (_, index) => `p${index}`);

  it.each([1, 2])("gets the same plans from what changed as from all its pods (seed %i)", (seed) => {
    const prng = createPrng(seed);
    const anyPod = (name: string): Pod => {
      const made = pod(name, {
        owned: prng.chance(0.999),
        ready: prng.chance(0.7),
        readySeconds: prng.below(60) - 30,
        deleting: prng.chance(0.1),
        phase: prng.pick(["Running", "Running", "Running", "Pending", "Failed"]),
        labels: prng.chance(0.001) ? {} : prng.pick([labels, { ...labels, tier: "a" }]),
      });
      return prng.chance(0.05) ? { ...made, status: { ...made.status, reason: "OutOfcpu" } } : made;
    };
    const pods = new Map(names.map((name) => [name, anyPod(name)]));
    let set = replicaSet(400);
    let memory: unknown;
    for (let step = 0; step < 60; step++) {
      for (let change = prng.below(12); change > 0; change--) {
        const name = prng.pick(names);
        if (prng.chance(0.2)) pods.delete(name);
        else pods.set(name, anyPod(name));
      }
      if (prng.chance(0.2)) {
        const template = { metadata: { labels: prng.pick([labels, { ...labels, tier: "a" }]) } };
        set = replicaSet(prng.below(500), { minReadySeconds: prng.pick([0, 20]), template });
      }
      const view = tableView([set, ...pods.values()], { indexes: [orphanPods] });
      const [fresh, next] = [undefined, memory].map((given) =>
        replicaSetController.plan(view, "d/web", contextAt(noon + step * 1000, { memory: given })),
      );
      // Only slow start depends on the previous plan.
      const outcome = (one: Plan | undefined): unknown => [
        one?.status,
        one?.wakeAtMs,
        one?.why,
        one?.steps.flat().length,
      ];
      expect(outcome(next)).toEqual(outcome(fresh));
      memory = next?.memory;
      expect(memory).toBeDefined();
    }
  });

  it("does not read the pods that did not change", () => {
    const read = new Set<string>();
    const pods = names.map((name) => {
      const { status, ...rest } = pod(name, { ready: true });
      return Object.defineProperty(rest, "status", { get: () => read.add(name) && status }) as Pod;
    });
    const { memory } = plan([replicaSet(pods.length), ...pods]);
    read.clear();
    const next = plan([replicaSet(pods.length), ...pods.with(7, pod("p7"))], { memory });
    expect([...read]).toEqual(["p7"]);
    expect(next.why).toBe(`${pods.length - 1} of ${pods.length} replicas ready`);
  });

  it("pauses while it counts and ranks its pods", () => {
    const read = new Set<number>();
    const pods = Array.from({ length: 3 * objectsPerYield }, (_, index) => {
      const { status, ...rest } = pod(`p${index}`, { ready: true });
      return Object.defineProperty(rest, "status", { get: () => read.add(index) && status }) as Pod;
    });
    const work = planReplicaSet(tableView([replicaSet(1), ...pods], { indexes: [orphanPods] }), "d/web", contextAt());
    for (let next = work.next(); ; next = work.next()) {
      expect(read.size).toBeLessThanOrEqual(objectsPerYield);
      read.clear();
      if (next.done === true) return expect(next.value.why).toBe(`1 replicas wanted, ${pods.length} there: delete 500`);
    }
  });

  it("does not draw the name of an existing pod", () => {
    const drawn = (objects: readonly Pod[]): (string | undefined)[] =>
      plan([replicaSet(objects.length + 1), ...objects])
        .steps.flat()
        .map((action) => (action.verb === "create" ? action.object.metadata?.name : undefined));
    const [taken = ""] = drawn([]);
    expect(drawn([pod(taken)])).toEqual([expect.not.stringContaining(taken)]);
  });

  it("deletes the first pods of the whole ranking", () => {
    const prng = createPrng("ranking");
    const pods = names.map((name) => pod(name, { ready: prng.chance(0.9), restarts: prng.below(2) }));
    const first = (count: number): readonly Pod[] => podsToDelete(pods, pods, { count, nowMs: noon });
    for (const count of [1, 5, 40, 100]) expect(first(count)).toEqual(first(pods.length - 1).slice(0, count));
  });
});
