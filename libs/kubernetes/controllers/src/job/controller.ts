// Job controller, triggered by Jobs and their pods, and the TTL-after-finished controller.
import {
  type ControllerSpec,
  idlePlan,
  isTerminating,
  type ObjectView,
  parseTime,
  type Plan,
  type PlanContext,
  resources,
  trigger,
} from "@keelson/api";
import { orphanPods } from "../shared/indexes.ts";
import { podTrigger } from "../shared/triggers.ts";
import { planJob } from "./plan.ts";
import { trackedPods, trackingJobs } from "./tally.ts";

export const jobController: ControllerSpec = {
  name: "job",
  component: "job-controller",
  indexes: [orphanPods, trackedPods],
  triggers: [
    trigger(resources.jobs, (change) => [change.key]),
    podTrigger(resources.jobs),
    trigger(resources.pods, (change) => (change.object === undefined ? [] : trackingJobs(change.object))),
  ],
  plan: planJob,
};

/** Deletes finished Jobs when their `ttlSecondsAfterFinished` has passed. */
export const ttlAfterFinishedController: ControllerSpec = {
  name: "ttl-after-finished",
  component: "ttl-after-finished-controller",
  triggers: [trigger(resources.jobs, (change) => (change.kind === "deleted" ? [] : [change.key]))],
  plan: planExpiry,
};

/** Deletes one Job if its TTL has expired. */
function planExpiry(view: ObjectView, key: string, { nowMs }: PlanContext): Plan {
  const job = view.get(resources.jobs, key);
  const ttl = job?.spec?.ttlSecondsAfterFinished;
  const end = job?.status?.conditions?.find(
    (condition) => (condition.type === "Complete" || condition.type === "Failed") && condition.status === "True",
  );
  const endedMs = parseTime(end?.lastTransitionTime);
  if (job === undefined || ttl === undefined || endedMs === undefined || isTerminating(job)) return idlePlan();
  const dueMs = endedMs + ttl * 1000;
  if (dueMs > nowMs) return { steps: [], wakeAtMs: dueMs, why: "" };
  const { uid, resourceVersion } = job.metadata;
  return {
    steps: [[{ verb: "delete", type: resources.jobs, key, uid, resourceVersion, propagation: "Foreground" }]],
    why: `finished ${ttl} s ago`,
  };
}
