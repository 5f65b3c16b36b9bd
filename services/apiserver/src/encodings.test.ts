// Proves that responses come in protobuf wherever upstream's do, and that every int64 survives every encoding.
import { decodeProtobuf, encodeProtobufObject, openProtobuf, parseYaml } from "@keelson/api";
import { concatBytes, must, text, utf8 } from "@keelson/base";
import { createNodeClock } from "@keelson/adapters/node";
import { beforeEach, expect, it } from "vitest";
import { readSnapshot } from "./cache/feeder.ts";
import { listObjectsAtOnce } from "./limits.ts";
import { define } from "./testing/definitions.ts";
import { createTestServer, type TestAnswer, type TestServer } from "./testing/test-server.ts";

const protobuf = "application/vnd.kubernetes.protobuf";
const headers = { accept: protobuf };
const maps = "/api/v1/namespaces/default/configmaps";
const crds = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
const widgets = "/apis/example.com/v1/namespaces/default/widgets";
const open = { type: "object", "x-kubernetes-preserve-unknown-fields": true };

let test: TestServer;
beforeEach(async () => {
  test = await createTestServer(createNodeClock(), ["--disable-admission-plugins=ServiceAccount"]);
});

function decoded(answer: TestAnswer, definition: string): unknown {
  expect(answer.headers["content-type"]).toContain(protobuf);
  const envelope = openProtobuf(concatBytes(answer.writes));
  return envelope.ok ? decodeProtobuf(definition, envelope.value.raw) : envelope;
}

function crdWith(schema: object): Record<string, unknown> {
  const version = { name: "v1", served: true, storage: true, schema: { openAPIV3Schema: schema } };
  const spec = {
    group: "example.com",
    scope: "Namespaced",
    names: { plural: "widgets", kind: "Widget" },
    versions: [version],
  };
  return {
    apiVersion: "apiextensions.k8s.io/v1",
    kind: "CustomResourceDefinition",
    metadata: { name: "widgets.example.com" },
    spec,
  };
}

it.each([2, listObjectsAtOnce + 1])("a list of %i is the same in protobuf as in JSON", async (count) => {
  for (let i = 0; i < count; i++) {
    const object = { apiVersion: "v1", kind: "ConfigMap", metadata: { name: `m${i}`, namespace: "default" } };
    await test.store.create(`/registry/configmaps/default/m${i}`, utf8(JSON.stringify(object)));
  }
  const { metadata, items } = (await test.send({ path: maps })).json();
  expect(items).toHaveLength(count);
  const list = await test.send({ path: maps, headers });
  expect(decoded(list, "core.v1.ConfigMapList")).toEqual({ ok: true, value: { metadata, items } });
});

it.each([0, 2, listObjectsAtOnce + 1])(
  "a list of %i is the same in YAML, as a table and as metadata",
  async (count) => {
    for (let i = 0; i < count; i++) {
      const metadata = { name: `m${i}`, namespace: "default", labels: { on: "yes" } };
      const object = { apiVersion: "v1", kind: "ConfigMap", metadata, data: { lines: " one\n\ntwo\n\n" } };
      await test.store.create(`/registry/configmaps/default/m${i}`, utf8(JSON.stringify(object)));
    }
    const whole = (await test.send({ path: maps })).json();
    const inForm = (accept: string) => test.send({ path: maps, headers: { accept } });
    const items = (whole["items"] as { metadata: { name: string } }[]).map(({ metadata }) => ({ metadata }));

    const yaml = await inForm("application/yaml");
    expect(yaml.headers["content-type"]).toBe("application/yaml");
    expect(parseYaml(text(concatBytes(yaml.writes)))).toMatchObject({ ok: true, value: whole });
    expect(yaml.writes.length > 1).toBe(count > listObjectsAtOnce);

    const partial = await inForm("application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1");
    expect(partial.json()).toMatchObject({ kind: "PartialObjectMetadataList", metadata: whole["metadata"], items });

    const table = await inForm("application/json;as=Table;g=meta.k8s.io;v=v1");
    expect(table.json()).toMatchObject({
      kind: "Table",
      metadata: whole["metadata"],
      columnDefinitions: [{ name: "Name" }, { name: "Data" }, { name: "Age" }],
      rows: items.map((object) => ({ cells: [object.metadata.name, 1, expect.any(String)], object })),
    });
  },
);

it("errors, deletions, metadata and discovery are protobuf too", async () => {
  await test.send({ method: "POST", path: maps, body: { metadata: { name: "a" } } });
  const accept = `${protobuf};as=PartialObjectMetadataList;g=meta.k8s.io;v=v1`;
  const partial = await test.send({ path: maps, headers: { accept } });
  expect(decoded(partial, "meta.v1.PartialObjectMetadataList")).toMatchObject({
    value: { items: [{ metadata: { name: "a" } }] },
  });
  const remove = async (): Promise<unknown> =>
    decoded(await test.send({ method: "DELETE", path: `${maps}/a`, headers }), "meta.v1.Status");
  expect(await remove()).toMatchObject({ value: { status: "Success" } });
  expect(await remove()).toMatchObject({ value: { reason: "NotFound" } });
  const aggregated = await test.send({
    path: "/api",
    headers: { accept: `${protobuf};g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList` },
  });
  expect(decoded(aggregated, "apidiscovery.v2.APIGroupDiscoveryList")).toMatchObject({
    value: { items: [{ versions: [{ version: "v1" }] }] },
  });
  const discovery = await test.send({ path: "/apis/apps/v1", headers });
  expect(decoded(discovery, "meta.v1.APIResourceList")).toMatchObject({ value: { groupVersion: "apps/v1" } });
});

