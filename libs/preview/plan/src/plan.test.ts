// Proves what plans report for a cluster in memory, and that they leave it alone.
import { fenceAnnotations, type JsonObject, type JsonValue, podNetworkReadyReason, resources } from "@keelson/api";
import { concatBytes, text, utf8 } from "@keelson/base";
import { describe, expect, test } from "vitest";
import {
  budget,
  claim,
  deployment,
  type Manifest,
  manifest,
  type MemoryCluster,
  node,
  patched,
  preferringZone,
  quota,
  service,
  startMemoryCluster,
  statefulSet,
  template,
} from "../testing/mod.ts";
import type { Change } from "./change.ts";
import { type Send, withoutEffect } from "./cluster/requests.ts";
import { runsDefault } from "./limits.ts";
import { planChange } from "./plan.ts";
import type { Report } from "./report.ts";
import { sectionsOf } from "./sections.ts";

const nodes = [node("a", "east"), node("b", "west")];
const disks = manifest("storage.k8s.io/v1 StorageClass", "disk", {
  provisioner: "csi.example.com",
  volumeBindingMode: "WaitForFirstConsumer",
});
const apply = (...objects: readonly Manifest[]): Change => ({ kind: "apply", namespace: "default", objects });
const inEast = { pod: { nodeSelector: { "topology.kubernetes.io/zone": "east" } } };
const preferringEast = { pod: { affinity: preferringZone("east") } };

describe("a control plane of three", async () => {
  const voters = ["cp-1", "cp-2", "cp-3"];
  const controlPlane = (name: string, storeRole: string, storeMachines: readonly object[] = []): Manifest => {
    const store = { role: storeRole, voters };
    const report = { format: 1, role: "control-plane", address: "", version: "", store, storeMachines };
    const annotations = { "keelson.dev/machine-report": JSON.stringify(report) };
    return patched(node(name, name), {
      metadata: { annotations, labels: { "node-role.kubernetes.io/control-plane": "" } },
    });
  };
  const member = manifest("v1 Pod", "etcd-cp-1", {
    metadata: {
      namespace: "kube-system",
      labels: { component: "etcd", tier: "control-plane" },
      annotations: { "kubernetes.io/config.mirror": "1" },
    },
    spec: { nodeName: "cp-1", containers: [{ name: "etcd", image: "etcd" }] },
  });
  const web = deployment("web", 1, { pod: { affinity: preferringZone("cp-1") } });
  const clusterOf = (...machines: readonly Manifest[]): Promise<MemoryCluster> =>
    startMemoryCluster([...machines, manifest("v1 Namespace", "kube-system"), member, web, service("web")]);
  const first = controlPlane("cp-1", "follower");
  const whole = await clusterOf(first, controlPlane("cp-2", "leader"), controlPlane("cp-3", "follower"));
  const weakened = await clusterOf(first, controlPlane("cp-2", "leader"), controlPlane("cp-3", "down"));
  const lose: Change = { kind: "lose", selector: "cp-1" };
  const drain: Change = { kind: "drain", node: "cp-1" };

  test("replaces the pods of one lost machine, whose own processes are no finding", async () => {
    const report = await plan(whole, lose);
    expect(report.pods).toMatchObject([{ object: { name: "web" }, restarted: 1, readyAfter: 1 }]);
    expect(JSON.stringify(report)).not.toContain("etcd-cp-1");
  });

  test("replaces none after the loss of a second member, and says that first", async () => {
    const report = await plan(weakened, lose);
    expect(report.consequences[0]).toMatchObject({
      reason: "control-plane-lost",
      message: expect.stringContaining("no quorum: 1 of 3 members is left (cp-3 is down already)"),
    });
    expect(report.pods).toMatchObject([{ object: { name: "web" }, restarted: 0, created: 0, readyAfter: 0 }]);
    expect(report.outages).toMatchObject([{ object: { name: "web" }, isPermanent: true }]);
  });

  test("warns of a drain only if the quorum needs the node", async () => {
    const reasonsOf = async (cluster: MemoryCluster): Promise<readonly string[]> =>
      (await plan(cluster, drain)).consequences.map(({ reason }) => reason);
    expect(await reasonsOf(whole)).not.toContain("control-plane-needs-node");
    expect(await reasonsOf(weakened)).toContain("control-plane-needs-node");
  });

  test.for([
    ["follower", false],
    ["down", true],
  ] as const)("counts a store-only machine whose member is %s", async ([storeRole, isLost]) => {
    const cluster = await clusterOf(first, controlPlane("cp-2", "leader", [{ name: "cp-3", address: "", storeRole }]));
    expect((await plan(cluster, lose)).consequences.some(({ reason }) => reason === "control-plane-lost")).toBe(isLost);
  });
});

