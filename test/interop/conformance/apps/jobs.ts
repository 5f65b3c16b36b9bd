// Jobs whose pods run real commands that succeed or fail.
import assert from "node:assert/strict";
import type { V1EnvVar, V1Job, V1JobSpec, V1Pod } from "@kubernetes/client-node";
import { isReady } from "../framework/serving.ts";
import type { Tests } from "../framework/suite.ts";
import { podsWith, shell, type TestContext } from "../framework/test-context.ts";

const jobs = "/apis/batch/v1/namespaces/{namespace}/jobs";

type JobWish = Omit<V1JobSpec, "template"> & {
  readonly script: string;
  readonly restartPolicy: "Never" | "OnFailure";
  readonly env?: V1EnvVar[];
};

async function start(context: TestContext, { script, restartPolicy, env = [], ...spec }: JobWish): Promise<void> {
  // A volume that survives the container's restarts.
  const volumeMounts = [{ name: "data", mountPath: "/data" }];
  const template = {
    spec: {
      restartPolicy,
      containers: [shell(context, script, { env, volumeMounts })],
      volumes: [{ name: "data", emptyDir: {} }],
    },
  };
  await context.create(jobs, { metadata: { name: "job" }, spec: { ...spec, template } });
}

function condition(context: TestContext, type: "Complete" | "Failed"): Promise<V1Job> {
  return context.eventually(`the job to be ${type}`, async () => {
    const job = await context.read<V1Job>(`${jobs}/job`);
    return job.status?.conditions?.some((each) => each.type === type && each.status === "True") && job;
  });
}

function podsOf(context: TestContext): Promise<readonly V1Pod[]> {
  return podsWith(context, "batch.kubernetes.io/job-name=job");
}

export const tests: Tests = {
  "Job should run a job to completion when tasks sometimes fail and are locally restarted": async (context) => {
    // Each pod fails once.
    const script = "if [ -e /data/tried ]; then exit 0; fi; touch /data/tried; exit 1";
    await start(context, { script, restartPolicy: "OnFailure", parallelism: 2, completions: 4, backoffLimit: 20 });
    const { status } = await condition(context, "Complete");
    assert.equal(status?.succeeded, 4);
    const restarts = (await podsOf(context)).map((pod) => pod.status?.containerStatuses?.[0]?.restartCount);
    assert.deepEqual(restarts, [1, 1, 1, 1]);
  },

  "Job should create pods for an Indexed job with completion indexes and specified hostname": async (context) => {
    const script = 'test "$(hostname)" = "job-$JOB_COMPLETION_INDEX"';
    await start(context, {
      script,
      restartPolicy: "Never",
      completionMode: "Indexed",
      parallelism: 2,
      completions: 4,
      backoffLimit: 0,
    });
    const { status } = await condition(context, "Complete");
    assert.equal(status?.completedIndexes, "0-3");
    const pods = await podsOf(context);
    const indexes = pods.map(({ metadata }) => metadata?.annotations?.["batch.kubernetes.io/job-completion-index"]);
    assert.deepEqual(new Set(indexes), new Set(["0", "1", "2", "3"]));
    assert.ok(pods.every(({ metadata, spec }) => metadata?.name?.startsWith(`${spec?.hostname}-`)));
  },

  "Job should allow to use the pod failure policy on exit code to fail the job early": async (context) => {
    await start(context, {
      script: "exit 42",
      restartPolicy: "Never",
      backoffLimit: 6,
      podFailurePolicy: {
        rules: [{ action: "FailJob", onExitCodes: { containerName: "shell", operator: "In", values: [42] } }],
      },
    });
    const { status } = await condition(context, "Failed");
    assert.equal(status?.conditions?.find(({ type }) => type === "Failed")?.reason, "PodFailurePolicy");
    assert.equal(status?.failed, 1);
  },

  "Job should allow to use a pod failure policy to ignore failure matching on DisruptionTarget condition": async (
    context,
  ) => {
    // Pods that start before the ConfigMap is there end only when they are stopped; their successors end at once.
    const valueFrom = { configMapKeyRef: { name: "evicted", key: "value", optional: true } };
    await start(context, {
      script: 'test -n "$EVICTED" && exit 0; trap "exit 1" TERM; sleep 3000 & wait',
      env: [{ name: "EVICTED", valueFrom }],
      restartPolicy: "Never",
      completionMode: "Indexed",
      parallelism: 3,
      completions: 3,
      backoffLimit: 2,
      podFailurePolicy: {
        rules: [{ action: "Ignore", onPodConditions: [{ type: "DisruptionTarget", status: "True" }] }],
      },
    });
    const pods = await context.eventually("three pods to run", async () => {
      const running = (await podsOf(context)).filter(isReady);
      return running.length === 3 && running;
    });
    await context.create("configmaps", { metadata: { name: "evicted" }, data: { value: "yes" } });
    for (const { metadata } of pods) {
      const name = metadata?.name as string;
      await context.create(`pods/${name}/eviction`, { apiVersion: "policy/v1", kind: "Eviction", metadata: { name } });
    }
    // Three failures would be one more than the job may have.
    const { status } = await condition(context, "Complete");
    assert.equal(status?.succeeded, 3);
  },
};
