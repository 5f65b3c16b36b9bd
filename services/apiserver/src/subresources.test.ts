// Tests what the binding, eviction and scale subresources accept. The expected codes are kube-apiserver's.
import { createVirtualClock } from "@keelson/sim";
import { beforeEach, expect, it } from "vitest";
import { createTestServer, type TestServer } from "./testing/test-server.ts";

const pods = "/api/v1/namespaces/default/pods";
const deployments = "/apis/apps/v1/namespaces/default/deployments";
const spec = { containers: [{ name: "web", image: "web:1" }] };
const labels = { app: "web" };
const metadata = { name: "web" };
const scale = { apiVersion: "autoscaling/v1", kind: "Scale", metadata };

let test: TestServer;

async function send(method: string, path: string, body?: object, type = "application/json") {
  const answer = await test.send({ method, path, headers: { "content-type": type }, body: JSON.stringify(body) });
  return { code: answer.code, body: answer.json() };
}

beforeEach(async () => {
  const clock = createVirtualClock(() => new Promise<void>((resolve) => setImmediate(resolve)));
  test = await createTestServer(clock, ["--disable-admission-plugins=ServiceAccount"]);
  await send("POST", pods, { metadata, spec });
  const deployment = { replicas: 2, selector: { matchLabels: labels }, template: { metadata: { labels }, spec } };
  await send("POST", deployments, { metadata, spec: deployment });
});

it.each([
  ["binding", { metadata: {}, target: { name: "node-1" } }],
  ["binding", { metadata: { name: "web", namespace: "other" }, target: { name: "node-1" } }],
  ["eviction", { metadata: {} }],
  ["eviction", { metadata: { name: "other" } }],
])("%s rejects a body that does not name the pod: %j", async (subresource, body) => {
  const before = await send("GET", `${pods}/web`);
  expect((await send("POST", `${pods}/web/${subresource}`, body)).code).toBe(400);
  expect(await send("GET", `${pods}/web`)).toEqual(before);
});

it("a binding ends the pod's nomination", async () => {
  const status = { nominatedNodeName: "node-2" };
  expect((await send("PATCH", `${pods}/web/status`, { status }, "application/merge-patch+json")).code).toBe(200);
  expect((await send("POST", `${pods}/web/binding`, { metadata, target: { name: "node-1" } })).code).toBe(201);
  expect((await send("GET", `${pods}/web`)).body).not.toHaveProperty("status.nominatedNodeName");
});

it.each([
  [{ spec: { replicas: -1 } }, 422],
  [{ metadata: { ...metadata, labels: { app: "not a value" } } }, 422],
  [{ metadata: { ...metadata, uid: "of-an-earlier-deployment" } }, 409],
])("scale rejects %j", async (body, code) => {
  expect((await send("PUT", `${deployments}/web/scale`, { ...scale, ...body })).code).toBe(code);
  expect((await send("GET", `${deployments}/web`)).body).toHaveProperty("spec.replicas", 2);
});

it("an apply to scale competes for the replicas with the workload's managers", async () => {
  const apply = (query: string, replicas: number) =>
    send(
      "PATCH",
      `${deployments}/web/scale?${query}`,
      { ...scale, spec: { replicas } },
      "application/apply-patch+yaml",
    );
  expect((await apply("fieldManager=autoscaler", 3)).code).toBe(409);
  expect((await apply("fieldManager=autoscaler&force=true", 3)).body).toMatchObject({
    kind: "Scale",
    spec: { replicas: 3 },
  });
  expect((await apply("fieldManager=autoscaler", 0)).code).toBe(200);
  expect((await send("GET", `${deployments}/web`)).body).toMatchObject({ spec: { replicas: 0, template: { spec } } });
});

it.each([
  ["DELETE", "web", undefined],
  ["POST", "web/eviction", { metadata }],
])("with marksPodsFirst, %s %s shows watchers an unscheduled pod as terminating", async (method, path, body) => {
  const clock = createVirtualClock(() => new Promise<void>((resolve) => setImmediate(resolve)));
  test = await createTestServer(clock, ["--disable-admission-plugins=ServiceAccount"], undefined, {
    marksPodsFirst: true,
  });
  await send("POST", pods, { metadata, spec });
  const watch = await test.send({ path: `${pods}?watch=true` });
  expect((await send(method, `${pods}/${path}`, body)).code).toBeLessThan(300);
  expect((await send("GET", `${pods}/web`)).code).toBe(404);
  await new Promise((resolve) => setImmediate(resolve));
  const terminating = { metadata: { deletionTimestamp: expect.any(String), deletionGracePeriodSeconds: 0 } };
  expect(watch.events().slice(-2)).toMatchObject([
    { type: "MODIFIED", object: terminating },
    { type: "DELETED", object: terminating },
  ]);
  watch.disconnect();
});
