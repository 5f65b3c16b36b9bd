// Jobs whose pods fail or are deleted: backoff limits, failure and success policies, and replacement.
import type { Context, Scenario } from "../../scenario.ts";
import { activePods, containerStatus, isActive, letExit, lingering, template } from "./idle-pods.ts";
import { complete, exitIndex, exitOne, failed, indexed } from "./job-pods.ts";
import { createWorkload, hasActive, hasCondition, indexKey } from "./workload.ts";

const disrupted = { conditions: [{ type: "DisruptionTarget", status: "True" }] };
const lingeringTemplate = template("v1", { ...lingering, restartPolicy: "Never" });

function rules(...list: readonly object[]): object {
  return { podFailurePolicy: { rules: list } };
}

function onExit(action: string, operator: string, ...values: readonly number[]): object {
  return { action, onExitCodes: { operator, values } };
}

async function observeMessage(t: Context, type: string): Promise<void> {
  const { status } = await t.get("Job", "web");
  t.observe("message", status?.conditions?.find((one) => one.type === type)?.message?.replace(/web-[\w-]+/, "POD"));
}

async function readyPod(t: Context): Promise<string> {
  await t.until("Job", "web", ({ status }) => status?.ready === 1);
  return (await activePods(t))[0] ?? "";
}

export const scenarios: readonly Scenario[] = [
  {
    name: "a Job fails after backoffLimit retries",
    fields: ["JobSpec.backoffLimit"],
    run: async (t) => {
      const web = await createWorkload(t, "Job", { backoffLimit: 1 });
      await exitOne(t, 1);
      await web.observe("retrying", { until: hasActive(1) });
      await exitOne(t, 1);
      await web.observe("failed", failed);
      await observeMessage(t, "Failed");
      await web.observeEvents("BackoffLimitExceeded");
    },
  },
  {
    name: "a failing Job deletes its other pods and counts them",
    run: async (t) => {
      const web = await createWorkload(t, "Job", { backoffLimit: 0, parallelism: 3 });
      await web.settle({ until: hasActive(3) });
      await exitOne(t, 1);
      await web.observe("failed", failed);
    },
  },
  ...["fails", "is deleted"].map((what): Scenario => ({
    name: `a Job waits ten seconds before it replaces a pod that ${what}`,
    slow: true,
    run: async (t) => {
      const web = await createWorkload(t, "Job");
      await web.settle({ until: hasActive(1) });
      const [pod = ""] = await activePods(t);
      const endedMs = Date.now();
      await (what === "fails" ? exitOne(t, 1, { sinceSeconds: 0 }) : t.delete("Pod", pod));
      await t.untilAll("Pod", (pods) => pods.some((one) => isActive(one) && one.metadata.name !== pod));
      t.observe("waited", Date.now() - endedMs > 8_000);
      await web.observe("replaced");
    },
  })),
  {
    name: "a Job with OnFailure counts restarts against its backoffLimit",
    run: async (t) => {
      const web = await createWorkload(t, "Job", {
        backoffLimit: 2,
        template: template("v1", { restartPolicy: "OnFailure" }),
      });
      await web.settle({ until: hasActive(1) });
      const [pod = ""] = await activePods(t);
      for (const restartCount of [1, 2]) {
        await t.patch("Pod", `${pod}/status`, {
          status: { phase: "Running", containerStatuses: [containerStatus({ restartCount })] },
        });
        await web.observe(`${restartCount} restarts`, restartCount === 2 ? failed : {});
      }
    },
  },
  {
    name: "a failure policy fails the Job for the first matching exit code",
    fields: [
      "JobSpec.podFailurePolicy.rules.action",
      "PodFailurePolicyRule.onExitCodes.operator",
      "PodFailurePolicyRule.onExitCodes.values",
    ],
    run: async (t) => {
      const web = await createWorkload(
        t,
        "Job",
        rules(onExit("Count", "In", 2), onExit("Ignore", "In", 3), onExit("FailJob", "NotIn", 1)),
      );
      for (const code of [1, 2, 3]) await exitOne(t, code);
      await web.observe("retrying", { until: hasActive(1) });
      await exitOne(t, 42);
      await web.observe("failed", failed);
      await observeMessage(t, "Failed");
      await web.observeEvents("PodFailurePolicy");
    },
  },
  {
    name: "a failure rule for another container does not match",
    fields: ["PodFailurePolicyRule.onExitCodes.containerName"],
    run: async (t) => {
      const rule = (containerName: string, code: number) => ({
        action: "FailJob",
        onExitCodes: { containerName, operator: "In", values: [code] },
      });
      const containers = ["main", "other"].map((name) => ({ name, image: "web" }));
      const web = await createWorkload(t, "Job", {
        ...rules(rule("other", 1), rule("main", 2)),
        template: template("v1", { restartPolicy: "Never", containers }),
      });
      await exitOne(t, 1);
      await exitOne(t, 2);
      await web.observe("failed", failed);
      await observeMessage(t, "Failed");
    },
  },
  {
    name: "a failure policy ignores disruptions, and fails the Job for another condition",
    fields: ["PodFailurePolicyRule.onPodConditions.type", "PodFailurePolicyRule.onPodConditions.status"],
    run: async (t) => {
      const unhealthy = { type: "Healthy", status: "False" };
      const policy = rules(
        { action: "Ignore", onPodConditions: [{ type: "DisruptionTarget" }] },
        { action: "FailJob", onPodConditions: [unhealthy] },
      );
      const web = await createWorkload(t, "Job", { backoffLimit: 1, ...policy });
      await exitOne(t, 137, disrupted);
      await exitOne(t, 1, { conditions: [{ ...unhealthy, status: "True" }] });
      await web.observe("retrying", { until: hasActive(1) });
      await exitOne(t, 1, { conditions: [unhealthy] });
      await web.observe("failed", failed);
      await observeMessage(t, "Failed");
    },
  },
  {
    name: "an index fails after backoffLimitPerIndex while the others continue",
    fields: ["JobSpec.backoffLimitPerIndex"],
    run: async (t) => {
      const web = await createWorkload(t, "Job", { ...indexed(2, 2), backoffLimitPerIndex: 1 });
      await exitIndex(t, 0, 1);
      await web.observe("retrying", { until: ({ status }) => status["failed"] === 1 && status["active"] === 2 });
      t.observe("annotations", (await t.list("Pod", `${indexKey}=0`)).find(isActive)?.metadata.annotations);
      await exitIndex(t, 0, 1);
      await web.observe("index failed", { until: ({ status }) => status["failed"] === 2 });
      await exitIndex(t, 1, 0);
      await web.observe("failed", failed);
    },
  },
  {
    name: "a Job fails when more than maxFailedIndexes fail by its policy",
    fields: ["JobSpec.maxFailedIndexes"],
    run: async (t) => {
      const spec = {
        ...indexed(4, 4),
        backoffLimitPerIndex: 5,
        maxFailedIndexes: 1,
        ...rules(onExit("FailIndex", "In", 42)),
      };
      const web = await createWorkload(t, "Job", spec);
      await exitIndex(t, 3, 42);
      await web.observe("one index failed", { until: ({ status }) => status["failed"] === 1 });
      await exitIndex(t, 1, 42);
      await web.observe("failed", failed);
    },
  },
  {
    name: "a success policy completes the Job when its leader succeeds",
    fields: ["JobSpec.successPolicy.rules.succeededIndexes"],
    run: async (t) => {
      const web = await createWorkload(t, "Job", {
        ...indexed(3, 3),
        successPolicy: { rules: [{ succeededIndexes: "0" }] },
      });
      await exitIndex(t, 2, 0);
      await web.observe("a worker succeeded");
      await exitIndex(t, 0, 0);
      await web.observe("complete", complete);
      await observeMessage(t, "Complete");
    },
  },
  {
    name: "a success policy counts only the indexes that it names",
    fields: ["SuccessPolicyRule.succeededCount"],
    run: async (t) => {
      const successPolicy = { rules: [{ succeededIndexes: "1-3", succeededCount: 2 }] };
      const web = await createWorkload(t, "Job", { ...indexed(4, 4), successPolicy });
      await Promise.all([exitIndex(t, 0, 0), exitIndex(t, 1, 0)]);
      await web.observe("one counts");
      await exitIndex(t, 3, 0);
      await web.observe("complete", complete);
    },
  },
  {
    name: "a Job that waits for failure replaces a pod that was deleted before it was scheduled",
    slow: true,
    run: async (t) => {
      const web = await createWorkload(t, "Job", { podReplacementPolicy: "Failed" });
      await web.settle({ until: hasActive(1) });
      const [pod = ""] = await activePods(t);
      await t.delete("Pod", pod);
      await t.gone("Pod", pod);
      await web.observe("replaced", { until: hasActive(1) });
    },
  },
  ...["Failed", "TerminatingOrFailed"].map((podReplacementPolicy): Scenario => ({
    name: `a Job with podReplacementPolicy ${podReplacementPolicy} and a terminating pod`,
    fields: ["JobSpec.podReplacementPolicy"],
    slow: true,
    run: async (t) => {
      const web = await createWorkload(t, "Job", { podReplacementPolicy, template: lingeringTemplate });
      const pod = await readyPod(t);
      await t.delete("Pod", pod);
      const ready = podReplacementPolicy === "Failed" ? 0 : 1;
      // Longer than the backoff after which a replacement would start.
      await t.sleep(12);
      await web.observe("terminating", {
        until: ({ status }) => status["terminating"] === 1 && status["ready"] === ready,
      });
      await letExit(t, pod);
      await t.gone("Pod", pod);
      await web.observe("replaced", { until: ({ status }) => status["terminating"] === 0 && status["ready"] === 1 });
    },
  })),
  {
    name: "a Job gets its final condition only when its pods have terminated",
    slow: true,
    run: async (t) => {
      const web = await createWorkload(t, "Job", { template: lingeringTemplate });
      const pod = await readyPod(t);
      await web.update({ activeDeadlineSeconds: 1 });
      await web.observe("terminating", { until: hasCondition("FailureTarget") });
      await letExit(t, pod);
      await t.gone("Pod", pod);
      await web.observe("failed", failed);
    },
  },
];
