// Tests validation of webhook configurations and admission policies, with upstream's messages.
import { expect, it } from "vitest";
import { builtinKinds } from "../../kinds/builtin-kinds.ts";
import type { KubeObject } from "../../object/kube-object.ts";
import { strategyOf } from "../../strategies/strategies.ts";

function problemsOf(resource: string, object: object): readonly string[] {
  const kind = builtinKinds.byResource("admissionregistration.k8s.io", "v1", resource);
  if (kind === undefined) throw new Error(`no ${resource}`);
  const strategy = strategyOf(kind);
  const whole = strategy.defaults({ metadata: { name: "x" }, ...object } as KubeObject);
  return strategy.validateCreate(whole).map(({ field, message }) => `${field}: ${message}`);
}

const rule = { operations: ["CREATE"], apiGroups: [""], apiVersions: ["v1"], resources: ["pods"] };
const good = {
  name: "a.example.com",
  rules: [rule],
  clientConfig: { url: "https://example.com/path" },
  sideEffects: "None",
  admissionReviewVersions: ["v1"],
};

it.each<[object, string]>([
  [
    { name: "short" },
    'webhooks[0].name: Invalid value: "short": should be a domain with at least three segments separated by dots',
  ],
  [{ clientConfig: {} }, "webhooks[0].clientConfig: Required value: exactly one of url or service is required"],
  [
    { clientConfig: { url: "http://example.com" } },
    "webhooks[0].clientConfig.url: Invalid value: \"http\": 'https' is the only allowed URL scheme; desired format: https://host[/path]",
  ],
  [
    { clientConfig: { url: "https://example.com/?a=b" } },
    'webhooks[0].clientConfig.url: Invalid value: "a=b": query parameters are not permitted in the URL',
  ],
  [
    { timeoutSeconds: 31 },
    "webhooks[0].timeoutSeconds: Invalid value: 31: the timeout value must be between 1 and 30 seconds",
  ],
  [
    { sideEffects: "Some" },
    'webhooks[0].sideEffects: Unsupported value: "Some": supported values: "None", "NoneOnDryRun"',
  ],
  [
    { admissionReviewVersions: ["v2"] },
    'webhooks[0].admissionReviewVersions: Invalid value: ["v2"]: must include at least one of v1, v1beta1',
  ],
  [
    { rules: [{ ...rule, resources: ["*", "pods"] }] },
    'webhooks[0].rules[0].resources: Invalid value: ["*","pods"]: if \'*\' is present, must not specify other resources without subresources',
  ],
  [
    { rules: [{ ...rule, operations: ["create"] }] },
    'webhooks[0].rules[0].operations[0]: Unsupported value: "create": supported values: "*", "CONNECT", "CREATE", "DELETE", "UPDATE"',
  ],
])("a webhook with %j", (change, problem) => {
  expect(problemsOf("validatingwebhookconfigurations", { webhooks: [good] })).toEqual([]);
  expect(problemsOf("mutatingwebhookconfigurations", { webhooks: [{ ...good, ...change }] })).toEqual([problem]);
});

it("webhooks of one configuration have names of their own", () => {
  expect(problemsOf("validatingwebhookconfigurations", { webhooks: [good, good] })).toEqual([
    'webhooks[1].name: Duplicate value: "a.example.com"',
  ]);
});

it("policies say what they are about, bindings what they do", () => {
  const matchConstraints = { resourceRules: [rule] };
  const validations = [{ expression: "true" }];
  expect(problemsOf("validatingadmissionpolicies", { spec: { matchConstraints, validations } })).toEqual([]);
  expect(problemsOf("validatingadmissionpolicies", { spec: {} })).toEqual([
    "spec.matchConstraints: Required value",
    "spec.validations: Required value: validations or auditAnnotations must contain at least one item",
    "spec.auditAnnotations: Required value: validations or auditAnnotations must contain at least one item",
  ]);
  const binding = (spec: object): readonly string[] => problemsOf("validatingadmissionpolicybindings", { spec });
  expect(binding({ policyName: "p", validationActions: ["Deny"] })).toEqual([]);
  expect(binding({ policyName: "p", paramRef: {}, validationActions: ["Deny", "Warn"] })).toEqual([
    "spec.paramRef: Required value: one of name or selector must be specified",
    "spec.paramRef.parameterNotFoundAction: Required value",
    expect.stringContaining("must not contain both Deny and Warn"),
  ]);
});

it("policies that change objects say how, and change nothing that is deleted", () => {
  const matchConstraints = { resourceRules: [{ ...rule, operations: ["CREATE"] }] };
  const mutation = { patchType: "JSONPatch", jsonPatch: { expression: "[]" } };
  const problems = (spec: object): readonly string[] =>
    problemsOf("mutatingadmissionpolicies", {
      spec: { matchConstraints, mutations: [mutation], reinvocationPolicy: "Never", ...spec },
    });
  expect(problems({})).toEqual([]);
  expect(problems({ mutations: [], reinvocationPolicy: "" })).toEqual([
    "spec.mutations: Required value: mutations must contain at least one item",
    "spec.reinvocationPolicy: Required value",
  ]);
  expect(problems({ mutations: [{ ...mutation, patchType: "ApplyConfiguration" }] })).toEqual([
    "spec.mutations[0].applyConfiguration: Required value: must be specified when patchType is ApplyConfiguration",
    'spec.mutations[0].jsonPatch: Invalid value: "{jsonPatch}": must not be specified when patchType is ApplyConfiguration',
  ]);
  expect(problems({ matchConstraints: { resourceRules: [{ ...rule, operations: ["DELETE"] }] } })).toEqual([
    expect.stringContaining('spec.matchConstraints.resourceRules.operations: Unsupported value: "DELETE"'),
  ]);
});
