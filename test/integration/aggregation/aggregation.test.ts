// Tests API aggregation against a running API server: the user is forwarded under the front proxy's certificate,
// discovery is merged, and an extension server that is down or hangs affects only its own clients.
import { createNodeHttpClient } from "@keelson/adapters";
import { encodeBase64, utf8 } from "@keelson/base";
import { createCa, issueCertificate } from "@keelson/pki";
import { createVirtualClock, type VirtualClock } from "@keelson/sim";
import { afterAll, beforeAll, beforeEach, expect, it } from "vitest";
import { runAggregationController } from "../../../services/apiserver/src/aggregation/controller.ts";
import { define, definitionOf } from "../../../services/apiserver/src/testing/definitions.ts";
import {
  createTestServer,
  type TestAnswer,
  type TestRequest,
  type TestServer,
} from "../../../services/apiserver/src/testing/test-server.ts";
import { type AdapterServer, startAdapter } from "./adapter-server.ts";

const services = "/api/v1/namespaces/default/services";
const apiServices = "/apis/apiregistration.k8s.io/v1/apiservices";
const metrics = "/apis/custom.metrics.k8s.io/v1beta2";
const requests = `${metrics}/namespaces/default/pods/*/requests`;

let adapter: AdapterServer;
let identity: { readonly certificate: string; readonly key: string };
let clock: VirtualClock;
let test: TestServer;

beforeAll(async () => {
  const frontProxy = await createCa("front-proxy");
  identity = await issueCertificate(frontProxy, { commonName: "front-proxy-client", usage: ["client"] });
  adapter = await startAdapter("adapter.default.svc", frontProxy.certificate);
});
afterAll(() => adapter.close());
beforeEach(async () => {
  adapter.seen.length = 0;
  adapter.hold = undefined;
  clock = createVirtualClock(() => new Promise<void>((resolve) => setImmediate(resolve)));
  test = await createTestServer(clock, [], createNodeHttpClient(), { frontProxyTls: identity });
  test.server.world.scope.run("aggregation", (scope) => runAggregationController(test.server, scope));
  await clock.advance(1_000);
});

const post = (path: string, body: object): Promise<TestAnswer> => test.send({ method: "POST", path, body });

/** The extension server's complete response. */
async function ask(request: TestRequest): Promise<TestAnswer> {
  const answer = await test.send(request);
  for (let i = 0; i < 1_000 && !answer.ended; i++) await new Promise<void>((resolve) => setTimeout(resolve, 5));
  return answer;
}

/** A Service that leads to a port of this machine, and the APIService that names it. */
async function register(port: number, more: object = {}): Promise<void> {
  const spec = { type: "ExternalName", externalName: "localhost", ports: [{ port }] };
  expect((await post(services, { metadata: { name: "adapter" }, spec })).code).toBe(201);
  const registered = await post(apiServices, {
    metadata: { name: "v1beta2.custom.metrics.k8s.io" },
    spec: {
      group: "custom.metrics.k8s.io",
      version: "v1beta2",
      groupPriorityMinimum: 100,
      versionPriority: 100,
      service: { namespace: "default", name: "adapter", port },
      caBundle: adapter.caBundle,
      ...more,
    },
  });
  expect(registered.code).toBe(201);
}

/** Waits for the Available condition; the extension server responds in real time. */
async function availability(): Promise<Record<string, string>> {
  for (let i = 0; i < 500; i++) {
    await clock.advance(100);
    await new Promise<void>((resolve) => setTimeout(resolve, 5));
    const object = (await test.send({ path: `${apiServices}/v1beta2.custom.metrics.k8s.io` })).json();
    const { conditions } = (object["status"] ?? {}) as { readonly conditions?: readonly Record<string, string>[] };
    if (conditions?.[0] !== undefined) return conditions[0];
  }
  throw new Error("nobody looked after the APIService");
}

it("passes requests on with who asks, under the front proxy's certificate", async () => {
  await register(adapter.port);
  expect(await availability()).toMatchObject({ type: "Available", status: "True", reason: "Passed" });
  const answer = await ask({
    path: `${requests}?labelSelector=app%3Dweb`,
    headers: { authorization: "Bearer secret", "x-remote-user": "mallory", "x-remote-group": "system:masters" },
    user: { commonName: "ann", organizations: ["system:masters", "team a"] },
  });
  expect(answer.json()).toMatchObject({ kind: "MetricValueList", items: [{ value: "15" }] });
  const seen = adapter.seen.at(-1);
  expect(seen).toMatchObject({ path: `${requests}?labelSelector=app%3Dweb`, client: "front-proxy-client" });
  expect(seen?.headers["x-remote-user"]).toEqual(["ann"]);
  expect(seen?.headers["x-remote-group"]).toEqual(["system:masters", "team a", "system:authenticated"]);
  expect(seen?.headers["authorization"]).toBeUndefined();
});

