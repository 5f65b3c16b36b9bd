// Tests ValidatingAdmissionPolicy against a running API server: bindings, parameters, variables, messages and actions.
import { createVirtualClock } from "@keelson/sim";
import { beforeEach, expect, it } from "vitest";
import { checkPolicies } from "./policy-status.ts";
import { createTestServer, type TestAnswer, type TestServer } from "../testing/test-server.ts";

const maps = "/api/v1/namespaces/default/configmaps";
const registration = "/apis/admissionregistration.k8s.io/v1";
const matchConstraints = {
  resourceRules: [
    { operations: ["CREATE", "UPDATE", "DELETE"], apiGroups: [""], apiVersions: ["v1"], resources: ["configmaps"] },
  ],
};

let test: TestServer;

beforeEach(async () => {
  const clock = createVirtualClock(() => new Promise<void>((resolve) => setImmediate(resolve)));
  test = await createTestServer(clock);
});

const post = (path: string, body: object): Promise<TestAnswer> => test.send({ method: "POST", path, body });
const map = (name: string, data: object = {}): Promise<TestAnswer> => post(maps, { metadata: { name }, data });

async function policy(name: string, spec: object, binding: object = {}): Promise<void> {
  const made = await post(`${registration}/validatingadmissionpolicies`, {
    metadata: { name },
    spec: { matchConstraints, ...spec },
  });
  expect(made.code, made.text()).toBe(201);
  const bound = await post(`${registration}/validatingadmissionpolicybindings`, {
    metadata: { name: `${name}-binding` },
    spec: { policyName: name, validationActions: ["Deny"], ...binding },
  });
  expect(bound.code, bound.text()).toBe(201);
}

it("a policy refuses with its message, reason and the names that people need", async () => {
  await policy("size", {
    variables: [
      { name: "keys", expression: "has(object.data) ? object.data.size() : 0" },
      { name: "many", expression: "variables.keys > 1" },
    ],
    validations: [
      {
        expression: "!variables.many",
        messageExpression: "'has ' + string(variables.keys) + ' keys'",
        reason: "Forbidden",
      },
      { expression: "object.metadata.name != 'plain'" },
    ],
  });
  expect((await map("a", { x: "1" })).code).toBe(201);
  expect((await map("b", { x: "1", y: "2" })).json()).toMatchObject({
    code: 403,
    reason: "Forbidden",
    message:
      "configmaps \"b\" is forbidden: ValidatingAdmissionPolicy 'size' with binding 'size-binding' denied request: has 2 keys",
  });
  expect((await map("plain")).json()).toMatchObject({
    code: 422,
    reason: "Invalid",
    details: {
      causes: [{ message: expect.stringContaining("failed expression: object.metadata.name != 'plain'") as string }],
    },
  });
});

it("old objects, the namespace, the user and their rights can be asked for", async () => {
  await post("/api/v1/namespaces", { metadata: { name: "strict", labels: { strict: "yes" } } });
  await policy("all", {
    matchConditions: [{ name: "not-system", expression: "!request.userInfo.username.startsWith('system:')" }],
    validations: [
      { expression: "oldObject == null || object == null || object.data == oldObject.data", message: "data stays" },
      { expression: "request.namespace != 'strict' || namespaceObject.metadata.labels['strict'] == 'no'" },
      { expression: "request.operation != 'DELETE' || authorizer.requestResource.check('escalate').allowed()" },
    ],
  });
  expect((await map("a", { x: "1" })).code).toBe(201);
  const changed = await test.send({
    method: "PUT",
    path: `${maps}/a`,
    body: { metadata: { name: "a" }, data: { x: "2" } },
  });
  expect(changed.json()["message"]).toContain("data stays");
  expect((await post("/api/v1/namespaces/strict/configmaps", { metadata: { name: "a" } })).code).toBe(422);
  expect((await test.send({ method: "DELETE", path: `${maps}/a` })).code).toBe(200);
});

it("a binding brings parameters, and may only warn", async () => {
  const namespaced = { paramKind: { apiVersion: "v1", kind: "ConfigMap" } };
  const validations = [
    {
      expression: "object.metadata.name != params.data.forbidden",
      messageExpression: "'not ' + params.data.forbidden",
    },
  ];
  await map("limits", { forbidden: "bad" });
  const paramRef = { name: "limits", namespace: "default", parameterNotFoundAction: "Deny" };
  await policy("named", { ...namespaced, validations }, { paramRef, validationActions: ["Warn", "Audit"] });
  const warned = await map("bad");
  expect([warned.code, warned.headers["warning"]]).toEqual([
    201,
    "299 - \"Validation failed for ValidatingAdmissionPolicy 'named' with binding 'named-binding': not bad\"",
  ]);
  await policy("missing", { ...namespaced, validations }, { paramRef: { ...paramRef, name: "none" } });
  expect((await map("b")).json()["message"]).toContain(
    "failed to configure binding: no params found for policy binding with `Deny` parameterNotFoundAction",
  );
  const allowed = { paramRef: { ...paramRef, name: "none", parameterNotFoundAction: "Allow" } };
  await test.send({ method: "DELETE", path: `${registration}/validatingadmissionpolicies/missing` });
  await policy("lenient", { ...namespaced, validations }, allowed);
  expect((await map("b")).code).toBe(201);
});

