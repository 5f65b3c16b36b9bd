// StatefulSets: identity, the order of starts and stops, updates, and adoption.
import type { Context, Scenario } from "../../scenario.ts";
import {
  labels,
  letExit,
  limit,
  lingering,
  setExited,
  setReady,
  startsAndStops,
  template,
  unscheduled,
} from "./idle-pods.ts";
import { createWorkload, hasActive, type Workload } from "./workload.ts";

const ready = { ready: true };
const parallel = { podManagementPolicy: "Parallel" };

async function running(
  t: Context,
  spec: { readonly replicas: number } & Readonly<Record<string, unknown>>,
): Promise<Workload> {
  const web = await createWorkload(t, "StatefulSet", spec);
  await web.settle({ ready: true, until: hasActive(spec.replicas) });
  return web;
}

function partition(value: number): object {
  return { updateStrategy: { rollingUpdate: { partition: value } } };
}

export const scenarios: readonly Scenario[] = [
  {
    name: "a StatefulSet starts its pods in order and stops them in reverse",
    fields: ["StatefulSet.spec.replicas", "StatefulSet.spec.selector"],
    run: async (t) => {
      const web = await createWorkload(t, "StatefulSet", { replicas: 3 });
      await web.observe("created");
      await web.observe("ready", ready);
      await web.update({ replicas: 0 });
      await web.observe("scaled down");
      t.observe("order", startsAndStops(t));
      await web.observeEvents("SuccessfulDelete");
    },
  },
  {
    name: "a StatefulSet's pod has a stable identity",
    fields: ["StatefulSetSpec.serviceName"],
    run: async (t) => {
      await createWorkload(t, "StatefulSet", { serviceName: "db", template: template("v1", { hostname: "other" }) });
      const { metadata, spec } = await t.until("Pod", "web-0", () => true);
      const { "controller-revision-hash": revision, ...rest } = metadata.labels ?? {};
      t.observe("identity", [spec?.hostname, spec?.subdomain, metadata.generateName, rest]);
      t.observe(
        "revision's labels",
        Object.keys((await t.get("ControllerRevision", revision ?? "")).metadata.labels ?? {}).sort(),
      );
    },
  },
  {
    name: "a parallel StatefulSet scales without waiting for readiness",
    fields: ["StatefulSetSpec.podManagementPolicy"],
    run: async (t) => {
      const web = await createWorkload(t, "StatefulSet", { replicas: 4, ...parallel });
      await web.observe("created");
      await web.update({ replicas: 1 });
      await web.observe("scaled down");
    },
  },
  ...[5, 1].map((replicas): Scenario => ({
    name: `an ordered StatefulSet does not scale from 3 to ${replicas} while its first pod is unready`,
    run: async (t) => {
      const web = await running(t, { replicas: 3 });
      await setReady(t, "web-0", false);
      await web.settle();
      await web.update({ replicas });
      await web.observe("blocked");
      await web.observe("unblocked", ready);
    },
  })),
  ...[["web-2"], ["web-1"], ["web-1", "web-2"]].map((unready): Scenario => ({
    name: `an ordered StatefulSet scales from 3 to 1 with ${unready.join(" and ")} unready`,
    run: async (t) => {
      const web = await running(t, { replicas: 3 });
      for (const pod of unready) await setReady(t, pod, false);
      await web.settle();
      await web.update({ replicas: 1 });
      await web.observe("scaled");
    },
  })),
  {
    name: "a StatefulSet updates from the highest ordinal, one pod at a time",
    fields: ["StatefulSetSpec.template"],
    run: async (t) => {
      const web = await running(t, { replicas: 3 });
      await web.rollOut("v2");
      await web.observe("started");
      await web.observe("finished", ready);
      t.observe("order", startsAndStops(t));
    },
  },
  {
    name: "a partition holds an update back, also for a pod that is recreated",
    fields: ["StatefulSetSpec.updateStrategy.rollingUpdate.partition"],
    run: async (t) => {
      const web = await running(t, { replicas: 3, ...partition(2) });
      await web.rollOut("v2");
      await web.observe("canary", ready);
      await t.delete("Pod", "web-0");
      await web.observe("recreated", { ready: true, until: hasActive(3) });
      await web.update(partition(0));
      await web.observe("finished", ready);
    },
  },
  {
    name: "a StatefulSet that grows under a partition creates old and new pods",
    run: async (t) => {
      const web = await running(t, { replicas: 1, ...partition(2) });
      await web.update({ replicas: 3, template: template("v2") });
      await web.observe("grown", ready);
    },
  },
  {
    name: "a StatefulSet with OnDelete updates only deleted pods",
    fields: ["StatefulSetUpdateStrategy.type"],
    run: async (t) => {
      const web = await running(t, { replicas: 2, updateStrategy: { type: "OnDelete" } });
      await web.rollOut("v2");
      await web.observe("changed");
      await t.delete("Pod", "web-0");
      await web.observe("one deleted", { ready: true, until: hasActive(2) });
      await t.delete("Pod", "web-1");
      await web.settle({ ready: true, until: hasActive(2) });
      const { status } = await t.get("StatefulSet", "web");
      t.observe("current revision", status?.currentRevision === status?.updateRevision ? "v2" : "v1");
    },
  },
  ...["OrderedReady", "Parallel"].map((podManagementPolicy): Scenario => ({
    name: `a StatefulSet with ${podManagementPolicy} is rolled back while its updated pod is unready`,
    run: async (t) => {
      const web = await running(t, { replicas: 2, podManagementPolicy });
      await web.rollOut("v2");
      await web.settle();
      await web.rollOut("v1");
      await web.observe("rolled back");
      await web.observe("ready", ready);
    },
  })),
  {
    name: "a StatefulSet that is scaled during an update scales first",
    run: async (t) => {
      const web = await running(t, { replicas: 2 });
      await web.update({ replicas: 3, template: template("v2") });
      await web.observe("changed");
      await web.observe("finished", ready);
      t.observe("order", startsAndStops(t));
    },
  },
  {
    name: "a StatefulSet updates maxUnavailable pods at a time",
    fields: ["RollingUpdateStatefulSetStrategy.maxUnavailable"],
    run: async (t) => {
      const web = await running(t, {
        replicas: 4,
        ...parallel,
        updateStrategy: { rollingUpdate: { maxUnavailable: 2 } },
      });
      await web.rollOut("v2");
      await web.settle();
      t.observe("updated", (await t.get("StatefulSet", "web")).status?.updatedReplicas);
      await web.observe("finished", ready);
    },
  },
  {
    name: "a StatefulSet waits minReadySeconds before the next pod",
    fields: ["StatefulSetSpec.minReadySeconds"],
    run: async (t) => {
      const web = await createWorkload(t, "StatefulSet", { replicas: 3, minReadySeconds: 1_000 });
      await web.observe("ready", ready);
      await setReady(t, "web-0", false);
      await web.update({ minReadySeconds: 2 });
      await web.settle();
      await setReady(t, "web-0");
      await web.observe("available", { until: hasActive(2) });
    },
  },
  {
    name: "a StatefulSet moves its pods when its first ordinal changes",
    fields: ["StatefulSetSpec.ordinals.start"],
    run: async (t) => {
      const web = await running(t, { replicas: 2, ordinals: { start: 3 } });
      await web.update({ ordinals: { start: 4 } });
      await web.observe("moved", ready);
      t.observe("order", startsAndStops(t));
    },
  },
  {
    name: "a partition counts from a StatefulSet's first ordinal",
    run: async (t) => {
      const web = await running(t, { replicas: 3, ordinals: { start: 5 }, ...partition(2) });
      await web.rollOut("v2");
      await web.observe("updated", ready);
    },
  },
  ...[1, 0].map((code): Scenario => ({
    name: `a StatefulSet recreates a pod that has ${code === 0 ? "succeeded" : "failed"}`,
    run: async (t) => {
      const web = await running(t, { replicas: 2 });
      await setExited(t, "web-0", code);
      await web.observe("recreated", { until: hasActive(2) });
      await web.observeEvents("SuccessfulDelete");
    },
  })),
  {
    name: "a StatefulSet keeps revisionHistoryLimit unused revisions",
    fields: ["StatefulSetSpec.revisionHistoryLimit"],
    run: async (t) => {
      const web = await running(t, { replicas: 1, revisionHistoryLimit: 1 });
      for (const version of ["v2", "v3", "v2"]) {
        await web.rollOut(version);
        await web.settle(ready);
      }
      await web.observe("history");
    },
  },
  {
    name: "a StatefulSet adopts only pods with its names, and restores their identity",
    run: async (t) => {
      for (const name of ["web-0", "web-x"]) await t.pod(name, unscheduled, { labels });
      const web = await createWorkload(t, "StatefulSet", { updateStrategy: { type: "OnDelete" } });
      await web.observe("adopted", ready);
      t.observe("labels", (await t.get("Pod", "web-0")).metadata.labels);
    },
  },
  {
    name: "a StatefulSet releases a relabeled pod, and replaces it once its name is free",
    run: async (t) => {
      const web = await running(t, { replicas: 1 });
      await t.patch("Pod", "web-0", { metadata: { labels: { app: "debug" } } });
      await t.until("Pod", "web-0", ({ metadata }) => metadata.ownerReferences === undefined);
      await t.delete("Pod", "web-0");
      await web.observe("replaced", { until: hasActive(1) });
    },
  },
  {
    name: "a StatefulSet that is deleted with orphaning and created again keeps its pods",
    run: async (t) => {
      await running(t, { replicas: 2 });
      await t.delete("StatefulSet", "web", { propagationPolicy: "Orphan" });
      await t.gone("StatefulSet", "web");
      await (await createWorkload(t, "StatefulSet", { replicas: 2 })).observe("adopted");
      t.observe("order", startsAndStops(t));
    },
  },
  {
    name: "a StatefulSet reports a pod that it cannot create",
    run: async (t) => {
      await limit(t, { pods: "0" });
      await createWorkload(t, "StatefulSet");
      const { type, message } = await t.event("web", "FailedCreate");
      t.observe("event", [type, message]);
    },
  },
  {
    name: "an ordered StatefulSet waits for a terminating pod before it stops the next",
    slow: true,
    run: async (t) => {
      const web = await createWorkload(t, "StatefulSet", { replicas: 2, template: template("v1", lingering) });
      await t.ready("web-1");
      await web.update({ replicas: 0 });
      await web.observe("terminating", { until: hasActive(1) });
      await letExit(t, "web-1");
      await t.gone("Pod", "web-1");
      await web.observe("next", { until: hasActive(0) });
    },
  },
  {
    name: "a parallel StatefulSet updates while a surplus pod is terminating",
    slow: true,
    run: async (t) => {
      const web = await createWorkload(t, "StatefulSet", {
        replicas: 2,
        ...parallel,
        template: template("v1", lingering),
      });
      await Promise.all([t.ready("web-0"), t.ready("web-1")]);
      await web.update({ replicas: 1, template: { metadata: { labels: { version: "v2" } } } });
      await web.observe("terminating", { until: hasActive(0) });
    },
  },
];
