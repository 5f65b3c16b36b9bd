// Tests that a webhook behind a Service is called at a ready endpoint, using the Service's DNS name.
import { utf8 } from "@keelson/base";
import type { ClientTls, HttpClient, HttpClientRequest } from "@keelson/ports";
import { createVirtualClock } from "@keelson/sim";
import { beforeEach, expect, it } from "vitest";
import { createTestServer, type TestServer } from "../testing/test-server.ts";

const core = "/api/v1/namespaces/default";
// "-----BEGIN CERTIFICATE-----"
const caBundle = "LS0tLS1CRUdJTiBDRVJUSUZJQ0FURS0tLS0t";

let test: TestServer;
let asked: { readonly url: string; readonly tls: ClientTls | undefined; readonly request: HttpClientRequest }[];

beforeEach(async () => {
  asked = [];
  const http: HttpClient = {
    origin: (url, tls) => ({
      request: async (request) => {
        asked.push({ url, tls, request });
        const body = (async function* () {
          yield utf8("{}");
        })();
        return { status: 200, headers: {}, body, cancel: () => undefined };
      },
      upgrade: () => Promise.reject(new Error("nobody asks to leave HTTP here")),
      close: () => undefined,
    }),
  };
  const clock = createVirtualClock(() => new Promise<void>((resolve) => setImmediate(resolve)));
  test = await createTestServer(clock, [], http);
  await post(`${core}/services`, { metadata: { name: "hook" }, spec: { ports: [{ name: "web", port: 443 }] } });
  const service = { name: "hook", namespace: "default", path: "/check" };
  const rules = [{ operations: ["*"], apiGroups: [""], apiVersions: ["v1"], resources: ["configmaps"] }];
  const webhook = { name: "a.example.com", rules, sideEffects: "None", admissionReviewVersions: ["v1"] };
  await post("/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations", {
    metadata: { name: "v" },
    webhooks: [{ ...webhook, clientConfig: { service, caBundle } }],
  });
});

const post = async (path: string, body: object): Promise<Record<string, unknown>> =>
  (await test.send({ method: "POST", path, body })).json();

it("a ready endpoint is asked, with the name that its certificate is for", async () => {
  await post("/apis/discovery.k8s.io/v1/namespaces/default/endpointslices", {
    metadata: { name: "hook-1", labels: { "kubernetes.io/service-name": "hook" } },
    addressType: "IPv4",
    ports: [{ name: "web", port: 8443, protocol: "TCP" }],
    endpoints: [
      { addresses: ["10.1.0.8"], conditions: { ready: false } },
      { addresses: ["10.1.0.9"], conditions: { ready: true } },
    ],
  });
  const answer = await post(`${core}/configmaps`, { metadata: { name: "a" } });
  expect(answer["message"]).toContain("received invalid webhook response: webhook response was absent");
  expect(asked).toHaveLength(1);
  expect(asked[0]).toMatchObject({
    url: "https://10.1.0.9:8443",
    tls: { ca: "-----BEGIN CERTIFICATE-----" },
    request: { method: "POST", target: "/check?timeout=10s", headers: { host: "hook.default.svc:443" } },
  });
});

it("Endpoints that a person wrote count, and without any the webhook cannot be asked", async () => {
  const subsets = (ip: string): object => ({
    subsets: [{ addresses: [{ ip }], ports: [{ name: "web", port: 9443 }] }],
  });
  await post(`${core}/endpoints`, { metadata: { name: "hook" }, ...subsets("10.1.0.7") });
  await post(`${core}/configmaps`, { metadata: { name: "a" } });
  expect(asked.map(({ url }) => url)).toEqual(["https://10.1.0.7:9443"]);
  await test.send({ method: "DELETE", path: `${core}/endpoints/hook` });
  const refused = await post(`${core}/configmaps`, { metadata: { name: "a" } });
  expect(refused["message"]).toContain('no endpoints available for service "hook"');
});

it("an ExternalName Service needs no ports: the caller's is used", async () => {
  await test.send({ method: "DELETE", path: `${core}/services/hook` });
  await post(`${core}/services`, {
    metadata: { name: "hook" },
    spec: { type: "ExternalName", externalName: "hook.test" },
  });
  await post(`${core}/configmaps`, { metadata: { name: "a" } });
  expect(asked.map(({ url }) => url)).toEqual(["https://hook.test:443"]);
});
