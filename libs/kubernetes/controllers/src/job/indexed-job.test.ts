// Tests Indexed Jobs with backoffLimitPerIndex and with a successPolicy.
import { resources, type Job, type Pod } from "@keelson/api";
import { expect, it } from "vitest";
import { contextAt, noon, tableView } from "../../test/table-view.ts";
import { jobController } from "./controller.ts";
import { planJob } from "./plan.ts";
import { trackingFinalizer } from "./tally.ts";

const job = (spec: object, status: Job["status"] = {}): Job => ({
  apiVersion: "batch/v1",
  kind: "Job",
  metadata: { name: "work", namespace: "a", uid: "J" },
  spec: {
    completions: 3,
    parallelism: 3,
    completionMode: "Indexed",
    selector: { matchLabels: { job: "work" } },
    template: { spec: { containers: [] } },
    ...spec,
  },
  status,
});

type Facts = {
  readonly phase: string;
  readonly failures?: number;
  readonly endedSeconds?: number;
  readonly exitCode?: number;
};

const pod = (index: number, { phase, failures = 0, endedSeconds = 1000, exitCode = 1 }: Facts): Pod => {
  const finishedAt = new Date(noon - endedSeconds * 1000).toISOString();
  const terminated = { exitCode, finishedAt };
  return {
    apiVersion: "v1",
    kind: "Pod",
    metadata: {
      name: `work-${index}-${failures}`,
      namespace: "a",
      uid: `${index}-${failures}`,
      labels: { job: "work" },
      finalizers: [trackingFinalizer],
      annotations: {
        "batch.kubernetes.io/job-completion-index": String(index),
        "batch.kubernetes.io/job-index-failure-count": String(failures),
      },
      ownerReferences: [{ apiVersion: "batch/v1", kind: "Job", name: "work", uid: "J", controller: true }],
    },
    spec: { containers: [] },
    status: {
      phase,
      containerStatuses:
        phase === "Running"
          ? []
          : [{ name: "c", ready: false, restartCount: 0, image: "i", imageID: "i", state: { terminated } }],
    },
  };
};

const plan = (objects: readonly (Job | Pod)[]) =>
  planJob(tableView(objects, { indexes: jobController.indexes }), "a/work", contextAt());
const statusOf = (objects: readonly (Job | Pod)[]): Job["status"] => {
  const { status } = plan(objects);
  return status?.verb === "update" ? (status.object as Job).status : undefined;
};
/** The failure count annotation of each newly created pod, by index. */
const madeBy = (result: ReturnType<typeof plan>): object =>
  Object.fromEntries(
    result.steps.flat().flatMap((action) => {
      const { annotations = {} } = action.verb === "create" ? (action.object.metadata ?? {}) : {};
      const index = annotations["batch.kubernetes.io/job-completion-index"];
      return index === undefined ? [] : [[index, annotations["batch.kubernetes.io/job-index-failure-count"]]];
    }),
  );

it("an index that failed is tried again by itself, later each time, and counts its failures", () => {
  const limited = job({ backoffLimitPerIndex: 2 });
  expect(madeBy(plan([limited]))).toEqual({ 0: "0", 1: "0", 2: "0" });
  const running = [pod(0, { phase: "Running" }), pod(2, { phase: "Running" })];
  const failed = (failures: number, endedSeconds: number): Pod => pod(1, { phase: "Failed", failures, endedSeconds });
  expect(madeBy(plan([limited, ...running, failed(1, 20)]))).toEqual({ 1: "2" });
  const waiting = plan([limited, ...running, failed(1, 19)]);
  expect([madeBy(waiting), waiting.wakeAtMs]).toEqual([{}, noon + 1000]);
  // The other index is not delayed.
  expect(madeBy(plan([limited, pod(0, { phase: "Running" }), failed(0, 5)]))).toEqual({ 2: "0" });
});

it("the pod that failed last is kept until another one has taken its place", () => {
  const limited = job({ backoffLimitPerIndex: 2 }, { uncountedTerminatedPods: { failed: ["1-0"] } });
  const failed = pod(1, { phase: "Failed", endedSeconds: 1 });
  const releases = (pods: readonly Pod[]): readonly unknown[] =>
    plan([limited, ...pods])
      .steps.flat()
      .flatMap((action) => (action.verb === "patch" && action.type === resources.pods ? [action.key] : []));
  expect(releases([failed])).toEqual([]);
  expect(releases([failed, pod(1, { phase: "Running", failures: 1 })])).toEqual(["a/work-1-0"]);
});

