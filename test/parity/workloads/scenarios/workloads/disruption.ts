// PodDisruptionBudgets and the eviction API.
import { ApiError } from "../../../../interop/conformance/framework/api.ts";
import { isReady } from "../../pod-state.ts";
import type { Context, Scenario } from "../../scenario.ts";
import { activePods, labels, selector, setExited, setReady, unscheduled } from "./idle-pods.ts";
import { conditionsOf, eventReasons, settle, touch } from "./settle.ts";
import { createWorkload, hasActive, type WorkloadKind } from "./workload.ts";

function budget(t: Context, spec: object, name = "budget"): Promise<unknown> {
  return t.create({ kind: "PodDisruptionBudget", metadata: { name }, spec: { selector, ...spec } });
}

/** Creates pods without a controller, by name and readiness. */
async function pods(t: Context, readiness: Readonly<Record<string, boolean>>, metadata: object = {}): Promise<void> {
  for (const [name, ready] of Object.entries(readiness)) {
    await t.pod(name, unscheduled, { labels, ...metadata });
    await setReady(t, name, ready);
  }
}

async function observeBudget(t: Context, step: string): Promise<void> {
  const read = async () => {
    const [{ metadata, status }, all] = await Promise.all([
      t.get("PodDisruptionBudget", "budget"),
      t.list("Pod", "app=web"),
    ]);
    const { conditions, observedGeneration, ...counts } = status ?? {};
    const isFailed = conditions?.some(({ reason }) => reason === "SyncFailed") === true;
    const isCounted =
      observedGeneration === metadata.generation && status?.currentHealthy === all.filter(isReady).length;
    return { state: { ...counts, ...conditionsOf(conditions) }, isCaughtUp: isFailed || isCounted };
  };
  t.observe(step, await settle(t, read));
}

/** `evicted`, or the API server's reasons. */
async function evict(t: Context, name: string, deleteOptions: object = {}): Promise<unknown> {
  try {
    await t.api.call("POST", `${t.path("Pod", name)}/eviction`, {
      apiVersion: "policy/v1",
      kind: "Eviction",
      metadata: { name },
      deleteOptions,
    });
    return "evicted";
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    const { message, details } = JSON.parse(error.text) as { message: string; details?: { causes?: unknown } };
    return [error.status, message, details?.causes];
  }
}

const ofControllers: readonly (readonly [WorkloadKind, object])[] = [
  ["Deployment", { maxUnavailable: "30%" }],
  ["ReplicaSet", { minAvailable: "50%" }],
  ["StatefulSet", { maxUnavailable: 1 }],
  ["ReplicationController", { maxUnavailable: 0 }],
];

