// A Job and its pods, for the tests of the Job controller.
import type { Job, Pod } from "@keelson/api";
import { trackingFinalizer } from "../src/job/tally.ts";

export const job = (more: Partial<Job["metadata"]> = {}, status: Job["status"] = {}): Job => ({
  apiVersion: "batch/v1",
  kind: "Job",
  metadata: { name: "work", namespace: "a", uid: "job-1", ...more },
  spec: { completions: 1, selector: { matchLabels: { job: "work" } }, template: { spec: { containers: [] } } },
  status,
});

export const pod = (name: string, ownerUid = "job-1", more: Partial<Pod["metadata"]> = {}): Pod => ({
  apiVersion: "v1",
  kind: "Pod",
  metadata: {
    name,
    namespace: "a",
    uid: name,
    resourceVersion: "50",
    labels: { job: "work" },
    finalizers: [trackingFinalizer],
    ownerReferences: [{ apiVersion: "batch/v1", kind: "Job", name: "work", uid: ownerUid, controller: true }],
    ...more,
  },
  spec: { containers: [] },
});
