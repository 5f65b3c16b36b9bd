// Deployments: rollouts that are interrupted, scaled, paused and undone; history; adoption; progress.
import type { Context, Scenario } from "../../scenario.ts";
import {
  activePods,
  labels,
  letExit,
  limit,
  lingering,
  nameOf,
  selector,
  setAllReady,
  setReady,
  startsAndStops,
  template,
} from "./idle-pods.ts";
import { createWorkload, hasActive, hasCondition, type Workload } from "./workload.ts";

const ready = { ready: true };
const timedOut = { until: hasCondition("Progressing", "ProgressDeadlineExceeded") };

function rolling(maxSurge: number | string, maxUnavailable: number | string): object {
  return { strategy: { type: "RollingUpdate", rollingUpdate: { maxSurge, maxUnavailable } } };
}

/** A Deployment whose first rollout is complete. */
async function running(t: Context, spec: object): Promise<Workload> {
  const web = await createWorkload(t, "Deployment", spec);
  await web.settle({ ready: true, until: hasCondition("Progressing", "NewReplicaSetAvailable") });
  return web;
}

/** A Deployment in a rollout whose new pods do not become ready. */
async function stuck(t: Context, spec: object): Promise<Workload> {
  const web = await running(t, spec);
  await web.rollOut("v2");
  await web.settle();
  return web;
}

const limits: readonly (readonly [number | string, number | string])[] = [
  [1, 0],
  [0, 1],
  [2, 2],
  ["25%", "25%"],
  ["0%", "10%"],
  ["100%", "100%"],
];