export const scenarios: readonly Scenario[] = [
  {
    name: "a budget allows evictions down to minAvailable, and follows a change",
    run: async (t) => {
      await pods(t, { a: true, b: true, c: true });
      await budget(t, { minAvailable: 2 });
      await observeBudget(t, "created");
      t.observe("first", await evict(t, "a"));
      await observeBudget(t, "used");
      t.observe("second", await evict(t, "b"));
      await t.patch("PodDisruptionBudget", "budget", { spec: { minAvailable: 1 } });
      await observeBudget(t, "lowered");
      t.observe("third", await evict(t, "b"));
    },
  },
  {
    name: "concurrent evictions do not exceed a budget",
    run: async (t) => {
      await pods(t, { a: true, b: true, c: true, d: true });
      await budget(t, { minAvailable: 3 });
      await observeBudget(t, "created");
      const answers = await Promise.all(["a", "b", "c", "d"].map((name) => evict(t, name)));
      t.observe("evicted", answers.filter((answer) => answer === "evicted").length);
    },
  },
  ...ofControllers.map(([kind, spec]): Scenario => ({
    name: `a budget with ${Object.entries(spec).flat().join(" ")} follows the scale of a ${kind}`,
    run: async (t) => {
      const web = await createWorkload(t, kind, { replicas: 5 });
      await web.settle({ ready: true, until: hasActive(5) });
      await budget(t, spec);
      await observeBudget(t, "five");
      await web.update({ replicas: 6 });
      await web.settle({ until: hasActive(6) });
      await observeBudget(t, "six");
    },
  })),
  {
    name: "a budget counts a Deployment's replicas once during a rollout",
    run: async (t) => {
      const web = await createWorkload(t, "Deployment", { replicas: 4 });
      await web.settle({ ready: true, until: hasActive(4) });
      await web.rollOut("v2");
      await web.settle();
      await budget(t, { maxUnavailable: 2 });
      await observeBudget(t, "rolling");
    },
  },
  {
    name: "a budget follows the scale of a custom resource",
    slow: true,
    run: async (t) => {
      const group = `${t.namespace}.example.com`;
      const scale = { specReplicasPath: ".spec.size", statusReplicasPath: ".status.size" };
      const schema = { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } };
      const versions = [{ name: "v1", served: true, storage: true, schema, subresources: { scale } }];
      const spec = { group, scope: "Namespaced", names: { plural: "herds", kind: "Herd" }, versions };
      await t.create({ kind: "CustomResourceDefinition", metadata: { name: `herds.${group}` }, spec });
      const herd = { apiVersion: `${group}/v1`, kind: "Herd" };
      const { metadata } = await t.eventually("a Herd", () =>
        t.api.call<{ metadata: { uid: string } }>("POST", `/apis/${group}/v1/namespaces/${t.namespace}/herds`, {
          ...herd,
          metadata: { name: "herd" },
          spec: { size: 4 },
        }),
      );
      await pods(
        t,
        { a: true, b: true, c: true },
        { ownerReferences: [{ ...herd, name: "herd", uid: metadata.uid, controller: true }] },
      );
      await budget(t, { maxUnavailable: 2 });
      // Upstream learns of a new kind within half a minute, and tries again only when the budget changes.
      await t.eventually(
        "the count",
        async () => (await touch(t, "PodDisruptionBudget", "budget")).status?.expectedPods,
      );
      await observeBudget(t, "counted");
    },
  },
  {
    name: "a budget with maxUnavailable allows nothing for pods of a Job",
    run: async (t) => {
      await (await createWorkload(t, "Job")).settle({ ready: true, until: hasActive(1) });
      await budget(t, { maxUnavailable: 1 });
      await observeBudget(t, "created");
      t.observe("message", (await t.event("budget", "CalculateExpectedPodCountFailed")).message);
      t.observe("eviction", await evict(t, (await activePods(t))[0] ?? "").then((answer) => (answer as unknown[])[0]));
    },
  },
  {
    name: "a budget with maxUnavailable warns about pods without a controller",
    run: async (t) => {
      await pods(t, { a: true });
      await budget(t, { maxUnavailable: 1 });
      await observeBudget(t, "created");
      t.observe("events", await eventReasons(t, "budget", "UnmanagedPods"));
    },
  },
  {
    name: "a budget without a limit allows no eviction",
    run: async (t) => {
      await (await createWorkload(t, "ReplicaSet", { replicas: 2 })).settle({ ready: true, until: hasActive(2) });
      await budget(t, {});
      await observeBudget(t, "created");
    },
  },
  {
    name: "a budget that matches no pod says so",
    run: async (t) => {
      await budget(t, { minAvailable: 1 });
      await observeBudget(t, "created");
      t.observe("events", await eventReasons(t, "budget", "NoPods"));
    },
  },
  {
    name: "an empty selector covers all pods, and a missing one none",
    run: async (t) => {
      await pods(t, { a: true });
      await budget(t, { minAvailable: 1, selector: {} });
      await budget(t, { minAvailable: 1, selector: undefined }, "none");
      await observeBudget(t, "created");
      t.observe("covered", await evict(t, "a"));
      await t.delete("PodDisruptionBudget", "budget");
      t.observe("uncovered", await t.eventually("the eviction", async () => (await evict(t, "a")) === "evicted"));
    },
  },
  {
    name: "a pod with two budgets cannot be evicted",
    run: async (t) => {
      await pods(t, { a: true });
      await budget(t, { minAvailable: 0 }, "second");
      await budget(t, { minAvailable: 0 });
      await observeBudget(t, "created");
      t.observe("eviction", await evict(t, "a"));
    },
  },
  ...["IfHealthyBudget", "AlwaysAllow"].map((unhealthyPodEvictionPolicy): Scenario => ({
    name: `unready pods are evicted under ${unhealthyPodEvictionPolicy}`,
    run: async (t) => {
      await pods(t, { a: true, b: false, c: false });
      await budget(t, { minAvailable: 1, unhealthyPodEvictionPolicy });
      await observeBudget(t, "met");
      t.observe("while met", await evict(t, "b"));
      await setReady(t, "a", false);
      await observeBudget(t, "not met");
      t.observe("while not met", await evict(t, "c"));
    },
  })),
  {
    name: "pending and finished pods are evicted despite an exhausted budget",
    run: async (t) => {
      for (const name of ["pending", "done"]) await t.pod(name, unscheduled, { labels });
      await setExited(t, "done", 0);
      await budget(t, { minAvailable: 5 });
      await observeBudget(t, "created");
      t.observe("evictions", [await evict(t, "pending"), await evict(t, "done"), await evict(t, "missing")]);
    },
  },
  {
    name: "a dry-run eviction changes nothing, and a real one marks the pod",
    run: async (t) => {
      await pods(t, { a: true, b: true });
      await budget(t, { minAvailable: 1 });
      await observeBudget(t, "created");
      t.observe("dry run", await evict(t, "a", { dryRun: ["All"] }));
      await observeBudget(t, "unchanged");
      t.observe("eviction", await evict(t, "a"));
      await t.gone("Pod", "a");
      t.observe(
        "conditions",
        conditionsOf(t.history("Pod").find(({ type }) => type === "DELETED")?.object.status?.conditions),
      );
    },
  },
  {
    name: "a disruption that did not happen is withdrawn after two minutes",
    slow: true,
    run: async (t) => {
      await pods(t, { a: true });
      const condition = {
        type: "DisruptionTarget",
        status: "True",
        reason: "PreemptionByScheduler",
        lastTransitionTime: "2020-01-01T00:00:00Z",
      };
      await t.patch("Pod", "a/status", { status: { conditions: [condition] } });
      const pod = await t.until("Pod", "a", ({ status }) =>
        conditionsOf(status?.conditions)["DisruptionTarget"]?.startsWith("False"),
      );
      t.observe("conditions", conditionsOf(pod.status?.conditions));
    },
  },
];
