// Tests that a CustomResourceDefinition makes its resource behave like any other, on every API server, until it is
// deleted.
import { utf8 } from "@keelson/base";
import { createVirtualClock } from "@keelson/sim";
import { beforeEach, describe, expect, it, vi } from "vitest";
import { definitionsResource } from "./catalog/served-kinds.ts";
import { reconcileDefinitions } from "./extensions/definitions.ts";
import { define, definitionOf } from "./testing/definitions.ts";
import { createTestServer, type TestServer } from "./testing/test-server.ts";

const definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
const widgets = "/apis/example.com/v1/namespaces/default/widgets";
const widget = (name: string, spec: object = {}): object => ({
  apiVersion: "example.com/v1",
  kind: "Widget",
  metadata: { name },
  spec,
});

let test: TestServer;
const post = (path: string, body: unknown) => test.send({ method: "POST", path, body });
const patch = (path: string, body: unknown, type = "merge-patch+json") =>
  test.send({ method: "PATCH", path, body, headers: { "content-type": `application/${type}` } });

beforeEach(async () => {
  test = await createTestServer(createVirtualClock(() => new Promise<void>((resolve) => setImmediate(resolve))));
});

describe("a definition", () => {
  it("gets its names and is established", async () => {
    expect((await define(test, definitionOf("widgets", [{}]))).code).toBe(201);
    const { status } = (await test.send({ path: `${definitions}/widgets.example.com` })).json();
    expect(status).toMatchObject({
      acceptedNames: { plural: "widgets", singular: "widget", kind: "Widget", listKind: "WidgetList" },
      conditions: [
        { type: "NamesAccepted", status: "True", reason: "NoConflicts" },
        { type: "Established", status: "True", reason: "InitialNamesAccepted" },
      ],
      storedVersions: ["v1"],
    });
  });

  it("whose names another one has is not served", async () => {
    await define(test, definitionOf("widgets", [{}]));
    const names = { plural: "gadgets", kind: "Widget", shortNames: ["widget"] };
    await define(test, definitionOf("gadgets", [{}], { names }));
    const { status } = (await test.send({ path: `${definitions}/gadgets.example.com` })).json();
    expect(status).toMatchObject({
      conditions: [
        {
          type: "NamesAccepted",
          status: "False",
          reason: "ListKindConflict",
          message: '"WidgetList" is already in use',
        },
        { type: "Established", status: "False", reason: "NotAccepted", message: "not all names are accepted" },
      ],
    });
    expect((await test.send({ path: "/apis/example.com/v1/gadgets" })).code).toBe(404);
  });

  it("gets its names once the one that had them is gone", async () => {
    await define(test, definitionOf("widgets", [{}]));
    await define(test, definitionOf("gadgets", [{}], { names: { plural: "gadgets", kind: "Widget" } }));
    await reconcileDefinitions(test.server);
    await test.send({ method: "DELETE", path: `${definitions}/widgets.example.com` });
    await reconcileDefinitions(test.server);
    expect((await test.send({ path: "/apis/example.com/v1/gadgets" })).code).toBe(200);
  });

  it("is not parsed again when another one is created, even if the cache has kept only its bytes", async () => {
    await define(test, definitionOf("widgets", [{}]));
    await reconcileDefinitions(test.server);
    const { objects } = test.server.cache.collection(definitionsResource);
    const reads = Array.from(objects.range(new Uint8Array(0), undefined), ([, cached]) => {
      cached.shrink();
      return vi.spyOn(cached, "object", "get");
    });
    await define(test, definitionOf("gadgets", [{}]));
    expect((await test.send({ path: "/apis/example.com/v1/gadgets" })).code).toBe(200);
    expect(reads).not.toHaveLength(0);
    for (const read of reads) expect(read).not.toHaveBeenCalled();
  });

  it("is in all forms of discovery", async () => {
    await define(test, definitionOf("widgets", [{ subresources: { status: {} } }]));
    expect((await test.send({ path: "/apis/example.com/v1" })).json()).toMatchObject({
      resources: [
        { name: "widgets", singularName: "widget", namespaced: true, kind: "Widget" },
        { name: "widgets/status", verbs: ["get", "patch", "update"] },
      ],
    });
    const accept = "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList";
    const { items } = (await test.send({ path: "/apis", headers: { accept } })).json();
    expect(items).toContainEqual(
      expect.objectContaining({ metadata: { name: "example.com", creationTimestamp: null } }),
    );
  });

  it("goes after all objects of its resource, those with finalizers included", async () => {
    await define(test, definitionOf("widgets", [{}]));
    await post(widgets, widget("a"));
    await post(widgets, { ...widget("b"), metadata: { name: "b", finalizers: ["example.com/hold"] } });
    await test.send({ method: "DELETE", path: `${definitions}/widgets.example.com` });
    expect((await post(widgets, widget("c"))).code).toBe(403);
    expect(await reconcileDefinitions(test.server)).toBe(false);
    expect((await test.send({ path: `${definitions}/widgets.example.com` })).json()).toMatchObject({
      metadata: { finalizers: ["customresourcecleanup.apiextensions.k8s.io"] },
      status: { conditions: [{}, {}, { type: "Terminating", status: "True" }] },
    });
    expect((await test.send({ path: `${widgets}/a` })).code).toBe(404);
    await test.store.delete(
      "/registry/example.com/widgets/default/b",
      Number((await test.store.get("/registry/example.com/widgets/default/b")).entry?.modRevision),
    );
    expect(await reconcileDefinitions(test.server)).toBe(true);
    expect((await test.send({ path: `${definitions}/widgets.example.com` })).code).toBe(404);
    expect((await test.send({ path: widgets })).code).toBe(404);
  });
});

