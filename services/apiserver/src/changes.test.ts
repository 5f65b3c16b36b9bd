// Tests valid but unusual changes: fields removed from an applied configuration, Services that change to a simpler
// type, concurrent patches, a second delete, and metadata-only watches.
import { AppError } from "@keelson/base";
import { createVirtualClock } from "@keelson/sim";
import { beforeEach, describe, expect, it, vi } from "vitest";
import { createTestServer, type TestRequest, type TestServer } from "./testing/test-server.ts";

const core = "/api/v1/namespaces/default";
const roles = "/apis/rbac.authorization.k8s.io/v1/namespaces/default/roles";
const typed = (patch: string) => ({ headers: { "content-type": `application/${patch}` } });

let test: TestServer;
beforeEach(async () => {
  test = await createTestServer(createVirtualClock(() => new Promise<void>((resolve) => setImmediate(resolve))));
});

const send = (method: string, path: string, body?: unknown, more: Partial<TestRequest> = {}) =>
  test.send({ method, path, ...(body === undefined ? {} : { body }), ...more });

it("says what took the place of Endpoints", async () => {
  const { headers } = await send("GET", `${core}/endpoints`);
  expect(String(headers["warning"])).toContain(
    "v1 Endpoints is deprecated in v1.33+; use discovery.k8s.io/v1 EndpointSlice",
  );
});

it("a write that an overloaded store rejects is to be retried later", async () => {
  test.store.create = () => Promise.reject(new AppError("store.overloaded", "etcdserver: too many requests"));
  const { code, headers } = await send("POST", `${core}/configmaps`, { metadata: { name: "a" } });
  expect([code, headers["retry-after"]]).toEqual([429, "1"]);
});

it("a quiet watch that takes no bookmarks looks at the clock once a minute", async () => {
  const clock = createVirtualClock(() => new Promise<void>((resolve) => setImmediate(resolve)));
  const { send } = await createTestServer(clock);
  const watch = await send({ path: `${core}/configmaps?watch=true` });
  const after = vi.spyOn(clock, "after");
  await clock.advance(150_000);
  expect(after).toHaveBeenCalledTimes(2);
  expect([watch.ended, watch.events()]).toEqual([false, []]);
});

describe("a configuration that is applied again", () => {
  const labels = { a: "b" };
  const deployment = (container: object, pod: object = {}, spec: object = {}) => ({
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata: { name: "d" },
    spec: {
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { containers: [{ name: "c", image: "i", ...container }], ...pod } },
      ...spec,
    },
  });
  const apply = (body: object) =>
    send("PATCH", "/apis/apps/v1/namespaces/default/deployments/d?fieldManager=m", body, typed("apply-patch+yaml"));

  it.each([
    ["a probe", "httpGet", deployment({ livenessProbe: { httpGet: { port: 80 } } }), deployment({})],
    [
      "the kind of a probe",
      "httpGet",
      deployment({ livenessProbe: { httpGet: { port: 80 } } }),
      deployment({ livenessProbe: { tcpSocket: { port: 80 } } }),
    ],
    [
      "the source of a volume",
      "configMap",
      deployment({}, { volumes: [{ name: "v", configMap: { name: "x" } }] }),
      deployment({}, { volumes: [{ name: "v", secret: { secretName: "x" } }] }),
    ],
    [
      "the strategy",
      "rollingUpdate",
      deployment({}, {}, { strategy: { rollingUpdate: { maxSurge: 1 } } }),
      deployment({}, {}, { strategy: { type: "Recreate" } }),
    ],
  ])("gives up %s with the defaults inside", async (_what, part, before, after) => {
    expect((await apply(before)).code).toBe(201);
    const changed = await apply(after);
    expect(changed.json()).toMatchObject({ kind: "Deployment" });
    expect(JSON.stringify((changed.json() as { spec: unknown }).spec)).not.toContain(part);
  });

  // kubectl transfers these fields to the apply manager, so they would be removed if the configuration omits them.
  it("does not own what the server has added to what was created", async () => {
    const template = { spec: { restartPolicy: "Never", containers: [{ name: "c", image: "i" }] } };
    const jobs = "/apis/batch/v1/namespaces/default/jobs";
    const created = await send("POST", jobs, { metadata: { name: "j" }, spec: { template } });
    const { metadata, spec } = created.json() as { metadata: { managedFields: object[] }; spec: object };
    expect(spec).toHaveProperty("selector.matchLabels");
    const owned = JSON.stringify(metadata.managedFields);
    expect(owned).toContain("f:restartPolicy");
    expect(owned).not.toMatch(/f:selector|controller-uid/);
    const service = await send("POST", `${core}/services`, {
      metadata: { name: "s" },
      spec: { ports: [{ port: 80 }] },
    });
    const { managedFields } = (service.json() as { metadata: { managedFields: object[] } }).metadata;
    expect(JSON.stringify(managedFields)).toMatch(/f:ports(?!.*f:clusterIP)/);
  });

  it("may not name an item twice, and keeps what others have named twice", async () => {
    const ports = [
      { name: "http", containerPort: 8080 },
      { name: "metrics", containerPort: 8080 },
    ];
    expect((await apply(deployment({ ports }))).code).toBeGreaterThanOrEqual(400);
    await send("POST", "/apis/apps/v1/namespaces/default/deployments", deployment({ ports }));
    const more = { containers: [{ name: "c", ports: [{ containerPort: 9000 }] }] };
    const spec = { template: { spec: more } };
    const added = await apply({ apiVersion: "apps/v1", kind: "Deployment", metadata: { name: "d" }, spec });
    expect(added.text()).toContain('"http"');
    expect(added.text()).toContain("9000");
  });
});

