// Tests that pods lose the tracking finalizer when their Job is deleted, terminating or finished, and how
// podFailurePolicy treats failed pods.
import { describe, expect, it } from "vitest";
import { resources, type Job, type Pod } from "@keelson/api";
import { job, pod } from "../../test/job-objects.ts";
import { contextAt, tableView } from "../../test/table-view.ts";
import { jobController } from "./controller.ts";
import { planJob } from "./plan.ts";

const plan = (objects: readonly (Job | Pod)[], options: { revision?: number; gone?: readonly string[] } = {}) =>
  planJob(tableView(objects, { indexes: jobController.indexes, ...options }), "a/work", contextAt());

const released = (result: ReturnType<typeof plan>) =>
  result.steps
    .flat()
    .map((action) => (action.verb === "patch" && action.type === resources.pods ? action.key : action.verb));

describe("pods of a Job", () => {
  it("are let go of when the Job is gone", () => {
    expect(released(plan([pod("p1"), pod("p2")], { gone: ["job-1"] }))).toEqual(["a/p1", "a/p2"]);
    expect(released(plan([pod("p1")], { revision: 50 }))).toEqual(["a/p1"]);
  });

  it("are let go of when another Job has taken the name", () => {
    expect(released(plan([job({ uid: "job-2" }), pod("p1")]))).toEqual(["a/p1"]);
  });

  it("are kept while the Job may not have arrived yet", () => {
    const result = plan([pod("p1")], { revision: 49 });
    expect(released(result)).toEqual([]);
    expect(result.wakeAtMs).toBeGreaterThan(0);
  });

  it("are let go of when the Job is being deleted, whatever state they are in", () => {
    const going = job({ deletionTimestamp: "2026-01-01T00:00:00Z", finalizers: ["foregroundDeletion"] });
    expect(released(plan([going, pod("p1")]))).toEqual(["a/p1"]);
  });

  it("are let go of when the Job has ended without having counted them", () => {
    const ended = job({}, { conditions: [{ type: "Complete", status: "True" }] });
    const late = pod("p1", "job-1", { deletionTimestamp: "2026-01-01T00:00:00Z" });
    expect(released(plan([ended, late]))).toEqual(["a/p1"]);
  });
});

it.each([
  ["2026-01-01T11:00:00Z", "2026-01-01T12:00:00Z"],
  ["2026-01-01T13:00:00Z", "2026-01-01T13:00:00Z"],
])("at noon, a Job that started at %s completes at %s", (startTime, completionTime) => {
  const done = job({}, { startTime, succeeded: 1, conditions: [{ type: "SuccessCriteriaMet", status: "True" }] });
  expect(plan([done]).status).toMatchObject({ object: { status: { startTime, completionTime } } });
});

describe("an Indexed Job with fewer completions than before", () => {
  const indexed = (completions: number, completedIndexes: string): Job => {
    const made = job({}, { completedIndexes, succeeded: 2 });
    return {
      ...made,
      spec: { ...made.spec, completionMode: "Indexed", completions, parallelism: completions } as Job["spec"],
    };
  };
  const at = (index: number): Pod => {
    const made = pod(`work-${index}`);
    const annotations = { "batch.kubernetes.io/job-completion-index": String(index) };
    return { ...made, metadata: { ...made.metadata, annotations }, status: { phase: "Running" } };
  };

  it("takes back the pods beyond them", () => {
    expect(plan([indexed(3, ""), at(0), at(4)])).toMatchObject({ why: "1 pods have a duplicate or unwanted index" });
  });

  it("does not count what was completed beyond them", () => {
    const status = JSON.stringify(plan([indexed(3, "3,4"), at(0), at(1), at(2)]).status);
    expect(status).toContain('"active":3');
    expect(status).not.toContain("completedIndexes");
  });
});

describe("a failure policy", () => {
  const withPolicy = (status: Job["status"] = {}): Job => {
    const made = job({}, status);
    const rules = [
      { action: "Ignore", onPodConditions: [{ type: "DisruptionTarget", status: "True" }] },
      { action: "FailJob", onExitCodes: { containerName: "main", operator: "In", values: [3, 42] } },
      { action: "Count", onExitCodes: { operator: "NotIn", values: [3, 42] } },
    ];
    return { ...made, spec: { ...made.spec, podFailurePolicy: { rules } } as Job["spec"] };
  };
  const failed = (name: string, exitCode: number, conditions: NonNullable<Pod["status"]>["conditions"] = []): Pod => ({
    ...pod(name),
    status: {
      phase: "Failed",
      conditions,
      containerStatuses: [
        { name: "main", ready: false, restartCount: 0, image: "i", imageID: "i", state: { terminated: { exitCode } } },
      ],
    },
  });
  const statusOf = (pods: readonly Pod[], status?: Job["status"]): string =>
    JSON.stringify(plan([withPolicy(status), ...pods]).status ?? {});

  it("fails the Job at once for some exit codes, and says which", () => {
    const status = statusOf([failed("p1", 42)]);
    expect(status).toContain('"type":"FailureTarget"');
    expect(status).toContain("Container main for pod a/p1 failed with exit code 42 matching FailJob rule at index 1");
    expect(statusOf([failed("p1", 1)])).not.toContain("FailureTarget");
  });

  it("lets a pod go uncounted that was evicted", () => {
    const evicted = failed("p1", 42, [{ type: "DisruptionTarget", status: "True" }]);
    expect(statusOf([evicted])).toContain('"uncountedTerminatedPods":{}');
    expect(released(plan([withPolicy(), evicted]))).toContain("a/p1");
    expect(statusOf([failed("p1", 1)])).toContain('"uncountedTerminatedPods":{"failed":["p1"]}');
  });

  it("waits until it is known how a pod ended before it is replaced", () => {
    const going = pod("p1", "job-1", { deletionTimestamp: "2026-01-01T00:00:00Z" });
    expect(released(plan([withPolicy(), going]))).toEqual([]);
    expect(released(plan([job(), going]))).toContain("create");
  });
});
