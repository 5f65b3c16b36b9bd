// Changes of 1.35 to 1.37 in how the API server validates, stores and shows objects.
import { sha256Hex } from "@keelson/adapters/node";
import { utf8 } from "@keelson/base";
import { expect, it } from "vitest";
import { define, definitionOf } from "../../../services/apiserver/src/testing/definitions.ts";
import { admissionApi, auditFlags, configMaps, ruleFor, startWith } from "./api-fixtures.ts";
import { containers, core, startServer, userNamed } from "./server.ts";

const widgets = "/apis/example.com/v1/namespaces/default/widgets";
const widget = { apiVersion: "example.com/v1", kind: "Widget", metadata: { name: "w" } };
const withSchema = (properties: object, more = {}): object =>
  definitionOf("widgets", [
    { schema: { openAPIV3Schema: { type: "object", properties, ...more } as never }, subresources: { status: {} } },
  ]);

it("a resize of pod-level resources needs a kubelet that declares it", async () => {
  const { create, patch } = await startServer();
  const node = {
    metadata: { name: "n", labels: { "kubernetes.io/os": "linux" } },
    status: { allocatable: { cpu: "8" } },
  };
  await create("/api/v1/nodes", node);
  const initContainers = [{ name: "init", image: "i", resources: { requests: { cpu: "1" } } }];
  const spec = { nodeName: "n", containers, initContainers, resources: { requests: { cpu: "2" } } };
  await create(`${core}/pods`, { metadata: { name: "p" }, spec });
  const resize = async (change: object) => (await patch(`${core}/pods/p/resize`, { spec: change })).json();
  const more = { resources: { requests: { cpu: "3" } } };
  expect((await resize(more))["message"]).toBe(
    'pods "p" is forbidden: pod update requires features InPlacePodLevelResourcesVerticalScaling which are not available on node "n"',
  );
  await patch("/api/v1/nodes/n/status", { status: { declaredFeatures: ["InPlacePodLevelResourcesVerticalScaling"] } });
  expect(await resize(more)).toMatchObject({ metadata: { generation: 2 }, spec: more });
  const refusals: [object, string][] = [
    [
      { initContainers: [{ ...initContainers[0], resources: { requests: { cpu: "2" } } }] },
      "features InPlacePodVerticalScalingInitContainers",
    ],
    [{ resources: null }, "pod-level resources cannot be removed"],
    [{ resources: { requests: { cpu: null, memory: "1Mi" } } }, "pod-level resource requests cannot be removed"],
    [{ resources: { limits: { "hugepages-2Mi": "2Mi" } } }, "only cpu and memory resources are mutable at pod-level"],
    [{ resources: { requests: { cpu: "500m" } } }, "aggregate container requests"],
    [{ resources: { requests: { cpu: "9" } } }, "enough allocatable"],
  ];
  for (const [change, problem] of refusals) expect((await resize(change))["message"]).toContain(problem);
  const status = { resources: more.resources, allocatedResources: { cpu: "3" } };
  expect((await patch(`${core}/pods/p/status`, { status })).json()).toMatchObject({ status });
});

it("an update may keep CAP_SYS_ADMIN without privilege escalation, and a new pod may not have it", async () => {
  const test = await startWith();
  await test.create(`${core}/serviceaccounts`, { metadata: { name: "default" } });
  const securityContext = { allowPrivilegeEscalation: false, capabilities: { add: ["CAP_SYS_ADMIN"] } };
  const pod = {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name: "p", namespace: "default", uid: "u" },
    spec: { containers: [{ name: "c", image: "i", securityContext }] },
  };
  expect((await test.post(`${core}/pods`, pod)).text()).toContain("CAP_SYS_ADMIN");
  await test.store.create("/registry/pods/default/p", utf8(JSON.stringify(pod)));
  const headers = { "content-type": "application/strategic-merge-patch+json" };
  const body = { spec: { containers: [{ name: "c", image: "j" }] } };
  const answer = await test.send({ method: "PATCH", path: `${core}/pods/p`, headers, body });
  expect(answer.code, answer.text()).toBe(200);
});

it("a table marks only the default StorageClass that claims get", async () => {
  const { clock, create, send } = await startServer();
  const path = "/apis/storage.k8s.io/v1/storageclasses";
  await clock.advance(2_000);
  const annotations = { "storageclass.kubernetes.io/is-default-class": "true" };
  await create(path, { metadata: { name: "newer", annotations }, provisioner: "example.com/p" });
  const table = await send({ path, headers: { accept: "application/json;as=Table;g=meta.k8s.io;v=v1" } });
  expect((table.json()["rows"] as { cells: string[] }[]).map(({ cells }) => cells[0])).toEqual([
    "local-path",
    "newer (default)",
  ]);
});

