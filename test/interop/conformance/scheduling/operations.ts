// API operations on kinds that admission and the scheduler read.
import { supportsOperations } from "../framework/api-operations.ts";
import type { Tests } from "../framework/suite.ts";

export const tests: Tests = {
  "LimitRange should list, patch and delete a LimitRange by collection": supportsOperations({
    at: "api/v1",
    resource: "limitranges",
    object: { spec: { limits: [{ type: "Container", max: { cpu: "500m" } }] } },
  }),
};