export const scenarios: readonly Scenario[] = [
  {
    name: "a Deployment becomes available as its pods become ready",
    fields: ["Deployment.spec.replicas", "Deployment.spec.selector"],
    run: async (t) => {
      const web = await createWorkload(t, "Deployment", { replicas: 4 });
      await web.observe("created");
      await setAllReady(t, undefined, 3);
      await web.observe("three ready");
      await web.observe("all ready", ready);
      await web.observeEvents("ScalingReplicaSet");
    },
  },
  ...limits.map(([surge, unavailable]): Scenario => ({
    name: `a Deployment rolls with maxSurge ${surge} and maxUnavailable ${unavailable}`,
    fields: [
      "Deployment.spec.template",
      "Deployment.spec.strategy.rollingUpdate.maxSurge",
      "RollingUpdateDeployment.maxUnavailable",
    ],
    run: async (t) => {
      const web = await running(t, { replicas: 5, ...rolling(surge, unavailable) });
      await web.rollOut("v2");
      await web.observe("started");
      await setAllReady(t, "version=v2", 1);
      await web.observe("one ready");
      await web.observe("finished", ready);
    },
  })),
  ...[15, 4, 0].map((replicas): Scenario => ({
    name: `a Deployment that is scaled from 10 to ${replicas} during a rollout scales proportionally`,
    run: async (t) => {
      const web = await stuck(t, { replicas: 10, ...rolling(3, 2) });
      await web.update({ replicas });
      await web.observe("scaled");
      await web.observe("finished", ready);
    },
  })),
  {
    name: "a Deployment whose template and replicas change together",
    run: async (t) => {
      const web = await running(t, { replicas: 2, ...rolling(1, 0) });
      await web.update({ replicas: 5, template: template("v2") });
      await web.observe("changed");
      await web.observe("finished", ready);
    },
  },
  {
    name: "a Deployment rolls over to a third template during a rollout",
    run: async (t) => {
      const web = await stuck(t, { replicas: 4, ...rolling(1, 1) });
      await web.rollOut("v3");
      await web.observe("rolled over");
      await web.observe("finished", ready);
    },
  },
  {
    name: "a Deployment that returns to an earlier template reuses its ReplicaSet",
    run: async (t) => {
      const web = await stuck(t, { replicas: 2, ...rolling(1, 0) });
      for (const [step, version] of ["v1", "v2", "v1"].entries()) {
        await web.rollOut(version);
        await web.observe(`${step}: ${version}`, ready);
      }
      t.observe("annotations", (await t.get("Deployment", "web")).metadata.annotations);
    },
  },
  {
    name: "a Deployment removes unhealthy old pods without waiting for availability",
    run: async (t) => {
      const web = await createWorkload(t, "Deployment", { replicas: 4, ...rolling(1, 1) });
      await web.settle();
      await setAllReady(t, undefined, 2);
      await web.settle();
      await web.rollOut("v2");
      await web.observe("started");
    },
  },
  {
    name: "a stuck rollout continues when its limits are raised",
    run: async (t) => {
      const web = await stuck(t, { replicas: 4, ...rolling(1, 0) });
      await web.update(rolling(2, 1));
      await web.observe("raised");
    },
  },
  {
    name: "a stuck rollout that is switched to Recreate removes all old pods",
    fields: ["DeploymentStrategy.type"],
    run: async (t) => {
      const web = await stuck(t, { replicas: 3, ...rolling(1, 0) });
      await web.update({ strategy: { type: "Recreate", rollingUpdate: null } });
      await web.observe("switched", { until: hasActive(3) });
    },
  },
  {
    name: "Recreate deletes all old pods before it creates a new one",
    run: async (t) => {
      const web = await running(t, { replicas: 2, strategy: { type: "Recreate" } });
      await web.rollOut("v2");
      await web.observe("finished", { ready: true, until: hasActive(2) });
      t.observe(
        "order",
        startsAndStops(t, ({ metadata }) => metadata.labels?.["version"] ?? ""),
      );
    },
  },
  {
    name: "Recreate waits for a terminating pod",
    slow: true,
    run: async (t) => {
      const web = await createWorkload(t, "Deployment", {
        strategy: { type: "Recreate" },
        template: template("v1", lingering),
      });
      await web.settle({ until: hasCondition("Progressing", "NewReplicaSetAvailable") });
      const [old = ""] = await activePods(t);
      await web.rollOut("v2");
      await web.observe("terminating", { until: hasActive(0) });
      await letExit(t, old);
      await t.gone("Pod", old);
      await web.observe("replaced", { until: ({ status }) => status["readyReplicas"] === 1 });
    },
  },
  {
    name: "a paused Deployment scales, and rolls out only when it is resumed",
    fields: ["DeploymentSpec.paused"],
    run: async (t) => {
      const web = await running(t, { replicas: 2, ...rolling(1, 0) });
      await web.update({ paused: true, template: template("v2") });
      await web.observe("paused");
      await web.update({ replicas: 3 });
      await web.observe("scaled", ready);
      await web.update({ paused: false });
      await web.observe("resumed");
    },
  },
  {
    name: "a Deployment that is created paused has no ReplicaSet",
    run: async (t) => {
      const web = await createWorkload(t, "Deployment", { paused: true });
      await web.observe("paused");
      await web.update({ paused: false });
      await web.observe("resumed", ready);
    },
  },
  {
    name: "a rollout that is paused halfway does not advance",
    run: async (t) => {
      const web = await stuck(t, { replicas: 3, ...rolling(1, 0) });
      await web.update({ paused: true });
      await web.settle();
      await web.observe("paused", ready);
      await web.update({ paused: false });
      await web.observe("resumed", ready);
    },
  },
  {
    name: "a complete Deployment that is paused and resumed is complete again",
    run: async (t) => {
      const web = await running(t, {});
      await web.update({ paused: true });
      await web.settle();
      await web.update({ paused: false });
      await web.observe("resumed");
    },
  },
  {
    name: "a rollout exceeds its progress deadline, and recovers",
    fields: ["DeploymentSpec.progressDeadlineSeconds"],
    run: async (t) => {
      const web = await createWorkload(t, "Deployment", { replicas: 2, progressDeadlineSeconds: 2 });
      await web.observe("timed out", timedOut);
      await web.update({ paused: true });
      await web.observe("paused");
      await web.update({ paused: false });
      await web.observe("recovered", ready);
    },
  },
  {
    name: "a complete Deployment that loses a pod's readiness has no progress deadline",
    run: async (t) => {
      const web = await running(t, { progressDeadlineSeconds: 1 });
      await setReady(t, (await activePods(t))[0] ?? "", false);
      await t.sleep(3);
      await web.observe("unready");
    },
  },
  {
    name: "a rollout waits for minReadySeconds, which can be lowered meanwhile",
    fields: ["DeploymentSpec.minReadySeconds"],
    run: async (t) => {
      const web = await running(t, { replicas: 1, ...rolling(1, 0) });
      await web.update({ minReadySeconds: 500, template: template("v2") });
      await web.observe("waiting", { ready: true, until: hasActive(2) });
      await web.update({ minReadySeconds: 0 });
      await web.observe("lowered", { until: hasActive(1) });
    },
  },
  {
    name: "a Deployment keeps revisionHistoryLimit old ReplicaSets",
    fields: ["DeploymentSpec.revisionHistoryLimit"],
    run: async (t) => {
      const web = await createWorkload(t, "Deployment", { replicas: 0, revisionHistoryLimit: 2 });
      for (const version of ["v2", "v3", "v4"]) {
        await web.settle();
        await web.rollOut(version);
      }
      await web.observe("two kept");
      await web.update({ revisionHistoryLimit: 0 });
      await web.observe("none kept");
    },
  },
  {
    name: "a Deployment reports its ReplicaSet's failure to create pods",
    run: async (t) => {
      await limit(t, { pods: "1" });
      const web = await createWorkload(t, "Deployment", { replicas: 2 });
      await web.observe("blocked", { ready: true, until: hasCondition("ReplicaFailure") });
      await web.update({ replicas: 1 });
      await web.observe("scaled down");
    },
  },
  {
    name: "a Deployment reports that it cannot create its ReplicaSet",
    run: async (t) => {
      await limit(t, { "count/replicasets.apps": "0" });
      await createWorkload(t, "Deployment");
      const { status } = await t.until("Deployment", "web", (web) =>
        web.status?.conditions?.some(({ reason }) => reason === "ReplicaSetCreateError"),
      );
      const progressing = status?.conditions?.find(({ type }) => type === "Progressing");
      t.observe("condition", [progressing?.status, progressing?.message?.replaceAll(/"web-\w+"/g, "NAME")]);
      t.observe("event", (await t.event("web", "ReplicaSetCreateError")).type);
    },
  },
  {
    name: "a Deployment adopts a ReplicaSet with its template",
    run: async (t) => {
      await t.create({
        kind: "ReplicaSet",
        metadata: { name: "early", labels },
        spec: { selector, template: template() },
      });
      const web = await createWorkload(t, "Deployment", { replicas: 2 });
      await web.observe("adopted", ready);
      t.observe("names", (await t.list("ReplicaSet")).map(nameOf));
    },
  },
  {
    name: "a Deployment adopts a ReplicaSet with another template and rolls it over",
    run: async (t) => {
      const spec = { replicas: 2, selector: { matchLabels: { ...labels, version: "v0" } }, template: template("v0") };
      await t.create({ kind: "ReplicaSet", metadata: { name: "early", labels }, spec });
      await (await createWorkload(t, "Deployment", { replicas: 2 })).observe("rolled over", ready);
    },
  },
  {
    name: "a Deployment takes another hash when it has lost its ReplicaSet to a relabeling",
    run: async (t) => {
      const web = await running(t, {});
      const [set] = await t.list("ReplicaSet");
      await t.patch("ReplicaSet", nameOf(set ?? {}), { metadata: { labels: { app: "other" } } });
      await web.observe("replaced", { ready: true, until: hasActive(2) });
    },
  },
  {
    name: "a Deployment recreates its deleted ReplicaSet, and reverts one that was scaled",
    run: async (t) => {
      const web = await running(t, { replicas: 2 });
      const name = nameOf((await t.list("ReplicaSet"))[0] ?? {});
      const before = await activePods(t);
      await t.delete("ReplicaSet", name);
      await Promise.all(before.map((pod) => t.gone("Pod", pod)));
      await web.observe("recreated", { ready: true, until: hasActive(2) });
      await t.patch("ReplicaSet", name, { spec: { replicas: 5 } });
      await web.observe("reverted", { ready: true, until: hasActive(2) });
    },
  },
  {
    name: "a Deployment copies its annotations to its current ReplicaSet only",
    run: async (t) => {
      const cause = (text: string) => ({ annotations: { "kubernetes.io/change-cause": text } });
      const web = await createWorkload(t, "Deployment", { replicas: 0 }, cause("first"));
      await web.settle();
      await t.patch("Deployment", "web", { metadata: cause("second"), spec: { template: template("v2") } });
      await web.settle();
      await t.patch("Deployment", "web", { metadata: cause("corrected") });
      await web.settle();
      const sets = await t.list("ReplicaSet");
      t.observe(
        "annotations",
        Object.fromEntries(sets.map(({ metadata }) => [metadata.labels?.["version"], metadata.annotations])),
      );
    },
  },
  {
    name: "a Deployment with the longest name gets a ReplicaSet and pods",
    run: async (t) => {
      await t.create({
        kind: "Deployment",
        metadata: { name: "a".repeat(253) },
        spec: { selector, template: template() },
      });
      const [pod] = await t.untilAll("Pod", (pods) => pods.length === 1);
      t.observe("lengths", [nameOf((await t.list("ReplicaSet"))[0] ?? {}).length, nameOf(pod ?? {}).length]);
    },
  },
  {
    name: "kubectl restarts a Deployment, shows its history and undoes a rollout",
    slow: true,
    run: async (t) => {
      const web = await running(t, {});
      const kubectl = async (words: string): Promise<string> =>
        (await t.onHost(`kubectl -n $NS rollout ${words} deployment/web`)).out;
      t.observe("restart", await kubectl("restart"));
      await web.observe("restarted", ready);
      t.observe("undo", await kubectl("undo"));
      await web.observe("undone", ready);
      t.observe("history", await kubectl("history"));
      t.observe("status", await kubectl("status"));
    },
  },
];
