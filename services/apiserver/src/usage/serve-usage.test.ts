// Usage over time comes from the database or from the kubelets, and only to those who may see current usage.
import { AppError, utf8 } from "@keelson/base";
import type { HttpClient } from "@keelson/ports";
import { createVirtualClock } from "@keelson/sim";
import { expect, it } from "vitest";
import { publishComponents } from "../monitoring/component-services.ts";
import { createTestServer, type TestRequest } from "../testing/test-server.ts";

type Respond = (url: URL, nowMs: number) => unknown;

async function cluster(respond: Respond, databaseUrl?: string) {
  const clock = createVirtualClock(() => new Promise<void>((resolve) => setImmediate(resolve)));
  const http: HttpClient = {
    origin: (origin) => ({
      request: async ({ target }) => {
        const answer = respond(new URL(origin + target), clock.wallMs());
        if (answer === undefined) throw new AppError("net.unreachable", "refused");
        const body = (async function* () {
          yield utf8(JSON.stringify(answer));
        })();
        return { status: 200, headers: {}, body, cancel: () => undefined };
      },
      upgrade: () => Promise.reject(new Error("unused")),
      close: () => undefined,
    }),
  };
  const test = await createTestServer(clock, [], http, { monitoring: { components: [], databaseUrl } });
  for (const index of [1, 2]) {
    const addresses = [{ type: "InternalIP", address: `10.0.0.${index}` }];
    const status = { addresses, daemonEndpoints: { kubeletEndpoint: { Port: 10_250 } } };
    await test.send({ method: "POST", path: "/api/v1/nodes", body: { metadata: { name: `n${index}` }, status } });
  }
  const usage = (query: string, more: Partial<TestRequest> = {}) =>
    test.send({ path: `/apis/history.keelson.io/v1/usage?${query}`, ...more });
  return { test, usage };
}

const firstKubelet: Respond = ({ hostname }, nowMs) => {
  const container = (pod: string, name: string, workload: string) => {
    return { pod, container: name, workloads: [workload], points: [[nowMs - 11_000, 0.25, 100]] };
  };
  const containers = [
    container("web-1", "a", "Deployment/web"),
    container("web-1", "b", "Deployment/web"),
    container("db-0", "a", "StatefulSet/db"),
  ];
  return hostname === "10.0.0.1" ? { node: [], containers } : undefined;
};

it("sums a workload's containers from the kubelets, and says what is missing", async () => {
  const { usage } = await cluster(firstKubelet, "http://127.0.0.1:9");
  const answer = (await usage("object=deploy/web&namespace=default")).json();
  expect(answer).toMatchObject({
    source: "recent",
    note: expect.stringMatching(/database did not answer.*1 of 2 nodes/),
  });
  expect(answer["series"]).toEqual([
    { name: "web-1", cpuCores: expect.arrayContaining([null, 0.5]), memoryBytes: expect.arrayContaining([200]) },
  ]);
  expect((await usage("object=pods&namespace=default&limit=1")).json()).toMatchObject({
    series: [{ name: "web-1" }],
    omitted: 1,
    total: { memoryBytes: expect.arrayContaining([300]) },
  });
});

it("asks the database only about the authorized namespace", async () => {
  const queries: string[] = [];
  const { usage } = await cluster(({ searchParams }) => {
    queries.push(searchParams.get("query") ?? "");
    const values = [[Number(searchParams.get("end")), "7"]];
    return { status: "success", data: { result: [{ metric: { pod: "a.b" }, values }] } };
  }, "http://127.0.0.1:9");
  expect((await usage("object=pods/a.b,c&namespace=shop&since=20s")).json()).toMatchObject({
    source: "database",
    series: [{ name: "a.b", cpuCores: [null, 7], memoryBytes: [null, 7] }],
  });
  expect(queries).toHaveLength(2);
  for (const query of queries) expect(query).toContain('{namespace="shop",container!="",pod=~"a[.]b|c"}');
});

it.each([
  'object=pod/a"}&namespace=x',
  'object=pods&namespace=x"',
  "object=pods",
  "object=deploy&namespace=x",
  "object=nodes&since=soon",
  "object=nodes&points=0",
  "object=nodes&query=up",
  "",
])("rejects %j", async (query) => expect((await (await cluster(firstKubelet)).usage(query)).code).toBe(400));

it("needs the right to list the current usage in the namespace", async () => {
  const { test, usage } = await cluster(firstKubelet);
  const rbac = "/apis/rbac.authorization.k8s.io/v1/namespaces/default";
  const metadata = { name: "top" };
  const rules = [{ apiGroups: ["metrics.k8s.io"], resources: ["pods"], verbs: ["list"] }];
  await test.send({ method: "POST", path: `${rbac}/roles`, body: { metadata, rules } });
  const binding = { metadata, roleRef: { kind: "Role", name: "top" }, subjects: [{ kind: "User", name: "ada" }] };
  await test.send({ method: "POST", path: `${rbac}/rolebindings`, body: binding });
  const user = { commonName: "ada", organizations: [] };
  expect((await usage("object=pods&namespace=default", { user })).code).toBe(200);
  expect((await usage("object=pods&namespace=kube-system", { user })).code).toBe(403);
  expect((await usage("object=nodes&namespace=default", { user })).code).toBe(403);
  expect((await test.send({ path: "/apis/history.keelson.io/v1/scrapetargets", user })).code).toBe(403);
});

it("keeps another server's components in their Service until its Node is deleted", async () => {
  const { test } = await cluster(firstKubelet);
  const components = [{ name: "kube-scheduler", host: "127.0.0.1", port: 10_259 }] as const;
  const publish = async (ip: string) => {
    await publishComponents(test.server, { components, ip });
    return (await test.send({ path: "/api/v1/namespaces/kube-system/endpoints/kube-scheduler-metrics" })).json();
  };
  await publish("10.0.0.2");
  expect(await publish("10.0.0.1")).toMatchObject({
    subsets: [{ addresses: [{ ip: "10.0.0.1" }, { ip: "10.0.0.2" }] }],
  });
  await test.send({ method: "DELETE", path: "/api/v1/nodes/n2" });
  expect(await publish("10.0.0.1")).toMatchObject({ subsets: [{ addresses: [{ ip: "10.0.0.1" }] }] });
});
