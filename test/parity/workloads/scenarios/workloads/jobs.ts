// Jobs: completions and parallelism, changes while they run, suspension, deadlines, adoption and cleanup.
import { shell } from "../../manifests.ts";
import type { Scenario } from "../../scenario.ts";
import {
  activePods,
  labels,
  limit,
  nameOf,
  selector,
  setAllReady,
  setExited,
  template,
  unscheduled,
} from "./idle-pods.ts";
import { complete, exitIndex, exitOne, failed, indexed } from "./job-pods.ts";
import { conditionsOf } from "./settle.ts";
import { createWorkload, hasActive, hasCondition, indexKey } from "./workload.ts";

export const scenarios: readonly Scenario[] = [
  {
    name: "a Job runs pods in parallel until it has its completions",
    fields: ["Job.spec.completions", "Job.spec.parallelism", "Job.spec.template"],
    run: async (t) => {
      const web = await createWorkload(t, "Job", { completions: 3, parallelism: 2 });
      await web.observe("created", { ready: true, until: hasActive(2) });
      await exitOne(t, 0);
      await web.observe("one succeeded");
      const replacement = (await t.list("Pod")).find(({ status }) => status?.phase === "Pending");
      await setExited(t, nameOf(replacement ?? {}), 0);
      await web.observe("two succeeded");
      await exitOne(t, 0);
      await web.observe("complete", complete);
      await web.observeEvents("Completed");
    },
  },
  {
    name: "a Job without completions starts no pod after the first success",
    run: async (t) => {
      const web = await createWorkload(t, "Job", { parallelism: 3 });
      await web.settle({ until: hasActive(3) });
      await exitOne(t, 0);
      await web.observe("one succeeded");
      await exitOne(t, 1);
      await web.observe("one failed");
      await exitOne(t, 0);
      await web.observe("complete", complete);
    },
  },
  {
    name: "a Job with zero completions is complete at once",
    run: async (t) => (await createWorkload(t, "Job", { completions: 0 })).observe("state", complete),
  },
  {
    name: "a Job follows changes of its parallelism, and deletes unready pods first",
    run: async (t) => {
      const web = await createWorkload(t, "Job", { completions: 5, parallelism: 0 });
      await web.observe("none");
      await web.update({ parallelism: 3 });
      await web.settle({ until: hasActive(3) });
      await setAllReady(t, undefined, 1);
      await web.observe("raised");
      await web.update({ parallelism: 1 });
      await web.observe("lowered", { until: hasActive(1) });
    },
  },
  {
    name: "a Job's count survives the deletion of its finished pods",
    run: async (t) => {
      const web = await createWorkload(t, "Job", { completions: 2 });
      await t.delete("Pod", await exitOne(t, 0));
      await web.observe("deleted", { until: ({ pods, status }) => pods.length === 1 && status["succeeded"] === 1 });
    },
  },
  {
    name: "a suspended Job deletes its pods without counting them, and resumes",
    fields: ["JobSpec.suspend"],
    run: async (t) => {
      const web = await createWorkload(t, "Job", { completions: 3, parallelism: 2 });
      await exitOne(t, 0);
      await web.settle({ until: hasActive(2) });
      await web.update({ suspend: true });
      await web.settle({ until: hasActive(0) });
      const { startTime, conditions, ...counts } = (await t.get("Job", "web")).status ?? {};
      t.observe("suspended", [counts, conditionsOf(conditions)]);
      t.observe("has a start time", startTime !== undefined);
      await web.update({ suspend: false });
      await web.observe("resumed", { until: hasActive(2) });
      await web.observeEvents("Resumed");
    },
  },
  {
    name: "a Job that is created suspended takes a node selector before it starts",
    run: async (t) => {
      const web = await createWorkload(t, "Job", { suspend: true, activeDeadlineSeconds: 1_000 });
      await web.observe("suspended", { until: hasCondition("Suspended") });
      await web.update({ suspend: false, template: { spec: { nodeSelector: { queue: "a" } } } });
      await web.observe("resumed", { until: hasActive(1) });
      t.observe("nodeSelector", (await t.list("Pod"))[0]?.spec?.nodeSelector);
    },
  },
  {
    name: "a Job fails at a deadline that is set while it runs",
    fields: ["JobSpec.activeDeadlineSeconds"],
    run: async (t) => {
      const web = await createWorkload(t, "Job", { parallelism: 2 });
      await web.settle({ until: hasActive(2) });
      await web.update({ activeDeadlineSeconds: 3 });
      await web.observe("failed", failed);
      await web.observeEvents("DeadlineExceeded");
    },
  },
  {
    name: "a suspended Job's deadline does not run",
    run: async (t) => {
      const web = await createWorkload(t, "Job", { suspend: true, activeDeadlineSeconds: 1 });
      await t.sleep(2);
      await web.observe("suspended", { until: hasCondition("Suspended") });
    },
  },
  {
    name: "an indexed Job gives each pod its index, lowest first",
    fields: ["JobSpec.completionMode"],
    run: async (t) => {
      const web = await createWorkload(t, "Job", indexed(5, 3));
      await exitIndex(t, 1, 0);
      await exitIndex(t, 2, 1);
      await exitIndex(t, 3, 0);
      await web.observe("running", { until: hasActive(3) });
      const [pod] = await t.list("Pod", `${indexKey}=0`);
      t.observe("pod", [
        pod?.metadata.generateName,
        pod?.metadata.annotations,
        pod?.spec?.hostname,
        pod?.spec?.containers[0]?.env,
      ]);
    },
  },
  {
    name: "an indexed Job with a long name keeps the index in its pods' names",
    run: async (t) => {
      const spec = { ...indexed(1, 1), template: template("v1", { restartPolicy: "Never" }) };
      await t.create({ kind: "Job", metadata: { name: "a".repeat(60) }, spec });
      const [pod] = await t.untilAll("Pod", (pods) => pods.length === 1);
      t.observe("prefix", nameOf(pod ?? {}).slice(0, -5));
    },
  },
  {
    name: "an indexed Job shrinks, and runs an index again when it grows back",
    run: async (t) => {
      const web = await createWorkload(t, "Job", indexed(4, 4));
      await exitIndex(t, 3, 0);
      await web.settle({ until: hasActive(3) });
      await web.update(indexed(2, 2));
      await web.observe("shrunk", { until: hasActive(2) });
      await web.update(indexed(4, 4));
      await web.observe("grown", { until: hasActive(4) });
    },
  },
  {
    name: "an indexed Job deletes a second pod with the same index",
    run: async (t) => {
      const web = await createWorkload(t, "Job", { ...indexed(3, 3), manualSelector: true, selector });
      await web.settle({ ready: true, until: hasActive(3) });
      await t.pod("twin", { ...unscheduled, restartPolicy: "Never" }, { labels, annotations: { [indexKey]: "0" } });
      await t.gone("Pod", "twin");
      await web.observe("state");
    },
  },
  {
    name: "a Job with a manual selector adopts a pod and counts its success",
    fields: ["JobSpec.manualSelector", "JobSpec.selector"],
    run: async (t) => {
      await t.pod("early", { ...unscheduled, restartPolicy: "Never" }, { labels });
      const web = await createWorkload(t, "Job", { manualSelector: true, selector });
      await web.observe("adopted");
      await setExited(t, "early", 0);
      await web.observe("complete", complete);
    },
  },
  {
    name: "a Job releases a relabeled pod and removes its finalizer",
    run: async (t) => {
      const web = await createWorkload(t, "Job", { manualSelector: true, selector });
      await web.settle({ until: hasActive(1) });
      const [pod = ""] = await activePods(t);
      await t.patch("Pod", pod, { metadata: { labels: { app: "debug" } } });
      await web.observe("released", { until: hasActive(2) });
      t.observe("finalizers", (await t.get("Pod", pod)).metadata.finalizers ?? []);
    },
  },
  {
    name: "a Job that another controller manages gets no pods",
    fields: ["JobSpec.managedBy"],
    run: async (t) => {
      await createWorkload(t, "Job", { managedBy: "example.com/queue" });
      await t.sleep(3);
      t.observe("state", [(await t.get("Job", "web")).status, await activePods(t)]);
    },
  },
  {
    name: "a finished Job is deleted with its pods once it gets a time to live",
    fields: ["JobSpec.ttlSecondsAfterFinished"],
    run: async (t) => {
      const web = await createWorkload(t, "Job", { ttlSecondsAfterFinished: 1_000 });
      await exitOne(t, 0);
      await web.observe("kept", complete);
      await web.update({ ttlSecondsAfterFinished: 2 });
      await t.gone("Job", "web");
      t.observe("pods", (await t.list("Pod")).length);
    },
  },
  {
    name: "a Job reports a pod that it cannot create",
    run: async (t) => {
      await limit(t, { pods: "1" });
      const web = await createWorkload(t, "Job", { parallelism: 2 });
      await web.observeEvents("FailedCreate", "SuccessfulCreate");
    },
  },
  {
    name: "a Job with a sidecar completes with real containers",
    slow: true,
    run: async (t) => {
      const web = await createWorkload(t, "Job", {
        ...indexed(2, 2),
        template: template("v1", {
          schedulerName: "default-scheduler",
          restartPolicy: "Never",
          initContainers: [shell("sidecar", "sleep 3600", { restartPolicy: "Always" })],
          containers: [shell("main", "echo $JOB_COMPLETION_INDEX $(hostname)")],
        }),
      });
      await t.until("Job", "web", ({ status }) => status?.completionTime);
      await web.observe("complete", complete);
      t.observe(
        "logs",
        await Promise.all((await t.list("Pod")).map((pod) => t.logs(nameOf(pod), { container: "main" }))),
      );
    },
  },
];
