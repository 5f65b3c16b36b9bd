// Tests when a Job replaces a failed pod, also if the failure was dated by a clock that is ahead of the controller's.
import { describe, expect, it } from "vitest";
import { formatTime, type Job, type Pod } from "@keelson/api";
import { job, pod } from "../../test/job-objects.ts";
import { contextAt, tableView } from "../../test/table-view.ts";
import { jobController } from "./controller.ts";
import { indexAnnotation } from "./indexes.ts";
import { planJob } from "./plan.ts";

const startMs = contextAt().nowMs;
const hourMs = 3_600_000;
const container = { name: "c", image: "work", imageID: "", ready: false, restartCount: 0 };

const jobWith = (spec: object): Job => ({ ...job(), spec: { ...job().spec, ...spec } as Job["spec"] });

const failedPod = (name: string, finishedMs: number): Pod => ({
  ...pod(name, "job-1", { annotations: { [indexAnnotation]: "0" } }),
  status: {
    phase: "Failed",
    containerStatuses: [{ ...container, state: { terminated: { exitCode: 1, finishedAt: formatTime(finishedMs) } } }],
  },
});

/** Each call is one reconciliation, with the memory of the one before. It gives "creates", or the time of the next. */
function controllerOf(owner: Job) {
  let memory: unknown;
  return (nowMs: number, pods: readonly Pod[]) => {
    const view = tableView([owner, ...pods], { indexes: jobController.indexes });
    const plan = planJob(view, "a/work", contextAt(nowMs, { memory }));
    memory = plan.memory;
    return plan.steps.flat().some(({ verb }) => verb === "create") ? "creates" : plan.wakeAtMs;
  };
}

describe.each([
  ["a Job", {}],
  ["a Job with backoffLimitPerIndex", { completionMode: "Indexed", backoffLimitPerIndex: 3 }],
])("%s replaces a failed pod", (_name, spec) => {
  it("ten seconds after its end", () => {
    const reconcile = controllerOf(jobWith(spec));
    const pods = [failedPod("p1", startMs - 4_000)];
    expect(reconcile(startMs, pods)).toBe(startMs + 6_000);
    expect(reconcile(startMs + 6_000, pods)).toBe("creates");
  });

  it("ten seconds after it sees a failure that is dated in the future", () => {
    const reconcile = controllerOf(jobWith(spec));
    const pods = [failedPod("p1", startMs + hourMs)];
    expect(reconcile(startMs, pods)).toBe(startMs + 10_000);
    expect(reconcile(startMs + 9_000, pods)).toBe(startMs + 10_000);
    expect(reconcile(startMs + 10_000, pods)).toBe("creates");
  });

  it("ten seconds after it sees that its own clock was set back", () => {
    const reconcile = controllerOf(jobWith(spec));
    const pods = [failedPod("p1", startMs)];
    expect(reconcile(startMs, pods)).toBe(startMs + 10_000);
    expect(reconcile(startMs - hourMs, pods)).toBe(startMs - hourMs + 10_000);
    expect(reconcile(startMs - hourMs + 10_000, pods)).toBe("creates");
  });
});

it("a failure that is dated in the future neither prolongs nor hides the backoff of the next one", () => {
  const reconcile = controllerOf(jobWith({}));
  expect(reconcile(startMs, [failedPod("p1", startMs + hourMs)])).toBe(startMs + 10_000);
  expect(reconcile(startMs + 10_000, [])).toBe("creates");
  expect(reconcile(startMs + 15_000, [failedPod("p2", startMs + 15_000)])).toBe(startMs + 35_000);
});