it("a write whose response cannot be encoded has no effect", async () => {
  await define(test, crdWith(open));
  const body = { apiVersion: "example.com/v1", kind: "Widget", metadata: { name: "a" } };
  expect((await test.send({ method: "POST", path: widgets, headers, body })).code).toBe(406);
  expect((await test.send({ path: `${widgets}/a` })).code).toBe(404);
});

it("nested schemas of a CRD are decoded like the others", async () => {
  const nested = (items: object): object => ({ type: "object", properties: { list: { type: "array", items } } });
  const choice = { type: "string", nullable: true, enum: ["a", null] };
  // Go writes the zero value of every field that is not a pointer.
  const crd = crdWith(nested({ ...choice, id: "", uniqueItems: false }));
  const body = must(
    encodeProtobufObject("apiextensions.v1.CustomResourceDefinition", crd),
    "a CRD has a protobuf form",
  );
  const made = await test.send({
    method: "POST",
    path: `${crds}?dryRun=All`,
    headers: { "content-type": protobuf },
    body,
  });
  expect((made.json()["spec"] as { versions: unknown }).versions).toEqual(
    (crdWith(nested(choice))["spec"] as { versions: unknown }).versions,
  );

  const invalid = crdWith(nested({ type: "string", required: true }));
  expect((await test.send({ method: "POST", path: crds, body: invalid })).code).toBe(400);
  // An earlier release stored it.
  await test.store.create(
    "/registry/apiextensions.k8s.io/customresourcedefinitions/widgets.example.com",
    utf8(JSON.stringify(invalid)),
  );
  const patch = {
    method: "PATCH",
    headers: { "content-type": "application/merge-patch+json" },
    body: { metadata: { labels: { a: "b" } } },
  };
  expect((await test.send({ ...patch, path: `${crds}/widgets.example.com` })).code).toBe(200);
});

it.each([
  ["application/merge-patch+json", '{"spec":{"b":-9223372036854775808}}'],
  ["application/json-patch+json", '[{"op":"add","path":"/spec/b","value":-9223372036854775808}]'],
  [
    "application/apply-patch+yaml",
    "apiVersion: example.com/v1\nkind: Widget\nspec:\n  b: -9223372036854775808\nmetadata: {name: a}",
  ],
])("an int64 survives create, %s, get, list and watch", async (type, body) => {
  await define(test, crdWith(open));
  const watch = await test.send({ path: `${widgets}?watch=true` });
  const widget =
    '{"apiVersion":"example.com/v1","kind":"Widget","metadata":{"name":"a"},"spec":{"a":1700000000123456789}}';
  await test.send({ method: "POST", path: widgets, body: widget });
  await test.send({ method: "PATCH", path: `${widgets}/a?fieldManager=m`, headers: { "content-type": type }, body });
  const spec = '"spec":{"a":1700000000123456789,"b":-9223372036854775808}';
  await expect.poll(() => watch.text()).toContain(spec);
  // A server that starts now reads the object from its stored bytes.
  const { entries, revision } = await readSnapshot(test.store);
  test.server.cache.reset(entries, revision);
  for (const path of [widgets, `${widgets}/a`]) expect((await test.send({ path })).text()).toContain(spec);
  const yaml = await test.send({ path: `${widgets}/a`, headers: { accept: "application/yaml" } });
  expect(yaml.text()).toContain("a: 1700000000123456789\n  b: -9223372036854775808\n");
});

it("an int64 of a built-in kind is exact in protobuf", async () => {
  const tolerations = '[{"operator":"Exists","effect":"NoExecute","tolerationSeconds":9223372036854775806}]';
  const body = `{"metadata":{"name":"a"},"spec":{"containers":[{"name":"c","image":"i"}],"tolerations":${tolerations}}}`;
  const made = await test.send({ method: "POST", path: "/api/v1/namespaces/default/pods", headers, body });
  expect(decoded(made, "core.v1.Pod")).toMatchObject({
    value: { spec: { tolerations: [{ tolerationSeconds: 2n ** 63n - 2n }] } },
  });
});

it.each(["[]", "null", "1"])("the merge patch %s does not empty the object", async (body) => {
  await test.send({ method: "POST", path: maps, body: { metadata: { name: "a" }, data: { a: "b" } } });
  const patched = await test.send({
    method: "PATCH",
    path: `${maps}/a`,
    headers: { "content-type": "application/merge-patch+json" },
    body,
  });
  expect(patched.code).toBe(400);
});