const failing = "object.data.none == ''";
const passing = { validations: [{ expression: "true" }] };

// The codes and texts are those of Kubernetes 1.34.
it.each([
  ["a validation", 201, { validations: [{ expression: failing }] }],
  ["a match condition", 201, { ...passing, matchConditions: [{ name: "c", expression: failing }] }],
  [
    "a variable",
    201,
    { variables: [{ name: "v", expression: failing }], validations: [{ expression: "variables.v" }] },
  ],
  ["an audit annotation", 422, { auditAnnotations: [{ key: "a", valueExpression: "string(object.data.none)" }] }],
])("with a binding that only warns, an error in %s gives %i", async (_, code, spec) => {
  await policy("warning", spec, { validationActions: ["Warn", "Audit"] });
  const answer = await map("a", { x: "1" });
  expect(answer.code).toBe(code);
  expect(code === 201 ? answer.headers["warning"] : answer.json()["message"]).toMatch(
    /'warning-binding'.*: expression '.*' resulted in error: .*no such key: none/,
  );
});

it("missing parameters deny a request although the binding only warns", async () => {
  const paramRef = { name: "none", namespace: "default", parameterNotFoundAction: "Deny" };
  const paramKind = { apiVersion: "v1", kind: "Secret" };
  await policy("warning", { ...passing, paramKind }, { paramRef, validationActions: ["Warn"] });
  expect((await map("a")).code).toBe(422);
});

it("an expression that fails refuses or not, as failurePolicy says; one that cannot be read is not stored", async () => {
  await policy("ignored", { failurePolicy: "Ignore", validations: [{ expression: "object.data.none == ''" }] });
  expect((await map("a")).code).toBe(201);
  await policy("failing", { validations: [{ expression: "object.data.none == ''" }] });
  expect((await map("b", { x: "1" })).json()["message"]).toContain(
    "expression 'object.data.none == ''' resulted in error: no such key: none",
  );
  const wrong = await post(`${registration}/validatingadmissionpolicies`, {
    metadata: { name: "wrong" },
    spec: { matchConstraints, validations: [{ expression: "objekt == null" }, { expression: "'text'" }] },
  });
  expect(wrong.json()).toMatchObject({
    code: 422,
    details: {
      causes: [
        {
          field: "spec.validations[0].expression",
          message: expect.stringContaining("undeclared reference to 'objekt' (in container '')") as string,
        },
        {
          field: "spec.validations[1].expression",
          message: "Invalid value: \"'text'\": must evaluate to bool but got string",
        },
      ],
    },
  });
});

it("a policy sees other versions of what its rules name, and nothing that they exclude", async () => {
  const rule = { operations: ["CREATE"], apiGroups: ["autoscaling"], apiVersions: ["v1"], resources: ["*"] };
  const excludeResourceRules = [{ ...rule, resourceNames: ["free"] }];
  await policy("scalers", {
    matchConstraints: { resourceRules: [rule], excludeResourceRules },
    validations: [{ expression: "object.apiVersion != 'autoscaling/v1'" }],
  });
  const spec = {
    minReplicas: 1,
    maxReplicas: 2,
    scaleTargetRef: { kind: "Deployment", name: "d", apiVersion: "apps/v1" },
  };
  const path = "/apis/autoscaling/v2/namespaces/default/horizontalpodautoscalers";
  expect((await post(path, { metadata: { name: "h" }, spec })).code).toBe(422);
  expect((await post(path, { metadata: { name: "free" }, spec })).code).toBe(201);
});

it("the status of a policy tells which expressions cannot fit the kinds of its rules", async () => {
  const resourceRules = [{ operations: ["*"], apiGroups: ["apps"], apiVersions: ["v1"], resources: ["deployments"] }];
  await policy("typed", {
    matchConstraints: { resourceRules },
    validations: [
      { expression: "object.spec.replicas > 1" },
      { expression: "object.spec.replica > 1" },
      { expression: "object.spec.replicas > '1'" },
    ],
  });
  const path = `${registration}/validatingadmissionpolicies/typed`;
  const status = async (): Promise<unknown> => (await test.send({ path })).json()["status"];
  await checkPolicies(test.server);
  expect(await status()).toEqual({
    observedGeneration: 1,
    typeChecking: {
      expressionWarnings: [
        {
          fieldRef: "spec.validations[1].expression",
          warning:
            "apps/v1, Kind=Deployment: ERROR: <input>:1:12: undefined field 'replica'\n | object.spec.replica > 1\n | ...........^\n",
        },
        {
          fieldRef: "spec.validations[2].expression",
          warning: expect.stringContaining("found no matching overload for '_>_' applied to '(int, string)'") as string,
        },
      ],
    },
  });
  const before = await test.store.revision();
  await checkPolicies(test.server);
  expect(await test.store.revision()).toBe(before);
});
