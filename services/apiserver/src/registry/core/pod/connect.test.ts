// Tests that proxied requests go to the right address, without the client's credentials, and never to the API server
// itself.
import { utf8 } from "@keelson/base";
import type { HttpClient, HttpClientRequest, HttpHeaders } from "@keelson/ports";
import { createVirtualClock } from "@keelson/sim";
import { beforeEach, expect, it } from "vitest";
import { createTestServer, type TestServer } from "../../../testing/test-server.ts";

const core = "/api/v1/namespaces/default";
let test: TestServer;
let asked: { readonly url: string; readonly request: HttpClientRequest }[];
let answer: { readonly status: number; readonly headers: HttpHeaders; readonly body: string };

beforeEach(async () => {
  asked = [];
  answer = { status: 200, headers: { "content-type": "text/plain" }, body: "here" };
  const http: HttpClient = {
    origin: (url) => ({
      request: async (request) => {
        asked.push({ url, request });
        const body = (async function* () {
          yield utf8(answer.body);
        })();
        return { status: answer.status, headers: answer.headers, body, cancel: () => undefined };
      },
      upgrade: () => Promise.reject(new Error("nobody asks to leave HTTP here")),
      close: () => undefined,
    }),
  };
  const clock = createVirtualClock(() => new Promise<void>((resolve) => setImmediate(resolve)));
  test = await createTestServer(clock, [], http, { kubeletTls: { ca: "the kubelets' CA" } });
  await node("n1", "containerd://1.6", "10.0.0.1");
  await pod("web", "n1", "10.1.0.7");
});

const write = async (method: string, path: string, body: unknown) =>
  expect((await test.send({ method, path, body })).code).toBeLessThan(300);

async function node(name: string, containerRuntimeVersion: string, address: string): Promise<void> {
  const status = { nodeInfo: { containerRuntimeVersion }, addresses: [{ type: "InternalIP", address }] };
  await write("POST", "/api/v1/nodes", { metadata: { name } });
  await write("PUT", `/api/v1/nodes/${name}/status`, { metadata: { name }, status });
}

async function pod(name: string, nodeName: string, podIP: string): Promise<void> {
  const containers = [{ name: "c", image: "i", ports: [{ containerPort: 8080 }] }];
  const spec = { nodeName, containers };
  await write("POST", `${core}/serviceaccounts`, { metadata: { name: "default" } }).catch(() => undefined);
  await write("POST", `${core}/pods`, { metadata: { name }, spec });
  await write("PUT", `${core}/pods/${name}/status`, { metadata: { name }, status: { podIP } });
}

const goes = async (path: string): Promise<string | number> => {
  const { code } = await test.send({ path });
  const last = asked.pop();
  return last === undefined ? code : `${last.url}${last.request.target}`;
};

it("a pod is reached at its first port, or at the one that is named", async () => {
  expect(await goes(`${core}/pods/web/proxy/a%20b?c=d&resourceVersion=x`)).toBe(
    "http://10.1.0.7:8080/a%20b?c=d&resourceVersion=x",
  );
  expect(await goes(`${core}/pods/https:web:9/proxy/`)).toBe("https://10.1.0.7:9/");
  expect(await goes(`${core}/pods/web/log`)).toBe("https://10.0.0.1:10250/containerLogs/default/web/c");
  expect(await goes(`/api/v1/nodes/n1/proxy/pods`)).toBe("https://10.0.0.1:10250/pods");
});

it("a Service is reached at a ready endpoint", async () => {
  const ports = [{ name: "http", port: 80, targetPort: 8080 }];
  await pod("unready", "n1", "10.1.0.8");
  await write("POST", `${core}/services`, { metadata: { name: "web" }, spec: { ports } });
  expect(await goes(`${core}/services/web/proxy/`)).toBe(503);
  await write("POST", "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices", {
    metadata: { name: "web-1", labels: { "kubernetes.io/service-name": "web" } },
    addressType: "IPv4",
    ports: [{ name: "http", port: 8080, protocol: "TCP" }],
    endpoints: [
      { addresses: ["10.1.0.8"], conditions: { ready: false }, targetRef: { kind: "Pod", name: "unready" } },
      { addresses: ["10.1.0.7"], conditions: { ready: true }, targetRef: { kind: "Pod", name: "web" } },
    ],
  });
  for (const name of ["web", "web:http", "web:80", "http:web:80"])
    expect(await goes(`${core}/services/${name}/proxy/`)).toBe("http://10.1.0.7:8080/");
  expect(await goes(`${core}/services/web:81/proxy/`)).toBe(503);
});