it("a version in which objects are stored stays, unless somebody says that none is left", async () => {
  const path = `${definitions}/widgets.example.com`;
  await define(test, definitionOf("widgets", [{ name: "v1" }, { name: "v2" }]));
  const { spec } = (await test.send({ path })).json() as { spec: { versions: { name: string; storage: boolean }[] } };
  const versions = spec.versions.map((version) => ({ ...version, storage: version.name === "v2" }));
  expect((await patch(path, { spec: { versions } })).json()).toMatchObject({
    status: { storedVersions: ["v1", "v2"] },
  });
  const onlyNew = { spec: { versions: versions.filter(({ name }) => name === "v2") } };
  expect((await patch(path, onlyNew)).json()).toMatchObject({
    message: expect.stringContaining('status.storedVersions[0]: Invalid value: "v1": missing from spec.versions'),
  });
  expect((await patch(`${path}/status`, { status: { storedVersions: ["v2"] } })).code).toBe(200);
  expect((await patch(path, onlyNew)).code).toBe(200);
});

it.each([
  "no json",
  "{}",
  '{"metadata":{"name":"x"},"spec":{"versions":[null],"names":null}}',
  '{"spec":{"versions":1}}',
])("%s in the place of a definition harms nobody", async (value) => {
  await test.store.create("/registry/apiextensions.k8s.io/customresourcedefinitions/x", utf8(value));
  expect((await define(test, definitionOf("widgets", [{}]))).code).toBe(201);
  expect((await post(widgets, widget("a"))).code).toBe(201);
});