test("where nodes witness a loss, pods are replaced within seconds, and a fenced StatefulSet's too", async () => {
  const conditions = [
    { type: "Ready", status: "True" },
    { type: "NetworkUnavailable", status: "False", reason: podNetworkReadyReason },
  ];
  const witnessing = [node("a", "east"), node("b", "west"), node("c", "west")].map((one) =>
    patched(one, { status: { conditions, addresses: [{ type: "InternalIP", address: "192.0.2.1" }] } }),
  );
  const stateful = (name: string): Manifest =>
    manifest("apps/v1 StatefulSet", name, {
      spec: { serviceName: name, selector: { matchLabels: { app: name } }, template: template(name, preferringEast) },
    });
  const workloads = [deployment("web", 1, preferringEast), stateful("fenced"), stateful("plain")];
  const cluster = await startMemoryCluster([
    ...witnessing,
    ...workloads,
    ...["web", "fenced", "plain"].map((name) => service(name)),
  ]);
  const pod = await cluster.client.get(resources.pods, "default/fenced-0");
  const lease = {
    pods: [{ uid: pod.ok ? pod.object.metadata.uid : "", ips: [] }],
    witnesses: ["b", "c"].map((name) => ({ name, address: "192.0.2.1" })),
  };
  const annotations = { [fenceAnnotations.lease]: JSON.stringify(lease) };
  await cluster.client.patch(resources.nodes, "a", { metadata: { annotations } }, { type: "merge" });
  const { outages } = await plan(cluster, { kind: "lose", selector: "a" });
  const seconds = Object.fromEntries(outages.map(({ object, seconds: one = Infinity }) => [object.name, one]));
  expect(seconds["web"]).toBeLessThan(15);
  expect(seconds["fenced"]).toBeLessThan(20);
  expect(seconds["plain"]).toBe(Infinity);
});

async function plan(cluster: MemoryCluster, change: Change, { send = cluster.send, runs = 1 } = {}): Promise<Report> {
  const { revision } = cluster.log;
  const report = await planChange(change, { send, clock: cluster.clock, runs });
  expect(cluster.log.revision).toBe(revision);
  return report;
}

function linesOf(report: Report): readonly string[] {
  return sectionsOf(report).flatMap(({ title, rows }) =>
    rows.map((row) => `${title}: ${row.object?.name ?? "-"} ${row.text}`),
  );
}

const caveatsOf = ({ notSimulated }: Report): string => notSimulated.map(({ message }) => message).join("\n");

function refusing({ send }: MemoryCluster, pattern: RegExp, message = "forbidden"): Send {
  async function* body(): AsyncGenerator<Uint8Array> {
    yield utf8(JSON.stringify({ kind: "Status", code: 403, message }));
  }
  const headers = { "content-type": "application/json" };
  return async (request) =>
    pattern.test(request.target) ? { status: 403, headers, body: body(), cancel: () => undefined } : send(request);
}

