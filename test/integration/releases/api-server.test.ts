// Tests the changes of Kubernetes 1.35 to 1.37 to admission, validation and tables, which the recordings of 1.34 cannot judge.
import { objectsAt, stringAt } from "@keelson/api";
import { beforeEach, expect, it } from "vitest";
import { containers, core, type Server, startServer } from "./server.ts";

let server: Server;

beforeEach(async () => {
  server = await startServer();
});

const zone = { "topology.kubernetes.io/zone": "a", "topology.kubernetes.io/region": "r" };

async function addNode(name: string, os = "linux"): Promise<void> {
  const metadata = { name, labels: { "kubernetes.io/os": os, ...zone } };
  await server.create("/api/v1/nodes", { metadata, status: { allocatable: { cpu: "2", memory: "1Gi" } } });
}

it("a resize beyond the node's allocatable resources is refused", async () => {
  await addNode("n1");
  await addNode("n2", "windows");
  const sized = (cpu: string) => [{ ...containers[0], resources: { requests: { cpu } } }];
  for (const nodeName of ["n1", "n2"])
    await server.create(`${core}/pods`, { metadata: { name: nodeName }, spec: { nodeName, containers: sized("1") } });
  const resize = async (name: string, cpu: string) =>
    (await server.patch(`${core}/pods/${name}/resize`, { spec: { containers: sized(cpu) } })).json();
  expect(await resize("n1", "2001m")).toMatchObject({
    code: 403,
    message: expect.stringContaining("cpu, requested: 2001, allocatable: 2000"),
    details: { causes: [{ reason: "NodeCapacity" }] },
  });
  expect(await resize("n1", "2")).toMatchObject({ kind: "Pod" });
  expect(await resize("n2", "2")).toMatchObject({ details: { causes: [{ reason: "UnsupportedPlatform" }] } });
});

it("a pod gets the zone and region of its node, and loses its nomination", async () => {
  await addNode("n1");
  const direct = await server.create(`${core}/pods`, {
    metadata: { name: "direct" },
    spec: { nodeName: "n1", containers },
  });
  expect(direct["metadata"]).toMatchObject({ labels: zone });
  for (const [name, path] of [
    ["a", `${core}/pods/a/binding`],
    ["b", `${core}/bindings`],
  ] as const) {
    const labels = { app: name, "topology.kubernetes.io/zone": "claimed" };
    await server.create(`${core}/pods`, { metadata: { name, labels }, spec: { containers } });
    await server.patch(`${core}/pods/${name}/status`, { status: { nominatedNodeName: "n2" } });
    await server.create(path, { metadata: { name }, target: { name: "n1" } });
    const bound = (await server.send({ path: `${core}/pods/${name}` })).json();
    expect(bound).toMatchObject({ metadata: { labels: { app: name, ...zone } } });
    expect(stringAt(bound, "status", "nominatedNodeName")).toBe("");
  }
});

it("Services are warned about externalIPs and PreferClose, and not about the default affinity of a headless one", async () => {
  const warningOf = async (spec: object): Promise<string | undefined> => {
    const body = { metadata: { generateName: "s-" }, spec: { ports: [{ port: 80 }], ...spec } };
    return (await server.post(`${core}/services`, body)).headers["warning"];
  };
  expect(await warningOf({ externalIPs: ["203.0.113.1"] })).toContain("spec.externalIPs is deprecated");
  expect(await warningOf({ trafficDistribution: "PreferClose" })).toContain("PreferSameZone");
  expect(await warningOf({ clusterIP: "None" })).toBeUndefined();
});

it("a Service's name may begin with a digit, and its addresses may not have leading zeros", async () => {
  const ports = [{ port: 80 }];
  await server.create(`${core}/services`, { metadata: { name: "1st" }, spec: { ports } });
  for (const spec of [
    { externalIPs: ["203.0.113.01"] },
    { type: "LoadBalancer", loadBalancerSourceRanges: ["10.0.0.5/24"] },
  ])
    expect((await server.post(`${core}/services`, { metadata: { name: "s" }, spec: { ports, ...spec } })).code).toBe(
      422,
    );
});

it("an image volume needs a reference in a template too", async () => {
  const template = { spec: { containers, volumes: [{ name: "v", image: {} }] } };
  expect((await server.post(`${core}/podtemplates`, { metadata: { name: "t" }, template })).text()).toContain(
    "image.reference: Required",
  );
});

it("empty pod-level resources do not decide the QoS class", async () => {
  const limited = [{ ...containers[0], resources: { limits: { cpu: "1", memory: "1Gi" } } }];
  const pod = await server.create(`${core}/pods`, {
    metadata: { name: "p" },
    spec: { containers: limited, resources: { requests: {} } },
  });
  expect(stringAt(pod, "status", "qosClass")).toBe("Guaranteed");
});

