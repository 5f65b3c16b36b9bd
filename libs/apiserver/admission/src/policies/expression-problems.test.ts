// Proves that new expressions are held to Kubernetes' types, and that stored ones do not block an update.
import type { KubeObject } from "@keelson/api";
import { expect, it } from "vitest";
import { expressionProblems } from "./expression-problems.ts";

const variables = [
  { name: "replicas", expression: "object.spec.replicas" },
  { name: "isOdd", expression: "variables.replicas % 2 == 1" },
];

function policy(...expressions: readonly string[]): KubeObject {
  const validations = expressions.map((expression) => ({ expression }));
  return { kind: "ValidatingAdmissionPolicy", metadata: {}, spec: { variables, validations } };
}

it.each([
  "variables.isOdd",
  "has(object.spec.containers[0].resources)",
  "request.namespace in [namespaceObject.metadata.name, 'default']",
  "authorizer.requestResource.fieldSelector('spec.nodeName=a').check('list').allowed()",
])("%s is valid", (expression) => {
  expect(expressionProblems(policy(expression))).toEqual([]);
});

it.each([
  ["object.spec.paused", "must evaluate to bool but got dyn"],
  ["variables.isOdd == 1", "applied to '(bool, int)'"],
  ["has(namespaceObject.metadata.ownerReferences)", "undefined field 'ownerReferences'"],
  ["'a' in [object.metadata.name, 'b']", "expected type 'dyn' but found 'string'"],
])("%s is rejected unless it is stored", (expression, problem) => {
  expect(expressionProblems(policy("true", expression), policy("true"))).toMatchObject([
    { field: "spec.validations[1].expression", message: expect.stringContaining(problem) as string },
  ]);
  expect(expressionProblems(policy("true", expression), policy(expression))).toEqual([]);
});