describe("a shop", async () => {
  const secret = manifest("v1 Secret", "token", { stringData: { key: "hunter22" } });
  const shop = await startMemoryCluster([
    ...nodes,
    disks,
    secret,
    quota({ pods: "6" }),
    deployment("web", 1, preferringEast),
    service("web"),
    statefulSet("db", 1, "disk", inEast),
    service("db"),
    budget("db", { minAvailable: 1 }),
  ]);

  test("a rollout restarts pods without an outage, and an equal object changes nothing", async () => {
    const report = await plan(shop, apply(deployment("web", 1, { image: "app:2" }), service("web"), secret));
    expect([report.verdict, ...linesOf(report)]).toEqual(["safe", "Pods: web 1 restarted", "Objects: web updated"]);
  });

  test("a quota, a missing ConfigMap, a wrong port name and an invalid object each do harm", async () => {
    const configured = deployment("api", 1, { container: { envFrom: [{ configMapRef: { name: "settings" } }] } });
    const wrongPort = patched(service("db"), { spec: { ports: [{ port: 80, targetPort: "htpp" }] } });
    const invalid = patched(service("new"), { spec: { port: 1 } });
    expect(linesOf(await plan(shop, apply(configured, wrongPort, invalid, deployment("web", 9)))).slice(0, 5)).toEqual([
      "Lasting outage: db sends to the port htpp, which its pods do not declare",
      expect.stringMatching(/^Rejected: new .*unknown field "spec.port"/),
      "Blocked: web cannot create pods: exceeded quota: quota, requested: pods=1, used: pods=6, limited: pods=6",
      expect.stringMatching(/^Less capacity or protection: api .*configmap\/settings does not exist/),
      "Pods: api 1 created",
    ]);
  });

  test("a budget blocks a drain, and a lost zone strands a StatefulSet", async () => {
    expect((await plan(shop, { kind: "drain", node: "a" })).blocked).toMatchObject([
      { object: { name: "db" }, by: "disruption-budget" },
    ]);
    expect(await plan(shop, { kind: "lose", selector: "east" })).toMatchObject({
      volumes: [{ object: { name: "data-db-0" }, fate: "unreachable" }],
      blocked: [{ by: "lost-node" }],
      outages: [
        { object: { name: "db" }, isPermanent: true },
        { object: { name: "web" }, seconds: 353 },
      ],
    });
  });

  test("pods stay where they are when every node is lost", async () => {
    expect(linesOf(await plan(shop, { kind: "lose", selector: "kubernetes.io/hostname" }))).toContainEqual(
      expect.stringMatching(/^Blocked: web 1 pod will not be evicted/),
    );
  });

  test("a rejected patch of a Secret is reported without the values that the server quotes", async () => {
    const send = refusing(
      shop,
      /token\?.*dryRun/,
      'patch: Invalid value: "map[data:map[key:aHVudGVy]]": unknown field "dta"',
    );
    expect((await plan(shop, apply(secret), { send })).rejected[0]?.message).toBe('patch: unknown field "dta"');
  });

  test("a deletion destroys a volume, and no Secret's value is read for it", async () => {
    const read: string[] = [];
    const send: Send = async (request) => {
      read.push(text(concatBytes(await Array.fromAsync((await shop.send(request)).body))));
      return shop.send(request);
    };
    const targets = ["sts/db", "pvc/data-db-0", "secret/token"]
      .map((one) => one.split("/"))
      .map(([resource = "", name = ""]) => ({ resource, name, namespace: "default" }));
    expect((await plan(shop, { kind: "delete", targets }, { send })).volumes).toMatchObject([
      { fate: "destroyed", capacity: "1Gi" },
    ]);
    expect(read.join()).toContain('"name":"token"');
    expect(read.join()).not.toContain(btoa("hunter22"));
  });

  test("an object may need an earlier one, but a webhook's denial is final", async () => {
    const inNew = (name: string): Manifest => patched(deployment(name, 1), { metadata: { namespace: "new" } });
    const change = apply(inNew("early"), manifest("v1 Namespace", "new"), inNew("late"), service("denied"));
    const report = await plan(shop, change, {
      send: refusing(shop, /default\/services\?.*dryRun/, "denied by a webhook"),
    });
    expect(report.rejected.map(({ message }) => message)).toEqual([
      "denied by a webhook",
      'namespaces "new" not found',
    ]);
    expect(report.pods).toMatchObject([{ object: { name: "late" }, created: 1 }]);
    expect(caveatsOf(report)).toMatch(/nor its webhooks could check them: deployment\/late/);
  });

  test("with the rights of one namespace, the verdict is incomplete and nothing is taken for missing", async () => {
    const send = refusing(shop, /^\/(?:api\/v1|apis\/[^/]+\/v[^/]+)\/[a-z]+\?/);
    const report = await plan(shop, apply(deployment("web", 2)), { send });
    expect([report.verdict, ...linesOf(report)]).toEqual([
      "incomplete",
      expect.stringMatching(/^Not known: - Whether the new pods find room is unknown/),
      "Pods: web 1 created, ready 1 → 2",
      "Objects: web updated",
    ]);
    expect(caveatsOf(report)).not.toContain("changing already");
    await expect(plan(shop, { kind: "drain", node: "a" }, { send })).rejects.toMatchObject({ code: "plan.unlisted" });
  });
});

