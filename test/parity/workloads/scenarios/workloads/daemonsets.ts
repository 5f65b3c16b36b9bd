// DaemonSets: the choice of nodes, updates, failed pods, and adoption.
import type { DaemonSetStatus } from "@keelson/api";
import type { Context, Scenario } from "../../scenario.ts";
import { activePods, labels, setAllReady, setExited, setReady, template, unscheduled } from "./idle-pods.ts";
import { labelNode, pinnedNode, pinnedTo, taintNode } from "./nodes.ts";
import { touch } from "./settle.ts";
import { createWorkload, hasActive, type Workload } from "./workload.ts";

const ready = { ready: true };

async function running(t: Context, spec: object = {}): Promise<Workload> {
  const web = await createWorkload(t, "DaemonSet", spec);
  await web.settle({ ready: true, until: ({ status }) => status["numberReady"] === 2 });
  return web;
}

function rolling(maxSurge: number | string, maxUnavailable: number | string): object {
  return { updateStrategy: { rollingUpdate: { maxSurge, maxUnavailable } } };
}

function touchUntil(t: Context, test: (status: Partial<DaemonSetStatus>) => boolean): Promise<unknown> {
  return t.eventually("the node's change", async () => test((await touch(t, "DaemonSet", "web")).status ?? {}));
}

const limits: readonly (readonly [number | string, number | string])[] = [
  [0, 1],
  [0, "100%"],
  [1, 0],
  ["60%", 0],
];