it("discovery has upstream's storage version hashes", async () => {
  const test = await startWith({ world: { sha256: sha256Hex } });
  const hashOf = async (path: string, name: string) => {
    const resources = (await test.send({ path })).json()["resources"] as {
      name: string;
      storageVersionHash?: string;
    }[];
    return resources.find((one) => one.name === name)?.storageVersionHash;
  };
  expect(await hashOf("/api/v1", "pods")).toBe("xPOwRZ+Yhw8=");
  expect(await hashOf("/apis/events.k8s.io/v1", "events")).toBe("r2yiGXH7wu8=");
  expect(await hashOf("/apis/autoscaling/v1", "horizontalpodautoscalers")).toBe("qwQve8ut294=");
  expect([await hashOf("/api/v1", "pods/status"), await hashOf("/api/v1", "bindings")]).toEqual([undefined, undefined]);
  await define(test, definitionOf("widgets", [{ name: "v1" }, { name: "v2" }]));
  expect(await hashOf("/apis/example.com/v2", "widgets")).toBe(
    Buffer.from(sha256Hex("example.com/v1/Widget"), "hex").toString("base64", 0, 8),
  );
});

it.each(["secrets", "pods"])(
  "an unsafe deletion removes only what cannot be read, and needs its own verb: %s",
  async (resource) => {
    const test = await startWith({ flags: auditFlags });
    const path = `${core}/${resource}`;
    const unsafe = { ignoreStoreReadErrorWithClusterBreakingPotential: true };
    const remove = (at: string, more = {}, user?: string) =>
      test.send({ method: "DELETE", path: at, body: { ...unsafe, ...more }, ...(user && { user: userNamed(user) }) });
    await test.store.create(`/registry/${resource}/default/lost`, utf8("k8s:enc:aesgcm:v1:gone:1234"));
    await test.create(configMaps, { metadata: { name: "good" } });
    const rbac = "/apis/rbac.authorization.k8s.io/v1";
    const grant = async (name: string, verbs: string[]): Promise<void> => {
      await test.create(`${rbac}/clusterroles`, {
        metadata: { name },
        rules: [{ verbs, apiGroups: [""], resources: [resource] }],
      });
      await test.create(`${rbac}/clusterrolebindings`, {
        metadata: { name },
        roleRef: { kind: "ClusterRole", name },
        subjects: [{ kind: "User", name }],
      });
    };
    await grant("ann", ["delete"]);
    await grant("bob", ["delete", "unsafe-delete-ignore-read-errors"]);
    expect((await test.send({ method: "DELETE", path: `${path}/lost` })).code).toBe(500);
    expect((await remove(`${path}/lost`, {}, "ann")).code).toBe(403);
    expect((await remove(`${path}/lost`, { gracePeriodSeconds: 0 })).code).toBe(422);
    expect((await remove(path)).code).toBe(422);
    expect((await remove(`${configMaps}/good`)).code).toBe(409);
    expect((await remove(`${path}/lost`, { dryRun: ["All"] })).code).toBe(200);
    expect((await test.send({ path: `${path}/lost` })).code).toBe(500);
    expect((await remove(`${path}/lost`, {}, "bob")).json()).toMatchObject({ status: "Success" });
    expect(test.annotations()).toHaveProperty(["apiserver.k8s.io/unsafe-delete-ignore-read-error"]);
    expect((await remove(`${path}/lost`)).code).toBe(404);
    expect((await test.send({ path })).json()["items"]).toEqual([]);
    expect((await test.send({ path: `${configMaps}/good` })).code).toBe(200);
  },
);

it("a custom resource can have a status subresource and no status in its schema", async () => {
  const test = await startWith();
  await define(
    test,
    withSchema({ spec: { type: "string" } }, { "x-kubernetes-validations": [{ rule: "self.spec != ''" }] }),
  );
  const created = await test.create(widgets, { ...widget, spec: "a" });
  const updated = await test.send({
    method: "PUT",
    path: `${widgets}/w/status`,
    body: { ...created, status: { a: 1 } },
  });
  expect(updated.code, updated.text()).toBe(200);
  expect(updated.json()).not.toHaveProperty("status");
});