describe("a custom resource", () => {
  beforeEach(() => define(test, definitionOf("widgets", [{}])));

  it("is created, read, listed, changed and deleted", async () => {
    expect((await post(widgets, widget("a", { size: 1 }))).code).toBe(201);
    expect((await post(widgets, widget("a"))).json()).toMatchObject({
      message: 'widgets.example.com "a" already exists',
    });
    expect((await patch(`${widgets}/a`, { spec: { size: 2 } })).json()).toMatchObject({ spec: { size: 2 } });
    expect((await patch(`${widgets}/a`, {}, "strategic-merge-patch+json")).code).toBe(415);
    expect((await test.send({ path: "/apis/example.com/v1/widgets" })).json()).toMatchObject({
      kind: "WidgetList",
      apiVersion: "example.com/v1",
      // Clients without a schema read the type from each item.
      items: [
        { apiVersion: "example.com/v1", kind: "Widget", metadata: { name: "a", generation: 2 }, spec: { size: 2 } },
      ],
    });
    expect((await test.store.get("/registry/example.com/widgets/default/a")).entry).toBeDefined();
    expect((await test.send({ method: "DELETE", path: `${widgets}/a` })).json()).toMatchObject({ status: "Success" });
  });

  it("is watched", async () => {
    const watch = await test.send({ path: `${widgets}?watch=true` });
    await post(widgets, widget("a"));
    await new Promise<void>((resolve) => setImmediate(resolve));
    expect(watch.events()).toMatchObject([{ type: "ADDED", object: { kind: "Widget", metadata: { name: "a" } } }]);
    watch.disconnect();
  });

  it("delivers the deletion of every object to a watch when its definition is deleted", async () => {
    const names = ["a", "b", "c", "d"];
    for (const name of names) await post(widgets, widget(name));
    const watch = await test.send({ path: `${widgets}?watch=true` });
    await test.send({ method: "DELETE", path: `${definitions}/widgets.example.com` });
    await reconcileDefinitions(test.server);
    await expect.poll(() => watch.events().filter((event) => event["type"] === "DELETED").length).toBe(names.length);
    watch.disconnect();
  });

  it("counts changes of a status without an endpoint, and ends its watches when its definition changes", async () => {
    await post(widgets, widget("a"));
    expect((await patch(`${widgets}/a`, { status: { ready: true } })).json()).toMatchObject({
      metadata: { generation: 2 },
    });
    const watch = await test.send({ path: `${widgets}?watch=true` });
    await patch(`${definitions}/widgets.example.com`, { spec: { names: { shortNames: ["wd"] } } });
    await reconcileDefinitions(test.server);
    await post(widgets, widget("b"));
    await new Promise<void>((resolve) => setImmediate(resolve));
    expect(watch.ended).toBe(true);
  });
});

describe("a definition says", () => {
  const size = { type: "integer", default: 1 };
  const ports = {
    type: "array",
    items: { type: "object", properties: { name: { type: "string", default: "http" }, port: { type: "integer" } } },
    "x-kubernetes-list-type": "map",
    "x-kubernetes-list-map-keys": ["name"],
  };
  const spec = { type: "object", properties: { size, color: { type: "string" }, ports }, default: {} };
  const status = { type: "object", properties: { size: { type: "integer" }, selector: { type: "string" } } };
  const version = {
    schema: { openAPIV3Schema: { type: "object", properties: { spec, status } } },
    subresources: {
      status: {},
      scale: {
        specReplicasPath: ".spec.size",
        statusReplicasPath: ".status.size",
        labelSelectorPath: ".status.selector",
      },
    },
    additionalPrinterColumns: [{ name: "Size", type: "integer", jsonPath: ".spec.size" }],
    selectableFields: [{ jsonPath: ".spec.color" }],
  } as const;
  beforeEach(() => define(test, definitionOf("widgets", [version as never])));

  it("which fields there are, their defaults and their types", async () => {
    const made = await post(`${widgets}?fieldValidation=Warn`, { ...widget("a"), spec: { colour: "red" } });
    expect(made.headers["warning"]).toBe('299 - "unknown field \\"spec.colour\\""');
    expect(made.json()["spec"]).toEqual({ size: 1 });
    expect((await post(`${widgets}?fieldValidation=Strict`, widget("b", { colour: "red" }))).json()).toMatchObject({
      message:
        'Widget in version "v1" cannot be handled as a Widget: strict decoding error: unknown field "spec.colour"',
    });
    expect((await post(widgets, widget("b", { size: "large" }))).json()).toMatchObject({
      code: 422,
      message: expect.stringContaining(
        'spec.size: Invalid value: "string": spec.size in body must be of type integer: "string"',
      ),
    });
  });

  it("what status and scale are", async () => {
    await post(widgets, { ...widget("a"), status: { size: 9 } });
    const reported = await patch(`${widgets}/a/status`, { spec: { size: 5 }, status: { size: 3, selector: "a=b" } });
    expect(reported.json()).toMatchObject({ metadata: { generation: 1 }, spec: { size: 1 }, status: { size: 3 } });
    expect((await patch(`${widgets}/a/scale`, { spec: { replicas: 4 } })).json()).toMatchObject({
      kind: "Scale",
      spec: { replicas: 4 },
      status: { replicas: 3, selector: "a=b" },
    });
    expect((await test.send({ path: `${widgets}/a` })).json()).toMatchObject({
      metadata: { generation: 2 },
      spec: { size: 4 },
    });
  });

  it("its columns and what it is selected by", async () => {
    await post(widgets, widget("a", { color: "red" }));
    await post(widgets, widget("b", { color: "blue", size: 2 }));
    const accept = "application/json;as=Table;v=v1;g=meta.k8s.io,application/json";
    const table = await test.send({ path: `${widgets}?fieldSelector=spec.color%3Dblue`, headers: { accept } });
    expect(table.json()).toMatchObject({
      columnDefinitions: [{ name: "Name" }, { name: "Size", type: "integer" }],
      rows: [{ cells: ["b", 2] }],
    });
    expect((await test.send({ path: `${widgets}?fieldSelector=spec.size%3D2` })).json()).toMatchObject({
      message: "field label not supported: spec.size",
    });
  });

  it("how lists merge in server-side apply", async () => {
    const apply = (manager: string, port: object) =>
      patch(`${widgets}/a?fieldManager=${manager}`, widget("a", { ports: [port] }), "apply-patch+yaml");
    // The key of the first item is its default.
    await apply("one", { port: 79 });
    await apply("one", { port: 80 });
    expect((await apply("two", { name: "admin", port: 81 })).json()).toMatchObject({
      spec: { ports: [{ name: "http" }, { name: "admin" }] },
    });
    expect((await apply("two", { name: "http", port: 8080 })).json()).toMatchObject({
      message: 'Apply failed with 1 conflict: conflict with "one": .spec.ports[name="http"].port',
    });
  });

  it("which fields can be applied, its metadata's too", async () => {
    const misspelt = { ...widget("a", { colour: "red" }), metadata: { name: "a", label: {} } };
    const path = `${widgets}/a?fieldManager=one&fieldValidation=Ignore`;
    expect((await patch(path, misspelt, "apply-patch+yaml")).json()).toMatchObject({
      code: 400,
      message: expect.stringMatching(/\.metadata\.label: field not declared.*\n.*\.spec\.colour: field not declared/),
    });
  });
});