test("what would happen anyway is not blamed on a change, and a failing template goes on failing", async () => {
  const cronJob = manifest("batch/v1 CronJob", "tick", {
    spec: {
      schedule: "* * * * *",
      jobTemplate: { spec: { template: template("tick", { pod: { restartPolicy: "Never" } }) } },
    },
  });
  const cluster = await startMemoryCluster([
    ...nodes,
    cronJob,
    deployment("huge", 1, { cpu: "9" }),
    deployment("crashing", 1),
  ]);
  const crashing = [...cluster.log.state().of(resources.pods)].find(([key]) => key.includes("crashing"))?.[0] ?? "";
  const status = {
    conditions: [{ type: "Ready", status: "False" }],
    containerStatuses: [{ name: "main", restartCount: 5 }],
  };
  await cluster.client.patch(resources.pods, crashing, { status }, { type: "merge", subresource: "status" });
  await cluster.create([deployment("starting", 2)], 0);
  const report = await plan(cluster, {
    kind: "delete",
    targets: [{ resource: "pod", namespace: "default", name: crashing.slice("default/".length) }],
  });
  expect([report.verdict, linesOf(report)[0], report.pods.length]).toEqual(["safe", "Pods: crashing 1 restarted", 1]);
  expect(caveatsOf(report)).toMatch(
    /changing already.*deployment\/starting[^]*assumed to fail too: deployment\/crashing/,
  );
});

test("an outcome that depends on the scheduler's choice says so", async () => {
  const cluster = await startMemoryCluster(nodes);
  const report = await plan(
    cluster,
    apply(deployment("first", 1, { cpu: "3" }), deployment("second", 1, { cpu: "3", ...inEast })),
    { runs: 10 },
  );
  expect(linesOf(report)[0]).toMatch(
    /^Less capacity or protection: second .*(?:cpu|CPU).*\(in [1-9] of 10 simulations\)$/,
  );
});

test("pods that fit only in the order of the files are not harmless", async () => {
  const cluster = await startMemoryCluster([node("a", "east", "1400m"), node("b", "west", "700m")]);
  const change = apply(deployment("large", 1, { cpu: "1400m" }), deployment("small", 1, { cpu: "100m" }));
  expect((await plan(cluster, change)).pending).toEqual([]);
  const report = await plan(cluster, change, { runs: runsDefault });
  expect(linesOf(report)[0]).toMatch(/^Less capacity or protection: large .*\(in [1-4] of 5 simulations\)$/);
});

describe("of two pods, a preemption takes", () => {
  const high = manifest("scheduling.k8s.io/v1 PriorityClass", "high", { value: 1_000 });
  const urgent = apply(deployment("urgent", 1, { cpu: "2", pod: { priorityClassName: "high" } }));

  test("the one that started last, although it was created first", async () => {
    const gated = deployment("late", 1, { cpu: "2", pod: { schedulingGates: [{ name: "wait" }] } });
    const cluster = await startMemoryCluster([node("a", "east"), high, gated]);
    const [key = ""] = cluster.log.current(resources.pods).keys();
    await cluster.create([deployment("early", 1, { cpu: "2" })]);
    await cluster.client.patch(resources.pods, key, { spec: { schedulingGates: null } }, { type: "merge" });
    await cluster.create([]);
    const { pods } = await plan(cluster, urgent);
    expect(pods.map(({ object }) => object.name).sort()).toEqual(["late", "urgent"]);
  });

  test("either, if they started in the same second", async () => {
    const both = ["one", "two"].map((name) => deployment(name, 1, { cpu: "2" }));
    const { pending } = await plan(await startMemoryCluster([node("a", "east"), high, ...both]), urgent, { runs: 10 });
    expect(pending.map(({ object }) => object.name).sort()).toEqual(["one", "two"]);
  });
});