it("server-side apply owns only what it writes, and owns empty lists and maps", async () => {
  const test = await startWith();
  const strings = { type: "object", additionalProperties: { type: "string" } };
  const spec = { type: "object", properties: { list: { type: "array", items: { type: "string" } }, map: strings } };
  await define(test, withSchema({ spec, status: strings }));
  const apply = async (path: string, manager: string, body: object) => {
    const headers = { "content-type": "application/apply-patch+yaml" };
    const answer = await test.send({ method: "PATCH", path: `${path}?fieldManager=${manager}`, headers, body });
    const { metadata } = answer.json() as { metadata: { managedFields?: { manager: string; fieldsV1: object }[] } };
    return { answer: answer.json(), owned: metadata.managedFields?.find((one) => one.manager === manager)?.fieldsV1 };
  };
  const main = await apply(`${widgets}/w`, "a", { ...widget, spec: { list: [], map: {} }, status: { a: "1" } });
  expect(main.answer["spec"]).toEqual({ list: [], map: {} });
  expect(main.owned).toEqual({ "f:spec": { "f:list": {}, "f:map": {} } });
  const labelled = {
    ...widget,
    metadata: { name: "w", labels: { a: "b" } },
    spec: { list: ["x"] },
    status: { b: "2" },
  };
  expect((await apply(`${widgets}/w/status`, "b", labelled)).owned).toEqual({ "f:status": { "f:b": {} } });
  expect((await apply(`${widgets}/w`, "c", { ...widget, spec: { list: ["x"] } })).answer["code"]).toBe(409);

  const condition = {
    type: "Ready",
    status: "False",
    reason: "A",
    message: "",
    lastTransitionTime: "2020-01-01T00:00:00Z",
  };
  const cidr = {
    apiVersion: "networking.k8s.io/v1",
    kind: "ServiceCIDR",
    metadata: { name: "c" },
    spec: { cidrs: ["10.1.0.0/24"] },
  };
  const applied = await apply("/apis/networking.k8s.io/v1/servicecidrs/c", "a", {
    ...cidr,
    status: { conditions: [condition] },
  });
  expect(applied.owned).toEqual({ "f:spec": { "f:cidrs": {} } });
});

it("CEL compares and joins set and map lists by their keys, and estimates a name at 253 characters", async () => {
  const test = await startWith();
  const set = { type: "array", maxItems: 9, "x-kubernetes-list-type": "set", items: { type: "integer" } };
  const entry = { type: "object", required: ["k"], properties: { k: { type: "integer" }, v: { type: "integer" } } };
  const map = { ...set, "x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": ["k"], items: entry };
  const rules = [
    "self.set == [2, 1] && self.set != [1, 1]",
    "(self.set + [2, 3, 3]).size() == 3 && self.set + [3] == [3, 2, 1]",
    "self.maps[0] != [self.maps[0][0], self.maps[0][0]]",
    "(self.maps[0] + self.maps[1]).map(e, e.v) == [1, 5, 6]",
    // Too expensive for a name as long as a request.
    "self.set.all(a, self.set.all(b, self.metadata.name.matches('^[a-z]+$')))",
  ];
  const properties = { set, maps: { type: "array", maxItems: 2, items: map } };
  const defined = await define(
    test,
    withSchema(properties, { "x-kubernetes-validations": rules.map((rule) => ({ rule })) }),
  );
  expect(defined.code, defined.text()).toBe(201);
  const maps = [
    [
      { k: 1, v: 1 },
      { k: 2, v: 2 },
    ],
    [
      { k: 2, v: 5 },
      { k: 3, v: 6 },
    ],
  ];
  expect((await test.post(widgets, { ...widget, set: [1, 3], maps })).code).toBe(422);
  await test.create(widgets, { ...widget, set: [1, 2], maps });
});

it("the audit annotation of policies has the failures of all bindings", async () => {
  const test = await startWith({ flags: auditFlags });
  const spec = {
    matchConstraints: { resourceRules: [ruleFor("", "configmaps")] },
    validations: [{ expression: "false" }],
  };
  await test.create(`${admissionApi}/validatingadmissionpolicies`, { metadata: { name: "p" }, spec });
  for (const name of ["a", "b"])
    await test.create(`${admissionApi}/validatingadmissionpolicybindings`, {
      metadata: { name },
      spec: { policyName: "p", validationActions: ["Audit"] },
    });
  await test.create(configMaps, { metadata: { name: "m" } });
  const failures = test.annotations()["validation.policy.admission.k8s.io/validation_failure"] ?? "";
  expect(JSON.parse(failures)).toMatchObject([{ binding: "a" }, { binding: "b" }]);
});

it("matchLabelKeys of a spread constraint are merged into a new pod's selector", async () => {
  const { create, patch } = await startServer();
  const constraint = {
    maxSkew: 1,
    topologyKey: "zone",
    whenUnsatisfiable: "DoNotSchedule",
    labelSelector: {},
    matchLabelKeys: ["hash", "absent"],
  };
  await create(`${core}/pods`, {
    metadata: { name: "p", labels: { hash: "1" } },
    spec: { containers, topologySpreadConstraints: [constraint] },
  });
  const labelSelector = { matchExpressions: [{ key: "hash", operator: "In", values: ["1"] }] };
  const relabelled = await patch(`${core}/pods/p`, { metadata: { labels: { hash: "2" } } });
  expect(relabelled.json()).toMatchObject({ spec: { topologySpreadConstraints: [{ labelSelector }] } });
});