it("a resource within a resource says what it is, and has metadata like any other", async () => {
  const inner = {
    type: "object",
    "x-kubernetes-embedded-resource": true,
    "x-kubernetes-preserve-unknown-fields": true,
  } as const;
  const schema = { openAPIV3Schema: { type: "object", properties: { spec: inner } } };
  await define(test, definitionOf("widgets", [{ schema }]));
  const spec = { apiVersion: "v1", kind: "Pod", metadata: { name: "p", nonsense: 1 }, free: 2 };
  expect((await post(widgets, widget("a", spec))).json()).toMatchObject({
    spec: { metadata: { name: "p" }, free: 2 },
  });
  expect((await post(widgets, widget("b", { metadata: {} }))).json()).toMatchObject({
    message: expect.stringContaining("spec.apiVersion: Required value"),
  });
});

it("a custom resource is in OpenAPI, and no document of others changes", async () => {
  const hashes = async (): Promise<Record<string, unknown>> =>
    (await test.send({ path: "/openapi/v3" })).json()["paths"] as Record<string, unknown>;
  const before = await hashes();
  const properties = { spec: { type: "object", description: "What it is.", nullable: true } } as const;
  await define(test, definitionOf("widgets", [{ schema: { openAPIV3Schema: { type: "object", properties } } }]));
  const { "apis/example.com/v1": own, ...others } = await hashes();
  expect(others).toEqual(before);
  expect(own).toBeDefined();
  const schema = { properties: { spec: { description: "What it is." }, metadata: {} } };
  expect((await test.send({ path: "/openapi/v3/apis/example.com/v1" })).json()).toMatchObject({
    components: { schemas: { "com.example.v1.Widget": schema, "com.example.v1.WidgetList": {} } },
  });
  const definitions = async () => (await test.send({ path: "/openapi/v2" })).json()["definitions"] as object;
  expect(await definitions()).toMatchObject({ "com.example.v1.Widget": schema });
  const anything = { type: "object", "x-kubernetes-preserve-unknown-fields": true } as const;
  await define(test, definitionOf("gadgets", [{ schema: { openAPIV3Schema: anything } }]));
  const gvk = [{ group: "example.com", version: "v1", kind: "Gadget" }];
  // If any field were listed, clients would reject all others.
  expect(await definitions()).toHaveProperty(["com.example.v1.Gadget"], {
    type: "object",
    "x-kubernetes-group-version-kind": gvk,
  });
});