it("asks the authorizer first", async () => {
  await register(adapter.port);
  await availability();
  const before = adapter.seen.length;
  const answer = await test.send({ path: requests, user: { commonName: "eve", organizations: [] } });
  expect([answer.code, adapter.seen.length]).toEqual([403, before]);
});

it("names what other servers serve beside its own", async () => {
  await register(adapter.port);
  await availability();
  const groups = (await test.send({ path: "/apis" })).json()["groups"] as readonly { readonly name: string }[];
  expect(groups.map(({ name }) => name)).toEqual(expect.arrayContaining(["apps", "custom.metrics.k8s.io"]));
  const group = (await test.send({ path: "/apis/custom.metrics.k8s.io" })).json();
  expect(group).toMatchObject({ kind: "APIGroup", versions: [{ version: "v1beta2" }] });
  expect((await ask({ path: metrics })).json()).toMatchObject({ kind: "APIResourceList" });
  const index = (await test.send({ path: "/openapi/v3" })).json()["paths"] as object;
  expect(Object.keys(index)).toContain("apis/custom.metrics.k8s.io/v1beta2");
  expect((await ask({ path: `/openapi/v3${metrics}` })).json()).toMatchObject({ info: { title: "adapter" } });
  const accept = "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList";
  const all = await test.send({ path: "/apis", headers: { accept } });
  expect(all.text()).toContain('"shortNames":["sh"]');
});

it("has an APIService for what it serves itself, as scripts expect", async () => {
  const list = await test.send({ path: apiServices });
  const items = list.json()["items"] as readonly { readonly metadata: { readonly name: string } }[];
  const names = items.map(({ metadata }) => metadata.name);
  expect(names).toEqual(expect.arrayContaining(["v1.", "v1.apps", "v2.autoscaling"]));
  // metrics-server's chart creates it.
  expect(names).not.toContain("v1beta1.metrics.k8s.io");
  expect((await test.send({ path: `${apiServices}/v1.apps` })).json()).toMatchObject({
    status: { conditions: [{ type: "Available", status: "True", reason: "Local" }] },
  });
});

it("registers a deleted local APIService again, of a built-in group and of a CRD's", async () => {
  await define(test, definitionOf("shirts", [{ name: "v1" }]));
  await clock.advance(2_000);
  for (const name of ["v1.example.com", "v1.apps", "v1.example.com"]) {
    const path = `${apiServices}/${name}`;
    expect((await test.send({ method: "DELETE", path })).code).toBe(200);
    await clock.advance(3_000);
    expect((await test.send({ path })).json(), name).toMatchObject({ status: { conditions: [{ reason: "Local" }] } });
  }
});

it("says what is wrong with a server that cannot be used, and serves everything else", async () => {
  await register(9, { service: { namespace: "default", name: "nobody", port: 443 } });
  expect(await availability()).toMatchObject({
    status: "False",
    reason: "ServiceNotFound",
    message: 'service/nobody in "default" is not present',
  });
  const answer = await test.send({ path: requests });
  expect([answer.code, answer.json()["message"]]).toEqual([
    503,
    "the server is currently unable to handle the request",
  ]);
  expect((await test.send({ path: "/apis" })).code).toBe(200);
  expect((await post("/api/v1/namespaces", { metadata: { name: "other" } })).code).toBe(201);
  expect((await test.send({ method: "DELETE", path: "/api/v1/namespaces/other" })).code).toBe(200);
});

it("follows the endpoints of an available server", async () => {
  await register(adapter.port);
  expect(await availability()).toMatchObject({ status: "True" });
  const body = { spec: { type: "ClusterIP", externalName: null } };
  const headers = { "content-type": "application/merge-patch+json" };
  expect((await test.send({ method: "PATCH", path: `${services}/adapter`, headers, body })).code).toBe(200);
  await clock.advance(2_000);
  const { status } = (await test.send({ path: `${apiServices}/v1beta2.custom.metrics.k8s.io` })).json();
  expect(status).toMatchObject({ conditions: [{ status: "False", reason: "MissingEndpoints" }] });
});

it("does not trust a server with another certificate", async () => {
  const other = await createCa("other");
  await register(adapter.port, { caBundle: encodeBase64(utf8(other.certificate)) });
  expect(await availability()).toMatchObject({ status: "False", reason: "FailedDiscoveryCheck" });
});

it("a server that hangs keeps nobody else waiting", async () => {
  await register(adapter.port);
  await availability();
  const released = Promise.withResolvers<void>();
  adapter.hold = released.promise;
  const waiting = Array.from({ length: 120 }, () => test.send({ path: requests }));
  const refused = await Promise.race(waiting);
  expect([refused.code, refused.json()["reason"]]).toEqual([429, "TooManyRequests"]);
  expect((await test.send({ path: services })).code).toBe(200);
  released.resolve();
  const codes = (await Promise.all(waiting)).map(({ code }) => code);
  expect([codes.filter((code) => code === 200).length, codes.filter((code) => code === 429).length]).toEqual([100, 20]);
});
