// Tests MutatingAdmissionPolicy against a running API server: apply configurations, JSON patches and parameters.
import { createVirtualClock } from "@keelson/sim";
import { beforeEach, expect, it } from "vitest";
import { createTestServer, type TestAnswer, type TestServer } from "../testing/test-server.ts";

const core = "/api/v1/namespaces/default";
const registration = "/apis/admissionregistration.k8s.io/v1beta1";

let test: TestServer;

beforeEach(async () => {
  test = await createTestServer(createVirtualClock(() => new Promise<void>((resolve) => setImmediate(resolve))));
  await post(`${core}/serviceaccounts`, { metadata: { name: "default" } });
});

const post = (path: string, body: object): Promise<TestAnswer> => test.send({ method: "POST", path, body });

async function policy(name: string, resource: string, spec: object, binding: object = {}): Promise<void> {
  const resourceRules = [{ operations: ["CREATE"], apiGroups: [""], apiVersions: ["v1"], resources: [resource] }];
  const made = await post(`${registration}/mutatingadmissionpolicies`, {
    apiVersion: "admissionregistration.k8s.io/v1beta1",
    kind: "MutatingAdmissionPolicy",
    metadata: { name },
    spec: { matchConstraints: { resourceRules }, ...spec },
  });
  expect(made.code, made.text()).toBe(201);
  const bound = await post(`${registration}/mutatingadmissionpolicybindings`, {
    apiVersion: "admissionregistration.k8s.io/v1beta1",
    kind: "MutatingAdmissionPolicyBinding",
    metadata: { name },
    spec: { policyName: name, ...binding },
  });
  expect(bound.code, bound.text()).toBe(201);
}

it("a configuration is laid over the object, and lists are merged by their keys", async () => {
  await policy("sidecar", "pods", {
    matchConditions: [{ name: "once", expression: "!object.spec.containers.exists(c, c.name == 'mesh')" }],
    mutations: [
      {
        patchType: "ApplyConfiguration",
        applyConfiguration: {
          expression: `Object{
            metadata: Object.metadata{labels: {"mesh": "on"}},
            spec: Object.spec{containers: [Object.spec.containers{name: "mesh", image: "mesh:1"}]}
          }`,
        },
      },
    ],
  });
  const made = await post(`${core}/pods`, {
    metadata: { name: "a", labels: { own: "x" } },
    spec: { containers: [{ name: "c", image: "i" }] },
  });
  expect(made.code, made.text()).toBe(201);
  expect(made.json()).toMatchObject({
    metadata: { labels: { own: "x", mesh: "on" } },
    // Added fields are defaulted too.
    spec: {
      containers: [{ name: "c" }, { name: "mesh", image: "mesh:1", terminationMessagePath: "/dev/termination-log" }],
    },
  });
});

it("a JSON patch may use variables and parameters, and each policy sees what the one before it did", async () => {
  await post(`${core}/configmaps`, { metadata: { name: "params" }, data: { team: "a/b" } });
  const paramRef = { name: "params", namespace: "default", parameterNotFoundAction: "Deny" };
  const expression = `[
    JSONPatch{op: "test", path: "/metadata/name", value: object.metadata.name},
    JSONPatch{op: "add", path: "/metadata/labels", value: {"team": variables.team}},
    JSONPatch{op: "add", path: "/metadata/labels/" + jsonpatch.escapeKey("example.com/x"), value: "1"}
  ]`;
  await policy(
    "a",
    "secrets",
    {
      paramKind: { apiVersion: "v1", kind: "ConfigMap" },
      variables: [{ name: "team", expression: "params.data.team.split('/')[0]" }],
      mutations: [{ patchType: "JSONPatch", jsonPatch: { expression } }],
    },
    { paramRef },
  );
  const applyConfiguration = {
    expression: "Object{metadata: Object.metadata{annotations: {'was': object.metadata.labels.team}}}",
  };
  await policy("b", "secrets", { mutations: [{ patchType: "ApplyConfiguration", applyConfiguration }] });
  const made = await post(`${core}/secrets`, { metadata: { name: "s" } });
  expect(made.json()["metadata"]).toMatchObject({
    labels: { team: "a", "example.com/x": "1" },
    annotations: { was: "a" },
  });
});

it("a mutation that cannot be read is not stored", async () => {
  const mutations = [
    { patchType: "ApplyConfiguration", applyConfiguration: { expression: "Object{spec: objekt}" } },
    { patchType: "JSONPatch", jsonPatch: { expression: "'text'" } },
  ];
  const made = await post(`${registration}/mutatingadmissionpolicies`, {
    metadata: { name: "x" },
    spec: { mutations },
  });
  expect(made.json()).toMatchObject({
    code: 422,
    details: {
      causes: [
        { message: expect.stringContaining("<input>:1:14: undeclared reference to 'objekt'") as string },
        {
          field: "spec.mutations[1].jsonPatch.expression",
          message: expect.stringContaining("must evaluate to list") as string,
        },
      ],
    },
  });
});

it("a policy that fails refuses the request, unless its failures are ignored", async () => {
  const mutations = [{ patchType: "JSONPatch", jsonPatch: { expression: '[JSONPatch{op: "remove", path: "/none"}]' } }];
  await policy("ignored", "secrets", { failurePolicy: "Ignore", mutations });
  expect((await post(`${core}/secrets`, { metadata: { name: "s" } })).code).toBe(201);
  await policy("failing", "configmaps", { mutations });
  expect((await post(`${core}/configmaps`, { metadata: { name: "s" } })).json()["message"]).toContain(
    "policy 'failing' with binding 'failing' denied request: error applying JSON Patch",
  );
});

it("a policy of an earlier version is the same one at v1, and works on", async () => {
  const jsonPatch = { expression: '[JSONPatch{op: "add", path: "/metadata/labels", value: {"by": "policy"}}]' };
  await policy("old", "configmaps", { mutations: [{ patchType: "JSONPatch", jsonPatch }] });
  const path = "/apis/admissionregistration.k8s.io/v1/mutatingadmissionpolicies/old";
  expect((await test.send({ path })).json()).toMatchObject({
    apiVersion: "admissionregistration.k8s.io/v1",
    spec: { mutations: [{ jsonPatch }] },
  });
  const made = await post(`${core}/configmaps`, { metadata: { name: "a" } });
  expect(made.json()).toMatchObject({ metadata: { labels: { by: "policy" } } });
});
