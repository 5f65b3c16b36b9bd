// API operations on node-related kinds.
import { supportsOperations } from "../framework/api-operations.ts";
import type { Tests } from "../framework/suite.ts";

const podTemplates = supportsOperations({
  at: "api/v1",
  resource: "podtemplates",
  object: { template: { spec: { containers: [{ name: "main", image: "keelson.local/test:1" }] } } },
});

export const tests: Tests = {
  "Lease lease API should be available": supportsOperations({
    at: "apis/coordination.k8s.io/v1",
    resource: "leases",
    object: { spec: { holderIdentity: "holder", leaseDurationSeconds: 30, leaseTransitions: 0 } },
  }),
  "PodTemplates should delete a collection of pod templates": podTemplates,
  "PodTemplates should replace a pod template": podTemplates,
  "PodTemplates should run the lifecycle of PodTemplates": podTemplates,
  "RuntimeClass should support RuntimeClasses API operations": supportsOperations({
    at: "apis/node.k8s.io/v1",
    resource: "runtimeclasses",
    isNamespaced: false,
    object: { handler: "test-handler" },
  }),
};
