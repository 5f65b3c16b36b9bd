// API operations on workload kinds.
import { supportsOperations } from "../framework/api-operations.ts";
import type { Tests } from "../framework/suite.ts";

const template = {
  spec: { restartPolicy: "OnFailure", containers: [{ name: "main", image: "keelson.local/test:1" }] },
};

export const tests: Tests = {
  "CronJob should support CronJob API operations": supportsOperations({
    at: "apis/batch/v1",
    resource: "cronjobs",
    // On 1 January at midnight.
    object: { spec: { schedule: "0 0 1 1 *", jobTemplate: { spec: { template } } } },
    status: { lastScheduleTime: "2026-01-01T00:00:00Z" },
  }),
  "DisruptionController Listing PodDisruptionBudgets for all namespaces should list and delete a collection of PodDisruptionBudgets":
    supportsOperations({
      at: "apis/policy/v1",
      resource: "poddisruptionbudgets",
      object: { spec: { minAvailable: 1, selector: { matchLabels: { app: "web" } } } },
    }),
};