it("a Service becomes simpler, and its port is free when it is gone", async () => {
  const ports = [{ port: 80, nodePort: 30080 }];
  for (const type of ["NodePort", "LoadBalancer"]) {
    const made = await send("POST", `${core}/services`, { metadata: { name: "s" }, spec: { type, ports } });
    expect(made.code).toBe(201);
    const simple = await send(
      "PATCH",
      `${core}/services/s`,
      { spec: { type: "ClusterIP" } },
      typed("merge-patch+json"),
    );
    expect(simple.json()).toMatchObject({ spec: { type: "ClusterIP" } });
    expect(JSON.stringify(simple.json()["spec"])).not.toContain("nodePort");
    await send("DELETE", `${core}/services/s`);
  }
});

it("sixty patches of one object at the same time are all written", async () => {
  await send("POST", `${core}/configmaps`, { metadata: { name: "a" } });
  const answers = await Promise.all(
    Array.from({ length: 60 }, (_, i) =>
      send("PATCH", `${core}/configmaps/a`, { metadata: { labels: { [`k${i}`]: "v" } } }, typed("merge-patch+json")),
    ),
  );
  expect(answers.filter(({ code }) => code !== 200)).toEqual([]);
  const { metadata } = (await send("GET", `${core}/configmaps/a`)).json() as { metadata: { labels: object } };
  expect(Object.keys(metadata.labels)).toHaveLength(60);
});

it("the garbage collector takes its finalizer off a role that allows more than it may do", async () => {
  const rules = [{ apiGroups: [""], resources: ["pods"], verbs: ["*"] }];
  await send("POST", roles, { metadata: { name: "r" }, rules });
  await send("DELETE", `${roles}/r?propagationPolicy=Foreground`);
  const user = { commonName: "system:kube-controller-manager", organizations: [] };
  const patch = { metadata: { finalizers: [] } };
  expect((await send("PATCH", `${roles}/r`, patch, { ...typed("merge-patch+json"), user })).code).toBe(200);
  expect((await send("GET", `${roles}/r`)).code).toBe(404);
});

it("a second delete hastens a pod only when it says so", async () => {
  await send("POST", `${core}/serviceaccounts`, { metadata: { name: "default" } });
  const spec = { nodeName: "n", containers: [{ name: "c", image: "i" }] };
  await send("POST", `${core}/pods`, { metadata: { name: "p" }, spec });
  const remove = async (options?: object): Promise<unknown> =>
    ((await send("DELETE", `${core}/pods/p`, options)).json() as { metadata: { deletionGracePeriodSeconds?: number } })
      .metadata.deletionGracePeriodSeconds;
  const periods = [await remove({ gracePeriodSeconds: 120 }), await remove(), await remove({ gracePeriodSeconds: 5 })];
  expect(periods).toEqual([120, 120, 5]);
});

it("a watch of metadata is told its progress in a kind that its client knows", async () => {
  const made = (await send("POST", `${core}/configmaps`, { metadata: { name: "a" } })).json();
  const { resourceVersion } = made["metadata"] as { resourceVersion: string };
  const watch = await test.send({
    path: `${core}/configmaps?watch=1&allowWatchBookmarks=true&resourceVersion=${resourceVersion}`,
    headers: { accept: "application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1" },
  });
  expect(JSON.parse(watch.text().split("\n")[0] ?? "")).toMatchObject({
    type: "BOOKMARK",
    object: { kind: "PartialObjectMetadata", apiVersion: "meta.k8s.io/v1" },
  });
  watch.disconnect();
});

it("an unready pod may be evicted when its budget's others are healthy", async () => {
  await send("POST", `${core}/serviceaccounts`, { metadata: { name: "default" } });
  const spec = { nodeName: "n", containers: [{ name: "c", image: "i" }] };
  await send("POST", `${core}/pods`, { metadata: { name: "broken", labels: { app: "web" } }, spec });
  const running = { phase: "Running", conditions: [{ type: "Ready", status: "False" }] };
  await send("PATCH", `${core}/pods/broken/status`, { status: running }, typed("merge-patch+json"));
  const budgets = "/apis/policy/v1/namespaces/default/poddisruptionbudgets";
  const selector = { matchLabels: { app: "web" } };
  await send("POST", budgets, { metadata: { name: "b" }, spec: { minAvailable: 2, selector } });
  const evict = async (): Promise<number> =>
    (await send("POST", `${core}/pods/broken/eviction`, { metadata: { name: "broken" } })).code;
  const healthy = async (currentHealthy: number): Promise<void> => {
    const status = { observedGeneration: 1, disruptionsAllowed: 0, desiredHealthy: 2, expectedPods: 3, currentHealthy };
    await send("PATCH", `${budgets}/b/status`, { status }, typed("merge-patch+json"));
  };
  await healthy(1);
  expect(await evict()).toBe(429);
  await healthy(2);
  expect(await evict()).toBe(201);
  // Jobs that ignore evictions rely on this condition.
  const { status } = (await send("GET", `${core}/pods/broken`)).json();
  expect(status).toMatchObject({
    conditions: [{ type: "Ready" }, { type: "DisruptionTarget", status: "True", reason: "EvictionByEvictionAPI" }],
  });
});
