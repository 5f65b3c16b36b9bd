// Proves that a deleted CRD leaves neither metric series nor a part of the watch cache behind.
import { createMetrics } from "@keelson/adapters/telemetry";
import type { RequestInfo } from "@keelson/rest";
import { createVirtualClock } from "@keelson/sim";
import { beforeEach, expect, test } from "vitest";
import { createRequestMetrics } from "../filters/request-metrics.ts";
import { define, definitionOf } from "../testing/definitions.ts";
import { createTestServer, type TestServer } from "../testing/test-server.ts";
import { dropUnservedCollections, reconcileDefinitions } from "./definitions.ts";

let api: TestServer;

beforeEach(async () => {
  api = await createTestServer(createVirtualClock(() => new Promise<void>((resolve) => setImmediate(resolve))));
  await define(api, definitionOf("widgets", [{}]));
});

async function deleteDefinition(): Promise<void> {
  const path = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/widgets.example.com";
  await api.send({ method: "DELETE", path });
  for (let pass = 0; pass < 5; pass++) await reconcileDefinitions(api.server);
  expect((await api.send({ path })).code).toBe(404);
}

test("its series are removed, and start again with a new CRD of that name", async () => {
  const metrics = createMetrics();
  const requests = createRequestMetrics(metrics, api.server.kinds);
  const listing = { isResource: true, verb: "list", version: "v1", subresource: "", name: "", namespace: "" };
  const listBoth = (): readonly string[] => {
    requests.record({ ...listing, group: "", resource: "pods" } as RequestInfo, 200, 1);
    requests.record({ ...listing, group: "example.com", resource: "widgets" } as RequestInfo, 200, 1);
    const totals = metrics.expose().matchAll(/^apiserver_request_total.*,resource="(\w+)".* (\d+)$/gm);
    return [...totals].map(([, resource, count]) => `${resource} ${count}`);
  };
  expect(listBoth()).toEqual(["pods 1", "widgets 1"]);
  await deleteDefinition();
  expect(listBoth()).toEqual(["pods 2"]);
  expect(metrics.expose()).not.toContain("widgets");
  await define(api, definitionOf("widgets", [{}]));
  expect(listBoth()).toEqual(["pods 3", "widgets 1"]);
});

test("its collection is dropped, and the next one does not claim to have its history", async () => {
  const { cache } = api.server;
  const before = cache.revision;
  const body = { apiVersion: "example.com/v1", kind: "Widget", metadata: { name: "one" } };
  await api.send({ method: "POST", path: "/apis/example.com/v1/namespaces/default/widgets", body });
  const namesAfterSweep = (): readonly string[] => {
    dropUnservedCollections(api.server);
    return [...cache.collections()].map(({ name }) => name);
  };
  expect(namesAfterSweep()).toContain("example.com/widgets");
  await deleteDefinition();
  expect(namesAfterSweep()).not.toContain("example.com/widgets");
  expect(cache.collection("example.com/widgets").positionAfter(before)).toBeUndefined();
});

test("OpenAPI v2 loses its schema, and the built-in kinds are not encoded again", async () => {
  const accept = "application/com.github.proto-openapi.spec.v2@v1.0+protobuf";
  const get = (etag = "") => api.send({ path: "/openapi/v2", headers: { accept, "if-none-match": etag } });
  const before = await get();
  expect(before.text().includes("com.example.v1.Widget")).toBe(true);
  expect((await get(before.headers["etag"])).code).toBe(304);
  await deleteDefinition();
  const after = await get(before.headers["etag"]);
  expect(["io.k8s.api.core.v1.Pod", "Widget"].map((name) => after.text().includes(name))).toEqual([true, false]);
  expect(after.writes[0] === before.writes[0]).toBe(true);
});