it("a container's status may report any unsigned 32-bit user", async () => {
  await server.create(`${core}/pods`, { metadata: { name: "p" }, spec: { containers } });
  const report = async (uid: number): Promise<number> => {
    const containerStatuses = [
      { name: "c", image: "i", imageID: "", ready: false, restartCount: 0, user: { linux: { uid, gid: 0 } } },
    ];
    return (await server.patch(`${core}/pods/p/status`, { status: { containerStatuses } })).code;
  };
  expect([await report(2 ** 32 - 1), await report(2 ** 32)]).toEqual([200, 422]);
});

it("a suspended Job's resources and placement may change, and nothing else", async () => {
  const jobs = "/apis/batch/v1/namespaces/default/jobs";
  await server.create(jobs, {
    metadata: { name: "j" },
    spec: { suspend: true, template: { spec: { containers, restartPolicy: "Never" } } },
  });
  const change = async (spec: object): Promise<number> =>
    (await server.patch(`${jobs}/j`, { spec: { template: { spec } } })).code;
  expect(
    await change({ nodeSelector: { a: "b" }, containers: [{ ...containers[0], resources: { limits: { cpu: "1" } } }] }),
  ).toBe(200);
  expect(await change({ containers: [{ name: "c", image: "other" }] })).toBe(422);
});

it("a DeviceTaintRule with a new effect gets a new time", async () => {
  const rules = "/apis/resource.k8s.io/v1/devicetaintrules";
  const rule = await server.create(rules, { metadata: { name: "r" }, spec: { taint: { key: "k", effect: "None" } } });
  await server.clock.advance(60_000);
  const timeAfter = async (taint: object): Promise<string> =>
    stringAt((await server.patch(`${rules}/r`, { spec: { taint } })).json(), "spec", "taint", "timeAdded");
  const added = stringAt(rule, "spec", "taint", "timeAdded");
  expect(await timeAfter({ value: "v" })).toBe(added);
  expect(Date.parse(await timeAfter({ effect: "NoExecute" })) - Date.parse(added)).toBe(60_000);
});

it("ResourceSlices are selected by their pool's name", async () => {
  const slices = "/apis/resource.k8s.io/v1/resourceslices";
  for (const name of ["a", "b"])
    await server.create(slices, {
      metadata: { name },
      spec: { driver: "d.example.com", allNodes: true, pool: { name, generation: 1, resourceSliceCount: 1 } },
    });
  expect((await server.send({ path: `${slices}?fieldSelector=spec.pool.name%3Db` })).json()["items"]).toMatchObject([
    { metadata: { name: "b" } },
  ]);
});

it("an invalid body of a delete is the client's error", async () => {
  expect(
    (
      await server.send({
        method: "DELETE",
        path: `${core}/serviceaccounts/default`,
        body: { gracePeriodSeconds: "soon" },
      })
    ).code,
  ).toBe(400);
});

it("the Metrics API is served as v1 and v1beta1", async () => {
  for (const apiVersion of ["metrics.k8s.io/v1", "metrics.k8s.io/v1beta1"])
    expect((await server.send({ path: `/apis/${apiVersion}/nodes` })).json()).toMatchObject({
      apiVersion,
      kind: "NodeMetricsList",
    });
});

it("turning v1beta1 of the Metrics API off turns all of it off, as it did before v1", async () => {
  const without = await startServer(["--runtime-config=metrics.k8s.io/v1beta1=false"]);
  expect((await without.send({ path: "/apis" })).text()).not.toContain("metrics.k8s.io");
});

it("reviews are not sent to webhooks", async () => {
  await server.create("/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations", {
    metadata: { name: "broken" },
    webhooks: [
      {
        name: "broken.example.com",
        admissionReviewVersions: ["v1"],
        sideEffects: "None",
        clientConfig: { service: { namespace: "default", name: "absent" } },
        rules: [{ apiGroups: ["*"], apiVersions: ["*"], operations: ["*"], resources: ["*"] }],
      },
    ],
  });
  expect((await server.post(`${core}/configmaps`, { metadata: { name: "m" } })).code).toBe(500);
  await server.create("/apis/authorization.k8s.io/v1/selfsubjectaccessreviews", {
    spec: { nonResourceAttributes: { verb: "get", path: "/" } },
  });
  await server.create("/apis/authentication.k8s.io/v1/selfsubjectreviews", {});
});

