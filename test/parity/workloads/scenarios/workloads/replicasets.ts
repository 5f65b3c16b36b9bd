// ReplicaSets and ReplicationControllers: scaling, adoption and release, the choice of pods to delete, and failures.
import type { Scenario } from "../../scenario.ts";
import {
  activePods,
  containerStatus,
  labels,
  limit,
  lingering,
  setAllReady,
  setExited,
  setReady,
  template,
  unscheduled,
} from "./idle-pods.ts";
import { createWorkload, hasActive, hasCondition } from "./workload.ts";

function scenariosOf(kind: "ReplicaSet" | "ReplicationController"): readonly Scenario[] {
  return [
    {
      name: `a ${kind} scales, and a new template applies only to new pods`,
      fields: [`${kind}.spec.replicas`, `${kind}.spec.template.spec`, `${kind}.spec.template.metadata`],
      run: async (t) => {
        const web = await createWorkload(t, kind, { replicas: 2 });
        await web.observe("created", { ready: true });
        await web.update({ replicas: 3, template: { metadata: { labels: { version: "v2" } } } });
        await web.observe("scaled up");
        await web.update({ replicas: 2 });
        await web.observe("scaled down");
        await web.observeEvents("SuccessfulDelete");
      },
    },
    {
      name: `a ${kind} adopts a matching pod, and releases and replaces one that no longer matches`,
      fields: [`${kind}.spec.selector`],
      run: async (t) => {
        await t.pod("stray", unscheduled, { labels });
        await t.pod("other", unscheduled, { labels: { app: "other" } });
        const web = await createWorkload(t, kind, { replicas: 2 });
        await web.observe("adopted");
        await t.patch("Pod", "stray", { metadata: { labels: { app: "debug" } } });
        await web.observe("released", { until: hasActive(4) });
      },
    },
    {
      name: `a ${kind} counts a pod as available after minReadySeconds`,
      fields: [`${kind}.spec.minReadySeconds`],
      run: async (t) => {
        const web = await createWorkload(t, kind, { replicas: 3, minReadySeconds: 1_000 });
        await web.settle();
        const pods = await activePods(t);
        for (const [i, seconds] of [2_000, 997, 0].entries()) await setReady(t, pods[i] ?? "", true, seconds);
        await web.observe("ready", { until: ({ status }) => status["availableReplicas"] === 2 });
        await web.update({ minReadySeconds: 0 });
        await web.observe("without a minimum");
      },
    },
    {
      name: `a ${kind} reports an exhausted quota until it needs no more pods`,
      run: async (t) => {
        await limit(t, { pods: "1" });
        const web = await createWorkload(t, kind, { replicas: 3 });
        await web.observe("blocked", { until: hasCondition("ReplicaFailure") });
        await web.update({ replicas: 1 });
        await web.observe("scaled down");
        await web.observeEvents("FailedCreate");
      },
    },
    {
      name: `a ${kind} replaces failed, succeeded and deleted pods`,
      run: async (t) => {
        const web = await createWorkload(t, kind, { replicas: 3 });
        await web.settle();
        const [first = "", second = "", third = ""] = await activePods(t);
        await Promise.all([setExited(t, first, 1), setExited(t, second, 0), t.delete("Pod", third)]);
        await web.observe("replaced", { until: hasActive(3) });
      },
    },
  ];
}

