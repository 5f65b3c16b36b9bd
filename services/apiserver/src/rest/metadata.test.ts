// Proves how the generic verbs treat the metadata that clients may not set freely.
import { createVirtualClock } from "@keelson/sim";
import { beforeEach, expect, it } from "vitest";
import { createTestServer, type TestAnswer, type TestServer } from "../testing/test-server.ts";

const maps = "/api/v1/namespaces/default/configmaps";
let test: TestServer;

beforeEach(async () => {
  test = await createTestServer(createVirtualClock(async () => undefined));
  await test.send({ method: "POST", path: maps, body: { metadata: { name: "a" } } });
});

const patch = (body: object): Promise<TestAnswer> =>
  test.send({ method: "PATCH", path: `${maps}/a`, headers: { "content-type": "application/merge-patch+json" }, body });

it.each([
  [{ metadata: { deletionTimestamp: "2020-02-02T02:02:02Z" } }, "metadata.deletionTimestamp"],
  [{ metadata: { deletionGracePeriodSeconds: 1 } }, "metadata.deletionGracePeriodSeconds"],
  [{ data: { size: 1 } }, "patch"],
])("the patch %j is invalid", async (body, field) => {
  expect((await patch(body)).json()).toMatchObject({ code: 422, details: { causes: [{ field }] } });
});

it("an update names its object", async () => {
  expect((await test.send({ method: "PUT", path: `${maps}/a`, body: { metadata: {} } })).code).toBe(400);
});

it("a repeated owner is dropped with a warning", async () => {
  const owner = { apiVersion: "v1", kind: "Pod", name: "p", uid: "u" };
  const answer = await patch({ metadata: { ownerReferences: [owner, owner] } });
  expect(answer.json()).toMatchObject({ metadata: { ownerReferences: [owner] } });
  expect(answer.headers["warning"]).toContain("duplicate UID(s) observed: u");
});

it("a pod with the longest grace period can be deleted", async () => {
  const pods = "/api/v1/namespaces/default/pods";
  await test.send({
    method: "POST",
    path: "/api/v1/namespaces/default/serviceaccounts",
    body: { metadata: { name: "default" } },
  });
  const spec =
    '{"nodeName":"n","terminationGracePeriodSeconds":9223372036854775807,"containers":[{"name":"c","image":"i"}]}';
  await test.send({ method: "POST", path: pods, body: `{"metadata":{"name":"a"},"spec":${spec}}` });
  expect((await test.send({ method: "DELETE", path: `${pods}/a` })).code).toBe(200);
  await test.send({ method: "DELETE", path: `${pods}/a?gracePeriodSeconds=0` });
  expect((await test.send({ path: `${pods}/a` })).code).toBe(404);
});

it("the writer of an update does not own what the server allocates", async () => {
  const services = "/api/v1/namespaces/default/services";
  await test.send({
    method: "POST",
    path: services,
    body: { metadata: { name: "a" }, spec: { ports: [{ port: 80 }] } },
  });
  const headers = { "content-type": "application/merge-patch+json" };
  const answer = await test.send({
    method: "PATCH",
    path: `${services}/a`,
    headers,
    body: { spec: { type: "NodePort" } },
  });
  expect(answer.text()).toContain('"nodePort":');
  expect(answer.text()).not.toContain('"f:nodePort"');
});
