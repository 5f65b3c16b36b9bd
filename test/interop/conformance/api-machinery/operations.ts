// API operations on the flow control and admission kinds.
import { supportsOperations } from "../framework/api-operations.ts";
import type { Tests } from "../framework/suite.ts";

const flowcontrol = "apis/flowcontrol.apiserver.k8s.io/v1";
const admission = "apis/admissionregistration.k8s.io/v1";
const status = {
  conditions: [{ type: "Patched", status: "False", reason: "ByTest", message: "a test was here" }],
};
const deployments = { apiGroups: ["apps"], apiVersions: ["v1"], operations: ["CREATE"], resources: ["deployments"] };

export const tests: Tests = {
  "API priority and fairness should support FlowSchema API operations": supportsOperations({
    at: flowcontrol,
    resource: "flowschemas",
    isNamespaced: false,
    object: {
      spec: {
        matchingPrecedence: 10_000,
        priorityLevelConfiguration: { name: "global-default" },
        distinguisherMethod: { type: "ByUser" },
        rules: [
          {
            subjects: [{ kind: "User", user: { name: "{namespace}" } }],
            nonResourceRules: [{ verbs: ["*"], nonResourceURLs: ["*"] }],
          },
        ],
      },
    },
    status,
  }),
  "API priority and fairness should support PriorityLevelConfiguration API operations": supportsOperations({
    at: flowcontrol,
    resource: "prioritylevelconfigurations",
    isNamespaced: false,
    object: {
      spec: { type: "Limited", limited: { nominalConcurrencyShares: 2, limitResponse: { type: "Reject" } } },
    },
    status,
  }),
  "ValidatingAdmissionPolicy should support ValidatingAdmissionPolicy API operations": supportsOperations({
    at: admission,
    resource: "validatingadmissionpolicies",
    isNamespaced: false,
    object: {
      spec: {
        matchConstraints: {
          namespaceSelector: { matchLabels: { "nobody-has-this": "{namespace}" } },
          resourceRules: [deployments],
        },
        validations: [{ expression: "object.spec.replicas <= 100" }],
      },
    },
    status: { conditions: [{ ...status.conditions[0], lastTransitionTime: "2026-01-01T00:00:00Z" }] },
  }),
  "ValidatingAdmissionPolicy should support ValidatingAdmissionPolicyBinding API operations": supportsOperations({
    at: admission,
    resource: "validatingadmissionpolicybindings",
    isNamespaced: false,
    object: { spec: { policyName: "{namespace}", validationActions: ["Deny"] } },
  }),
};