test("operators, autoscalers, the webhooks of pods and later effects are named, and only a CRD gets a dry run", async () => {
  const configured = { container: { envFrom: [{ configMapRef: { name: "settings" } }] } };
  const schema: JsonObject = { openAPIV3Schema: { type: "object", properties: { size: { type: "integer" } } } };
  const cluster = await startMemoryCluster([
    ...nodes,
    manifest("v1 ConfigMap", "settings"),
    deployment("web", 1, configured),
    manifest("apiextensions.k8s.io/v1 CustomResourceDefinition", "caches.example.com", {
      spec: {
        group: "example.com",
        scope: "Namespaced",
        names: { kind: "Cache", plural: "caches" },
        versions: [{ name: "v1", served: true, storage: true, schema }],
      },
    }),
    manifest("example.com/v1 Cache", "hot", { size: 1 }),
    manifest("autoscaling/v2 HorizontalPodAutoscaler", "web", {
      spec: { maxReplicas: 3, scaleTargetRef: { apiVersion: "apps/v1", kind: "Deployment", name: "web" } },
    }),
    manifest("admissionregistration.k8s.io/v1 MutatingWebhookConfiguration", "mesh", {
      webhooks: [
        {
          name: "inject.example.com",
          clientConfig: { url: "https://mesh.invalid" },
          rules: [{ operations: ["CREATE"], apiGroups: [""], apiVersions: ["v1"], resources: ["pods"] }],
          sideEffects: "None",
          admissionReviewVersions: ["v1"],
        },
      ],
    }),
  ]);
  const settings = manifest("v1 ConfigMap", "settings", { data: { a: "b" } });
  const cache = (size: JsonValue): Manifest => manifest("example.com/v1 Cache", "hot", { size });
  const caveats = caveatsOf(await plan(cluster, apply(cache(2), settings, deployment("web", 2, configured))));
  expect(caveats).toMatch(
    /Operators.*cache\/hot[^]*inject\.example\.com[^]*horizontalpodautoscaler\/web[^]*not restarted.*web/,
  );
  // Only a dry run can find that the size is invalid. An aggregated API has no definition.
  const aggregated: Send = (request) =>
    cluster.send({
      ...request,
      target: request.target.replace("customresourcedefinitions/caches", "customresourcedefinitions/none"),
    });
  expect((await plan(cluster, apply(cache("big")), { send: aggregated })).rejected).toEqual([]);
  expect(
    (await plan(cluster, apply(cache("big")), { send: refusing(cluster, /customresourcedefinitions/) })).rejected,
  ).toHaveLength(1);
});

test("a VolumeAttributesClass stays Terminating only if it is in use", async () => {
  const classes = ["used", "unused"].map((name) =>
    manifest("storage.k8s.io/v1 VolumeAttributesClass", name, { driverName: "x.io", parameters: { iops: "1" } }),
  );
  const user = patched(claim("data", "disk"), { spec: { volumeAttributesClassName: "used" } });
  const cluster = await startMemoryCluster([...nodes, disks, ...classes, user]);
  const targets = ["used", "unused"].map((name) => ({ resource: "volumeattributesclasses", namespace: "", name }));
  const report = await plan(cluster, { kind: "delete", targets });
  expect(caveatsOf(report)).not.toContain("finalizers");
  expect(linesOf(report).filter((line) => line.includes("Terminating"))).toEqual([
    expect.stringContaining(" used stays Terminating until no claim or volume refers to it"),
  ]);
});

test("a request that could change the cluster is never sent", () => {
  const send = withoutEffect(() => Promise.reject(new Error("sent")));
  expect(() => send({ method: "POST", target: "/api/v1/namespaces" })).toThrow("only reads");
  expect(() => send({ method: "DELETE", target: "/api/v1/nodes/a?dryRun=All", body: utf8("{}") })).toThrow(
    "only reads",
  );
});