export const scenarios: readonly Scenario[] = [
  ...scenariosOf("ReplicaSet"),
  ...scenariosOf("ReplicationController"),
  {
    name: "a ReplicaSet deletes pending pods first, then unready ones, then by deletion cost",
    run: async (t) => {
      const costs = { pending: "100", unready: "50", cheap: "-5", dear: "5" };
      for (const [name, cost] of Object.entries(costs))
        await t.pod(name, unscheduled, { labels, annotations: { "controller.kubernetes.io/pod-deletion-cost": cost } });
      await Promise.all([setReady(t, "unready", false), setReady(t, "cheap"), setReady(t, "dear")]);
      const web = await createWorkload(t, "ReplicaSet", { replicas: 4 });
      await web.settle();
      for (const replicas of [3, 2, 1]) {
        await web.update({ replicas });
        await web.observe(`${replicas} replicas`);
      }
    },
  },
  {
    name: "a ReplicaSet deletes the pod that became ready last",
    run: async (t) => {
      for (const [name, seconds] of Object.entries({ old: 100_000, recent: 100, middle: 5_000 })) {
        await t.pod(name, unscheduled, { labels });
        await setReady(t, name, true, seconds);
      }
      const web = await createWorkload(t, "ReplicaSet", { replicas: 2 });
      await web.observe("left", { until: hasActive(2) });
    },
  },
  ...(["containerStatuses", "initContainerStatuses"] as const).map((field): Scenario => ({
    name: `a ReplicaSet deletes the pod with the most restarts in ${field}`,
    run: async (t) => {
      const name = field === "containerStatuses" ? "main" : "sidecar";
      const initContainers = [{ name: "sidecar", image: "web", restartPolicy: "Always" }];
      for (const [pod, restartCount] of Object.entries({ a: 0, b: 0, c: 7, d: 0, e: 0 })) {
        await t.pod(pod, { ...unscheduled, initContainers }, { labels });
        await t.patch("Pod", `${pod}/status`, { status: { [field]: [containerStatus({ name, restartCount })] } });
      }
      const web = await createWorkload(t, "ReplicaSet", { replicas: 5 });
      await web.settle();
      await web.update({ replicas: 4 });
      await web.observe("left");
    },
  })),
  {
    name: "a ReplicaSet selects by expressions, and counts fully labeled pods",
    fields: [
      "LabelSelector.matchLabels",
      ...["key", "operator", "values"].map((name) => `LabelSelector.matchExpressions.${name}`),
    ],
    run: async (t) => {
      await t.pod("old", unscheduled, { labels: { ...labels, version: "v0" } });
      await t.pod("canary", unscheduled, { labels: { ...labels, version: "canary" } });
      const matchExpressions = [{ key: "version", operator: "NotIn", values: ["canary"] }];
      const web = await createWorkload(t, "ReplicaSet", {
        replicas: 2,
        selector: { matchLabels: labels, matchExpressions },
      });
      await web.observe("adopted");
    },
  },
  {
    name: "a ReplicaSet leaves finished pods and those of another controller alone",
    run: async (t) => {
      const { metadata } = await t.create({ kind: "ConfigMap", metadata: { name: "owner" } });
      const owner = { apiVersion: "v1", kind: "ConfigMap", name: "owner", uid: metadata.uid ?? "" };
      await t.pod("taken", unscheduled, { labels, ownerReferences: [{ ...owner, controller: true }] });
      await t.pod("shared", unscheduled, { labels, ownerReferences: [owner] });
      await t.pod("done", unscheduled, { labels });
      await setExited(t, "done", 0);
      await (await createWorkload(t, "ReplicaSet", { replicas: 2 })).observe("state");
      for (const name of ["taken", "shared"])
        t.observe(name, (await t.get("Pod", name)).metadata.ownerReferences?.map(({ kind }) => kind).sort());
    },
  },
  {
    name: "a ReplicaSet adopts a pod that is relabeled into it, and deletes the surplus",
    run: async (t) => {
      const web = await createWorkload(t, "ReplicaSet");
      await t.pod("late", unscheduled);
      await setReady(t, "late");
      await web.settle();
      await t.patch("Pod", "late", { metadata: { labels } });
      await web.observe("state", { until: hasActive(1) });
    },
  },
  {
    name: "a ReplicaSet adopts a pod again whose owner reference was removed",
    run: async (t) => {
      const web = await createWorkload(t, "ReplicaSet");
      await web.settle({ ready: true });
      const [pod = ""] = await activePods(t);
      await t.patch("Pod", pod, { metadata: { ownerReferences: null } });
      await web.observe("state");
    },
  },
  {
    name: "a ReplicaSet copies its template's labels, annotations and finalizers",
    run: async (t) => {
      const metadata = { name: "ignored", labels, annotations: { note: "a" }, finalizers: ["example.com/hold"] };
      await (await createWorkload(t, "ReplicaSet", { template: { ...template(), metadata } })).settle();
      const [name = ""] = await activePods(t);
      const { generateName, annotations, finalizers, ownerReferences } = (await t.get("Pod", name)).metadata;
      t.observe("metadata", { generateName, annotations, finalizers, ownerReferences });
      await t.patch("Pod", name, { metadata: { finalizers: null } });
    },
  },
  {
    name: "a ReplicaSet whose service account is missing creates pods once it exists",
    run: async (t) => {
      const web = await createWorkload(t, "ReplicaSet", { template: template("v1", { serviceAccountName: "late" }) });
      await web.observe("blocked", { until: hasCondition("ReplicaFailure") });
      t.observe(
        "message",
        (await t.get("ReplicaSet", "web")).status?.conditions?.[0]?.message?.replace(/"web-\w*"/, "POD"),
      );
      await t.create({ kind: "ServiceAccount", metadata: { name: "late" } });
      await web.observe("unblocked", { until: hasActive(1) });
    },
  },
  {
    name: "a ReplicaSet scales through its scale subresource",
    run: async (t) => {
      const web = await createWorkload(t, "ReplicaSet", { replicas: 0 });
      await web.observe("empty");
      await t.patch("ReplicaSet", "web/scale", { spec: { replicas: 12 } });
      await web.settle({ until: hasActive(12) });
      await setAllReady(t, undefined, 5);
      await t.patch("ReplicaSet", "web/scale", { spec: { replicas: 6 } });
      await web.observe("scaled");
    },
  },
  {
    name: "a ReplicaSet replaces a terminating pod at once",
    slow: true,
    run: async (t) => {
      const web = await createWorkload(t, "ReplicaSet", { template: template("v1", lingering) });
      await web.settle({ until: ({ status }) => status["readyReplicas"] === 1 });
      await t.delete("Pod", (await activePods(t))[0] ?? "");
      await web.observe("replaced", {
        until: ({ status, pods }) => pods.length === 2 && status["readyReplicas"] === 1,
      });
    },
  },
];