it("tables have the columns of 1.37", async () => {
  const rowOf = async (path: string): Promise<Record<string, unknown>> => {
    const table = (
      await server.send({ path, headers: { accept: "application/json;as=Table;g=meta.k8s.io;v=v1" } })
    ).json();
    const cells = objectsAt(table, "rows")[0]?.["cells"] as readonly unknown[];
    return Object.fromEntries(
      objectsAt(table, "columnDefinitions").map((column, i) => [stringAt(column, "name"), cells[i]]),
    );
  };
  expect(Object.keys(await rowOf(`${core}/serviceaccounts`))).toEqual(["Name", "Age"]);

  await server.create("/api/v1/nodes", {
    metadata: { name: "n" },
    status: { nodeInfo: { kernelVersion: "6.1", architecture: "arm64" } },
  });
  expect(await rowOf("/api/v1/nodes")).toMatchObject({ "Kernel-Version": "6.1 (arm64)" });

  const classes = "/apis/networking.k8s.io/v1/ingressclasses";
  const annotations = { "ingressclass.kubernetes.io/is-default-class": "true" };
  await server.create(classes, { metadata: { name: "c", annotations }, spec: { controller: "example.com/c" } });
  expect(await rowOf(classes)).toMatchObject({ Name: "c (default)" });

  const definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
  const version = (name: string) => ({
    name,
    served: true,
    storage: name === "v1",
    schema: { openAPIV3Schema: { type: "object" } },
  });
  await server.create(definitions, {
    metadata: { name: "boats.example.com" },
    spec: {
      group: "example.com",
      scope: "Cluster",
      names: { kind: "Boat", plural: "boats" },
      versions: [version("v2"), version("v1")],
    },
  });
  expect(await rowOf(`${definitions}/boats.example.com`)).toMatchObject({
    Scope: "Cluster",
    Versions: "v1(storage),v2",
    Group: "example.com",
  });
});

it("a status update that omits a pod's claims keeps them", async () => {
  const resourceClaims = [{ name: "c", resourceClaimTemplateName: "t" }];
  await server.create(`${core}/pods`, { metadata: { name: "p" }, spec: { containers, resourceClaims } });
  const resourceClaimStatuses = [{ name: "c", resourceClaimName: "p-c" }];
  await server.patch(`${core}/pods/p/status`, { status: { resourceClaimStatuses } });
  const body = { metadata: { name: "p" }, status: { phase: "Running" } };
  const updated = await server.send({ method: "PUT", path: `${core}/pods/p/status`, body });
  expect(updated.json()["status"]).toMatchObject({ phase: "Running", resourceClaimStatuses });
});

it("a mutating policy applies to a pod with duplicate variables", async () => {
  const registration = "/apis/admissionregistration.k8s.io/v1";
  const expression = 'Object{metadata: Object.metadata{labels: {"seen": "yes"}}}';
  await server.create(`${registration}/mutatingadmissionpolicies`, {
    metadata: { name: "label" },
    spec: {
      reinvocationPolicy: "Never",
      matchConstraints: {
        resourceRules: [{ operations: ["CREATE"], apiGroups: [""], apiVersions: ["v1"], resources: ["pods"] }],
      },
      mutations: [{ patchType: "ApplyConfiguration", applyConfiguration: { expression } }],
    },
  });
  await server.create(`${registration}/mutatingadmissionpolicybindings`, {
    metadata: { name: "label" },
    spec: { policyName: "label" },
  });
  const env = [
    { name: "A", value: "1" },
    { name: "A", value: "2" },
  ];
  const pod = await server.create(`${core}/pods`, {
    metadata: { name: "p" },
    spec: { containers: [{ ...containers[0], env }] },
  });
  expect(pod).toMatchObject({ metadata: { labels: { seen: "yes" } }, spec: { containers: [{ env }] } });
});

it("an autoscaler with the average of an object's metric is updated through autoscaling/v1", async () => {
  const target = { apiVersion: "apps/v1", kind: "Deployment", name: "web" };
  const object = {
    describedObject: target,
    metric: { name: "hits" },
    target: { type: "AverageValue", averageValue: "5" },
  };
  const spec = { scaleTargetRef: target, maxReplicas: 3, metrics: [{ type: "Object", object }] };
  const path = (version: string): string => `/apis/autoscaling/${version}/namespaces/default/horizontalpodautoscalers`;
  await server.create(path("v2"), { metadata: { name: "web" }, spec });
  expect((await server.patch(`${path("v1")}/web`, { spec: { maxReplicas: 4 } })).code).toBe(200);
  expect((await server.send({ path: `${path("v2")}/web` })).json()["spec"]).toMatchObject({ ...spec, maxReplicas: 4 });
});

it("an object can be updated after its namespace is gone", async () => {
  await server.create("/api/v1/namespaces", { metadata: { name: "gone" } });
  await server.create("/api/v1/namespaces/gone/configmaps", { metadata: { name: "m" } });
  const namespace = (await server.send({ method: "DELETE", path: "/api/v1/namespaces/gone" })).json();
  await server.send({ method: "PUT", path: "/api/v1/namespaces/gone/finalize", body: { ...namespace, spec: {} } });
  expect((await server.send({ path: "/api/v1/namespaces/gone" })).code).toBe(404);
  expect((await server.patch("/api/v1/namespaces/gone/configmaps/m", { data: { a: "b" } })).code).toBe(200);
});

it("a token request for an earlier service account of the name is refused", async () => {
  const path = `${core}/serviceaccounts/default/token`;
  expect((await server.post(path, { metadata: { uid: "earlier" }, spec: {} })).code).toBe(409);
});