it("a Service is not reached at an address that is no pod's of its namespace", async () => {
  await write("POST", `${core}/services`, { metadata: { name: "web" }, spec: { ports: [{ port: 80 }] } });
  await write("POST", "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices", {
    metadata: { name: "web-1", labels: { "kubernetes.io/service-name": "web" } },
    addressType: "IPv4",
    ports: [{ name: "", port: 8080 }],
    endpoints: [
      { addresses: ["10.1.0.7"] },
      { addresses: ["10.0.0.1"], targetRef: { kind: "Pod", name: "web" } },
      { addresses: ["10.1.0.7"], targetRef: { kind: "Pod", name: "absent" } },
    ],
  });
  expect(await goes(`${core}/services/web/proxy/`)).toBe(503);
});

it("credentials stay here, links and redirects are made to fit", async () => {
  answer = { status: 302, headers: { "content-type": "text/html", location: "/next" }, body: '<a href="/x">' };
  const headers = {
    authorization: "Bearer secret",
    "impersonate-user": "eve",
    "impersonate-group": "system:masters",
    "x-own": "1",
    host: "h",
  };
  const got = await test.send({ path: `${core}/pods/web/proxy/`, headers });
  expect([got.code, got.headers["location"]]).toEqual([302, `${core}/pods/web/proxy/next`]);
  // The headers are sent before the body arrives.
  await expect.poll(() => got.text()).toBe(`<a href="${core}/pods/web/proxy/x">`);
  const sent = asked[0]?.request.headers ?? {};
  expect(sent).toMatchObject({ "x-own": "1", "x-forwarded-uri": `${core}/pods/web/proxy/` });
  expect(Object.keys(sent).filter((name) => /^(authorization|impersonate)/.test(name))).toEqual([]);
});

it("no pod's address leads to the server itself, and none to what only seems to be there", async () => {
  await pod("me", "n1", "127.0.0.1");
  await pod("cloud", "n1", "169.254.169.254");
  await node("h1", "hollow://0.1", "10.0.0.2");
  await pod("ghost", "h1", "10.1.0.8");
  expect(await Promise.all(["me", "cloud", "ghost"].map((name) => goes(`${core}/pods/${name}/proxy/`)))).toEqual([
    400, 400, 500,
  ]);
});

it("a page without its slash is moved to the one with it", async () => {
  const got = await test.send({ path: `${core}/pods/web/proxy?a=b` });
  expect([got.code, got.headers["location"]]).toEqual([301, `${core}/pods/web/proxy/?a=b`]);
  // A redirect would lose the method or body of a mutating request.
  await test.send({ method: "POST", path: `${core}/pods/web/proxy?a=b` });
  expect(asked.map(({ request }) => `${request.method} ${request.target}`)).toEqual(["POST /?a=b"]);
});

it("a command needs an upgrade, a container and a word", async () => {
  const code = async (query: string) =>
    (await test.send({ method: "POST", path: `${core}/pods/web/exec?${query}` })).text();
  expect(await code("command=ls&stdout=true")).toContain("Upgrade request required");
  expect(await code("stdout=true")).toContain("you must specify a command");
  expect(await code("command=ls")).toContain("at least 1 of stdin, stdout, stderr");
  expect(await code("command=ls&stdout=true&container=x")).toContain("container x is not valid for pod web");
});

it("a kubelet is not sent the client's Host, against which its certificate would be checked", async () => {
  const headers = { host: "kubernetes.default.svc" };
  await test.send({ path: "/api/v1/nodes/n1/proxy/metrics", headers });
  await test.send({ path: `${core}/pods/web/proxy/`, headers });
  expect(asked.map(({ request }) => request.headers?.["host"])).toEqual([undefined, headers.host]);
});