export const scenarios: readonly Scenario[] = [
  {
    name: "a DaemonSet has one pod for each node, pinned by affinity",
    fields: ["DaemonSet.spec.selector"],
    run: async (t) => {
      const web = await createWorkload(t, "DaemonSet");
      await web.observe("created");
      await web.observe("ready", ready);
      const pods = await t.list("Pod");
      t.observe("nodes", pods.map(pinnedNode).sort());
      t.observe("labels", Object.keys(pods[0]?.metadata.labels ?? {}).sort());
      await web.observeEvents("SuccessfulCreate");
    },
  },
  {
    name: "a daemon pod gets each automatic toleration once",
    run: async (t) => {
      const tolerations = [
        { key: "node.kubernetes.io/not-ready", operator: "Exists", effect: "NoExecute", tolerationSeconds: 5 },
      ];
      await createWorkload(t, "DaemonSet", { template: template("v1", { hostNetwork: true, tolerations }) });
      const [pod] = await t.untilAll("Pod", (pods) => pods.length > 0);
      t.observe("tolerations", pod?.spec?.tolerations);
    },
  },
  {
    name: "a DaemonSet follows the labels of nodes",
    run: async (t) => {
      const web = await createWorkload(t, "DaemonSet", {
        template: template("v1", { nodeSelector: { [t.namespace]: "yes" } }),
      });
      await web.observe("no node");
      await labelNode(t, "node-2", "yes");
      await web.observe("labeled", { until: hasActive(1) });
      t.observe("nodes", (await t.list("Pod")).map(pinnedNode));
      await labelNode(t, "node-2", "no");
      await touchUntil(t, ({ desiredNumberScheduled }) => desiredNumberScheduled === 0);
      await web.observe("relabeled", { until: hasActive(0) });
    },
  },
  {
    name: "a DaemonSet leaves a node that its new affinity excludes",
    run: async (t) => {
      const web = await running(t, { updateStrategy: { type: "OnDelete" } });
      await web.update({ template: template("v2", pinnedTo("node-1")) });
      await web.observe("narrowed", { until: hasActive(1) });
      t.observe("nodes", (await t.list("Pod")).map(pinnedNode));
    },
  },
  ...limits.map(([surge, unavailable]): Scenario => ({
    name: `a DaemonSet rolls with maxSurge ${surge} and maxUnavailable ${unavailable}`,
    fields: [
      "DaemonSetSpec.template",
      "DaemonSetSpec.updateStrategy.rollingUpdate.maxSurge",
      "RollingUpdateDaemonSet.maxUnavailable",
    ],
    run: async (t) => {
      const web = await running(t, rolling(surge, unavailable));
      await web.rollOut("v2");
      await web.observe("started");
      await web.observe("finished", { ready: true, until: ({ status }) => status["updatedNumberScheduled"] === 2 });
    },
  })),
  ...limits
    .filter((_, i) => i % 2 === 0)
    .flatMap(([surge, unavailable]): Scenario[] => [
      {
        name: `a DaemonSet with maxSurge ${surge} is rolled back halfway`,
        run: async (t) => {
          const web = await running(t, rolling(surge, unavailable));
          await web.rollOut("v2");
          await web.settle();
          await web.rollOut("v1");
          await web.observe("rolled back");
        },
      },
      {
        name: `a DaemonSet with maxSurge ${surge} replaces unready old pods at once`,
        run: async (t) => {
          const web = await createWorkload(t, "DaemonSet", rolling(surge, unavailable));
          await web.settle();
          await web.rollOut("v2");
          await web.observe("replaced", { until: hasActive(2) });
        },
      },
    ]),
  {
    name: "a DaemonSet keeps its ready pod while another node's is unready",
    run: async (t) => {
      const web = await createWorkload(t, "DaemonSet");
      await web.settle();
      await setAllReady(t, undefined, 1);
      await web.settle({ until: ({ status }) => status["numberReady"] === 1 });
      await web.rollOut("v2");
      await web.observe("started");
    },
  },
  {
    name: "a DaemonSet with OnDelete updates only deleted pods",
    fields: ["DaemonSetUpdateStrategy.type"],
    run: async (t) => {
      const web = await running(t, { updateStrategy: { type: "OnDelete" } });
      await web.rollOut("v2");
      await web.observe("changed");
      await t.delete("Pod", (await activePods(t))[0] ?? "");
      await web.observe("one deleted", { until: hasActive(2) });
    },
  },
  {
    name: "a DaemonSet waits minReadySeconds before the next node",
    fields: ["DaemonSetSpec.minReadySeconds"],
    run: async (t) => {
      const web = await createWorkload(t, "DaemonSet", { minReadySeconds: 1_000 });
      await web.settle();
      for (const pod of await activePods(t)) await setReady(t, pod, true, 2_000);
      await web.settle({ until: ({ status }) => status["numberAvailable"] === 2 });
      await web.rollOut("v2");
      await web.observe("waiting", { ready: true, until: ({ status }) => status["numberReady"] === 2 });
    },
  },
  {
    name: "a DaemonSet keeps revisionHistoryLimit old revisions",
    fields: ["DaemonSetSpec.revisionHistoryLimit"],
    run: async (t) => {
      const web = await createWorkload(t, "DaemonSet", {
        revisionHistoryLimit: 1,
        template: template("v1", { nodeSelector: { no: "node" } }),
      });
      for (const version of ["v2", "v3", "v2"]) {
        await web.settle();
        await web.rollOut(version);
      }
      await web.observe("history");
    },
  },
  ...[1, 0].map((code): Scenario => ({
    name: `a DaemonSet replaces a pod that has ${code === 0 ? "succeeded" : "failed"}`,
    run: async (t) => {
      const web = await running(t);
      await setExited(t, (await activePods(t))[0] ?? "", code);
      await web.observe("replaced", { until: hasActive(2) });
      await web.observeEvents("SuccessfulDelete", code === 0 ? "SucceededDaemonPod" : "FailedDaemonPod");
    },
  })),
  {
    name: "a DaemonSet keeps the older of two pods on a node",
    run: async (t) => {
      const web = await createWorkload(t, "DaemonSet", { updateStrategy: { type: "OnDelete" } });
      await web.settle();
      await t.pod("second", { ...unscheduled, ...pinnedTo("node-1") });
      await setReady(t, "second");
      await t.patch("Pod", "second", { metadata: { labels } });
      await web.observe("left", { until: hasActive(2) });
    },
  },
  {
    name: "a DaemonSet that is deleted with orphaning and created again keeps its pods",
    run: async (t) => {
      await running(t);
      await t.delete("DaemonSet", "web", { propagationPolicy: "Orphan" });
      await t.gone("DaemonSet", "web");
      await (await createWorkload(t, "DaemonSet")).observe("adopted");
    },
  },
  {
    name: "a daemon pod stays on a node with a NoSchedule taint until the next update",
    alone: true,
    slow: true,
    run: async (t) => {
      const web = await running(t);
      await taintNode(t, "node-2", "NoSchedule");
      await touchUntil(t, ({ numberMisscheduled }) => numberMisscheduled === 1);
      await web.observe("tainted");
      await web.rollOut("v2");
      await web.observe("updated", ready);
    },
  },
];