it("an index with too many failures is given up, the others go on, and the Job fails in the end", () => {
  const limited = job({ backoffLimitPerIndex: 1 });
  const failed = pod(1, { phase: "Failed", failures: 1 });
  const others = [pod(0, { phase: "Succeeded", exitCode: 0 }), pod(2, { phase: "Running" })];
  const going = statusOf([limited, failed, ...others]);
  expect(going).toMatchObject({ failedIndexes: "1", completedIndexes: "0", active: 1 });
  expect(going?.conditions).toBeUndefined();
  expect(madeBy(plan([limited, failed, ...others]))).toEqual({});
  const done = pod(2, { phase: "Succeeded", exitCode: 0 });
  const message = "Job has failed indexes";
  expect(statusOf([limited, failed, others[0] as Pod, done])?.conditions).toMatchObject([
    { type: "FailureTarget", reason: "FailedIndexes", message },
  ]);
  expect(
    statusOf([job({ backoffLimitPerIndex: 1, maxFailedIndexes: 0 }), failed, ...others])?.conditions,
  ).toMatchObject([{ type: "FailureTarget", reason: "MaxFailedIndexesExceeded" }]);
});

it("a failure policy can give up an index at once", () => {
  const rules = [{ action: "FailIndex", onExitCodes: { operator: "In", values: [42] } }];
  const limited = job({ backoffLimitPerIndex: 9, podFailurePolicy: { rules } });
  expect(statusOf([limited, pod(1, { phase: "Failed", exitCode: 42 })])).toMatchObject({ failedIndexes: "1" });
  expect(statusOf([limited, pod(1, { phase: "Failed" })])?.failedIndexes).toBe("");
});

it("a success policy ends the Job as soon as one of its rules fits", () => {
  const first = pod(0, { phase: "Succeeded", exitCode: 0 });
  const running = pod(1, { phase: "Running" });
  const ending = (rules: readonly object[]): unknown =>
    statusOf([job({ successPolicy: { rules } }), first, running])?.conditions;
  expect(ending([{ succeededIndexes: "1-2" }, { succeededIndexes: "0-2", succeededCount: 1 }])).toMatchObject([
    { type: "SuccessCriteriaMet", status: "True", reason: "SuccessPolicy", message: "Matched rules at index 1" },
  ]);
  expect(ending([{ succeededIndexes: "0-2" }, { succeededCount: 2 }])).toBeUndefined();
  const over = [job({ successPolicy: { rules: [{ succeededIndexes: "0" }] }, backoffLimitPerIndex: 0 }), first];
  const done = (plan([...over, running]).steps as readonly (readonly { verb: string; key?: string }[])[]).map((step) =>
    step.map(({ verb, key }) => `${verb} ${key}`),
  );
  // A running pod must not count as failed, so its finalizer is removed before it is deleted.
  expect(done).toEqual([["patch a/work-1-0"], ["delete a/work-1-0"]]);
  const { finalizers: _f, ...metadata } = running.metadata;
  const leaving = { ...running, metadata: { ...metadata, deletionTimestamp: new Date(noon).toISOString() } };
  expect(statusOf([...over, leaving])?.failedIndexes).toBe("");
});

it("pods on their way out are counted, and keep their places where the Job waits for their end", () => {
  const going = pod(1, { phase: "Running" });
  const leaving = { ...going, metadata: { ...going.metadata, deletionTimestamp: new Date(noon).toISOString() } };
  const patient = job({ podReplacementPolicy: "Failed" });
  expect(madeBy(plan([patient, leaving]))).toMatchObject({ 0: undefined, 2: undefined });
  expect(Object.keys(madeBy(plan([patient, leaving])))).toEqual(["0", "2"]);
  expect(statusOf([patient, leaving])).toMatchObject({ terminating: 1, uncountedTerminatedPods: {} });
  // Otherwise the deletion counts as a failure, and starts the backoff.
  expect(plan([job({}), leaving])).toMatchObject({ steps: [], wakeAtMs: noon + 10_000 });
});
