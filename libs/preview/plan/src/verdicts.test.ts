// Proves the verdicts that people act on: the grade, the first line, the exit code, and what a plan says that it does not know.
import { type JsonObject, objectsAt } from "@keelson/api";
import { concatBytes, text } from "@keelson/base";
import { describe, expect, test } from "vitest";
import { asHooks } from "../testing/applications.ts";
import { deployment, type Edit, type Manifest, manifest, patched, service } from "../testing/mod.ts";
import { forbidding, responseOf } from "../testing/responses.ts";
import type { Change } from "./change.ts";
import type { Send } from "./cluster/requests.ts";
import { readPath } from "./cluster/retries.ts";
import { configValueCharsMax } from "./limits.ts";
import { planChange } from "./plan.ts";
import { exitCodeOf, type Report } from "./report.ts";
import { sectionsOf, verdictText } from "./sections.ts";
import * as make from "../testing/mod.ts";

const nodes = [make.node("a", "east"), make.node("b", "west")];

/** Starts a cluster, and returns a function that plans on it. `wrap` may stand between the plan and the cluster. */
async function planner(objects: readonly Manifest[]) {
  const { send, clock } = await make.startMemoryCluster(objects);
  return (edit: Edit | Change, wrap = (inner: Send) => inner): Promise<Report> =>
    planChange("kind" in edit ? edit : make.changeOf(edit, objects), { send: wrap(send), clock, runs: 1 });
}

const outcomeOf = (report: Report) => [exitCodeOf(report), verdictText(report)];
const linesOf = ({ consequences }: Report): readonly string[] =>
  consequences.map(
    ({ grade, object, message }) => `${grade}: ${object ? `${object.kind}/${object.name} ` : ""}${message}`,
  );

describe("in a shop", async () => {
  const secret = manifest("v1 Secret", "login", { stringData: { password: "hunter22" } });
  const account = manifest("v1 ServiceAccount", "web");
  const webWith = (key: string, image = "app:1") =>
    deployment("web", 2, { ...make.readingKey("login", key), image, pod: { serviceAccountName: "web" } });
  const balancer = patched(service("edge"), { spec: { type: "LoadBalancer" } });
  const recreated = (image: string) =>
    patched(deployment("single", 1, { image }), { spec: { strategy: { type: "Recreate" } } });
  const plan = await planner([
    ...nodes,
    ...[
      secret,
      account,
      webWith("password"),
      service("web"),
      recreated("app:1"),
      service("single"),
      make.ingress("single", ["shop.example.com"]),
    ],
    ...make.namespaceWith("ingress", deployment("edge", 2), balancer),
    ...[make.definition("Widget"), manifest("example.com/v1 Widget", "blue")],
  ]);

  test("a rollout is harmless, and the report has the changed field", async () => {
    const report = await plan({ kind: "apply", namespace: "default", objects: [webWith("password", "app:1.1")] });
    expect(outcomeOf(report)).toEqual([0, expect.stringMatching(/^Harmless, if the new containers work/)]);
    expect(report.objects[0]?.fields).toEqual([
      { path: "spec.template.spec.containers[main].image", before: '"app:1"', after: '"app:1.1"' },
    ]);
  });

  test("deletions are graded by what stops working, and a restart is only a brief gap", async () => {
    const deleting = async (object: Manifest) => outcomeOf(await plan({ delete: [object] }));
    expect(await deleting(manifest("v1 Namespace", "ingress"))).toEqual([
      2,
      expect.stringMatching(/^Lasting outage: \w+\/edge -n ingress/),
    ]);
    expect(await deleting(patched(balancer, { metadata: { namespace: "ingress" } }))).toEqual([
      2,
      expect.stringMatching(/^Lasting outage: service\/edge .* outside/),
    ]);
    expect(await deleting(make.definition("Widget"))).toEqual([
      2,
      expect.stringMatching(/^Data lost: .*widgets.example.com .* takes 1 object/),
    ]);
    const restart = await plan({ apply: [recreated("app:1.1")] });
    expect(linesOf(restart).filter((line) => !line.startsWith("harmless"))).toEqual([
      expect.stringMatching(/^brief-gap: Ingress\/single /),
      "brief-gap: Service/single loses every endpoint until a new pod is ready",
    ]);
    expect([exitCodeOf(restart), exitCodeOf(restart, "degraded")]).toEqual([2, 0]);
  });

  test("a webhook that fails closed and has no backend takes the pods of a rollout", async () => {
    const report = await plan({ apply: [make.webhook("nobody", "default"), recreated("app:1.1")] });
    expect(report.grade).toBe("outage");
    expect(report.pods).toMatchObject([{ object: { name: "single" }, readyBefore: 1, readyAfter: 0 }]);
    expect(report.blocked[0]?.message).toMatch(/failed calling webhook "nobody.example.com"/);
  });

  test("a missing key, a deleted account and a policy that denies all are what why would say", async () => {
    expect(outcomeOf(await plan({ apply: [webWith("token")] }))).toEqual([
      2,
      expect.stringMatching(/deployment\/web .*secret\/login has no key token/),
    ]);
    expect(outcomeOf(await plan({ delete: [account] }))).toEqual([
      2,
      expect.stringMatching(/deployment\/web .*serviceaccount\/web does not exist/),
    ]);
    const denied = await plan({ apply: [make.networkPolicy("deny", {})] });
    expect(linesOf(denied)).toContainEqual(expect.stringMatching(/^outage: Service\/web .*networkpolicy\/deny/));
  });

  test("a Secret is read only if a key is in doubt, and its values reach no report", async () => {
    const read: string[] = [];
    const recording =
      (send: Send): Send =>
      async (request) => {
        if (request.method === "GET") read.push(text(concatBytes(await Array.fromAsync((await send(request)).body))));
        return send(request);
      };
    await plan({ apply: [webWith("password", "app:1.1")] }, recording);
    const rotated = await plan({ apply: [patched(secret, { stringData: { password: "swordfish" } })] });
    expect(read.join()).not.toContain(btoa("hunter22"));
    expect(JSON.stringify(rotated)).not.toMatch(/hunter|swordfish|aHVudGVy|c3dvcmRm/);
    expect(rotated.consequences[0]).toMatchObject({ grade: "unknown", fields: [{ path: "data.password" }] });
    expect([exitCodeOf(rotated), exitCodeOf(rotated, "unknown"), rotated.verdict]).toEqual([0, 3, "incomplete"]);
  });

  test("a user who may only read gets a plan, and is told what was not asked", async () => {
    const applying = (object: Manifest) =>
      plan({ kind: "apply", namespace: "default", objects: [object] }, forbidding(/dryRun/));
    const report = await applying(webWith("password", "app:1.1"));
    expect([report.grade, report.pods[0]?.restarted]).toEqual(["harmless", 2]);
    expect(report.notSimulated.map(({ message }) => message)).toContainEqual(
      expect.stringMatching(/no dry run.*deployment\/web/),
    );
    expect((await applying(patched(service("new"), { spec: { port: 1 } }))).rejected).toHaveLength(1);
    expect((await plan({ delete: [account] }, forbidding(/dryRun/))).grade).toBe("degraded");
  });

  test("what may not be read proves nothing", async () => {
    const blind = forbidding(/secrets|rolebindings/);
    expect((await plan({ apply: [webWith("password", "app:1.1")] }, blind)).grade).toBe("harmless");
    expect(linesOf(await plan({ apply: [webWith("token")] }, blind))[0]).toMatch(
      /^unknown: .*could not be read: secret\/login/,
    );
    expect(linesOf(await plan({ apply: [secret] }, blind))[0]).toMatch(/^unknown: You may not read these/);
    expect(
      linesOf(
        await plan(
          { apply: make.clusterRights("new", "default", { apiGroups: [""], resources: ["pods"], verbs: ["get"] }) },
          blind,
        ),
      ),
    ).toContainEqual(expect.stringMatching(/^unknown: ClusterRole.*which you may not list/));
  });

  test("the right to list the Secrets of the change's namespace is enough", async () => {
    const own = forbidding(/^\/api\/v1\/secrets/);
    expect((await plan({ apply: [webWith("password", "app:1.1")] }, own)).grade).toBe("harmless");
    expect(verdictText(await plan({ apply: [webWith("token")] }, own))).toMatch(/secret\/login has no key token/);
  });

  test("a Secret that the installer's own Job or hook may create is not known, and without the right to it is missing", async () => {
    const creating = (resource: string) =>
      make.clusterRights("setup", "default", { apiGroups: [""], resources: [resource], verbs: ["create"] });
    const setup = [manifest("v1 ServiceAccount", "setup"), make.job("setup", { pod: { serviceAccountName: "setup" } })];
    const server = [deployment("server", 1, make.readingKey("generated", "key")), service("server")];
    const known = [0, expect.stringMatching(/^Not known: secret\/generated .* assumed to be created by job\/setup/)];
    expect(outcomeOf(await plan({ apply: [...creating("secrets"), ...server, ...setup] }))).toEqual(known);
    expect((await plan({ apply: [...creating("pods"), ...server, ...setup] })).grade).toBe("degraded");
    const hooked = await plan({ apply: server, hooks: asHooks([...creating("secrets"), ...setup]) });
    expect([...outcomeOf(hooked), hooked.pods.map(({ object }) => object.name)]).toEqual([...known, ["server"]]);
  });
});

test("the loss of a node is harmless if its pods find room elsewhere, and a Service keeps an endpoint", async () => {
  const plan = await planner([...nodes, deployment("web", 2), service("web"), make.workload("DaemonSet", "agent", {})]);
  expect(linesOf(await plan({ lose: "a" })).filter((line) => !line.startsWith("harmless"))).toEqual([]);
});

test("a drain of the only node quotes the scheduler", async () => {
  const plan = await planner([make.node("a", "east"), deployment("web", 1)]);
  expect(linesOf(await plan({ drain: "a" }))[0]).toMatch(/^outage: Deployment\/web .*were unschedulable/);
});

describe("a pod without room", () => {
  const large = (replicas: number, cpu = "3") => ({ apply: [deployment("large", replicas, { cpu })] });
  const labelled = (labels: JsonObject) => nodes.map((node) => patched(node, { metadata: { labels } }));
  const autoscaling = ({ notSimulated }: Report): string =>
    notSimulated.flatMap(({ topic, message }) => (topic === "autoscaler" ? message : [])).join("\n");

  test("gets a node from cluster-autoscaler, within the size of its group and of its nodes", async () => {
    const status = "nodeGroups:\n- name: eks-main-1234\n  health: {cloudProviderTarget: 2, minSize: 1, maxSize: 4}\n";
    const plan = await planner([
      ...labelled({ "eks.amazonaws.com/nodegroup": "main" }),
      ...make.namespaceWith("kube-system", manifest("v1 ConfigMap", "cluster-autoscaler-status", { data: { status } })),
      make.workload("DaemonSet", "agent", {}, { cpu: "500m" }),
    ]);
    expect(outcomeOf(await plan(large(4)))).toEqual([
      0,
      expect.stringMatching(/^Not known: cluster-autoscaler would add 2 nodes to main/),
    ]);
    const tooMany = await plan(large(5));
    expect([tooMany.grade, tooMany.pending[0]?.pods, autoscaling(tooMany)]).toEqual([
      "degraded",
      1,
      expect.stringMatching(/add 2 nodes[^]*no node for the Pending/),
    ]);
    // It would fit an empty node, but not beside the DaemonSet's pod.
    expect(autoscaling(await plan(large(1, "3800m")))).toMatch(/^cluster-autoscaler would add no node/);
  });

  test("gets a node of its size from Karpenter, within the pool's limit and requirements", async () => {
    const schema = { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } };
    const definition = patched(make.definition("NodePool"), {
      metadata: { name: "nodepools.karpenter.sh" },
      spec: {
        group: "karpenter.sh",
        scope: "Cluster",
        versions: [{ name: "v1", served: true, storage: true, schema }],
      },
    });
    const requirements = [{ key: "kubernetes.io/arch", operator: "In", values: ["amd64", "arm64"] }];
    const pool = manifest("karpenter.sh/v1 NodePool", "general", {
      spec: { limits: { cpu: 20 }, template: { spec: { requirements } } },
    });
    const plan = await planner([...nodes, definition, pool]);
    const on = (arch: string) => ({
      apply: [deployment("built", 1, { pod: { nodeSelector: { "kubernetes.io/arch": arch } } })],
    });
    expect(autoscaling(await plan(large(1, "12")))).toMatch(/^Karpenter would add 1 node to general/);
    expect((await plan(large(2, "12"))).pending).toMatchObject([{ pods: 1 }]);
    expect([(await plan(on("arm64"))).grade, (await plan(on("s390x"))).grade]).toEqual(["unknown", "degraded"]);
  });
});

describe("what only looks harmless", async () => {
  const login = manifest("v1 Secret", "db-login");
  const secrets = ["by-widget", "by-file", "unnamed"].map((name) => manifest("v1 Secret", name));
  const db = (image: string) => make.statefulSet("db", 1, "disk", { image });
  const plan = await planner([
    ...nodes,
    make.storageClass("disk"),
    db("pgvector:pg15"),
    deployment("web", 3),
    service("web"),
    ...make.namespaceWith("old", deployment("api", 1), service("api"), login, ...secrets),
    manifest("v1 Service", "alias", { spec: { type: "ExternalName", externalName: "api.old.svc.cluster.local" } }),
    deployment("reader", 1, { container: { args: ["--secret=old/db-login"] } }),
    make.definition("Widget", { from: { type: "string" } }),
    manifest("example.com/v1 Widget", "blue", { from: "old/by-widget" }),
    manifest("v1 ConfigMap", "long", {
      data: { file: `${"# filler\n".repeat(configValueCharsMax / 8)}secret: old/by-file` },
    }),
  ]);

  test("a deletion is not harmless while any object names what it deletes", async () => {
    const report = await plan({ delete: make.within("old", deployment("api", 1), service("api"), login, ...secrets) });
    expect(
      linesOf(report)
        .filter((line) => / (?:Service\/api|Secret)/.test(line))
        .sort(),
    ).toEqual([
      expect.stringMatching(/^harmless: Secret\/unnamed/),
      expect.stringMatching(/^unknown: Secret\/by-file .*configmap\/long/),
      expect.stringMatching(/^unknown: Secret\/by-widget .*blue/),
      expect.stringMatching(/^unknown: Secret\/db-login .*deployment\/reader/),
      expect.stringMatching(/^unknown: Service\/api .*service\/alias/),
    ]);
  });

  test("another major version on a volume is not known, and an image that is no name does not start", async () => {
    expect((await plan({ apply: [db("pgvector:pg17")] })).consequences[0]?.reason).toBe("image-may-not-work");
    const report = await plan({ apply: [deployment("web", 3, { image: `web:\${TAG}` })] });
    expect(linesOf(report)[0]).toMatch(/^degraded: Deployment\/web .*InvalidImageName/);
  });

  test("on upstream, a namespace is not deleted while an aggregated API is down", async () => {
    const upstream =
      (send: Send): Send =>
      async (request) => {
        if (request.target.startsWith("/apis/dead.example.com"))
          return responseOf(503, { message: "service unavailable" });
        if (request.target === "/version") return responseOf(200, { goVersion: "go1.24.6" });
        if (request.target !== "/apis") return send(request);
        const groups = objectsAt((await readPath(send, "/apis")).body, "groups");
        return responseOf(200, { groups: [...groups, { name: "dead.example.com", versions: [{ version: "v1" }] }] });
      };
    const { blocked } = await plan({ delete: [manifest("v1 Namespace", "old")] }, upstream);
    expect(blocked).toMatchObject([
      { object: { name: "old" }, message: expect.stringContaining("v1.dead.example.com") },
    ]);
  });
});

test("the consequence of a volume that is attached elsewhere says Multi-Attach", async () => {
  const on = (node: string) =>
    patched(deployment("files", 1, make.mounting({ persistentVolumeClaim: { claimName: "files" } })), {
      spec: { template: { spec: { nodeSelector: { "kubernetes.io/hostname": node } } } },
    });
  const plan = await planner([
    make.node("a", "east"),
    make.node("b", "east"),
    manifest("v1 PersistentVolume", "disk", {
      spec: {
        storageClassName: "disk",
        accessModes: ["ReadWriteOnce"],
        capacity: { storage: "1Gi" },
        csi: { driver: "csi.example.com", volumeHandle: "disk" },
      },
    }),
    make.claim("files", "disk"),
    on("a"),
  ]);
  expect(linesOf(await plan({ apply: [on("b")] }))[0]).toContain("Multi-Attach");
});

describe("a gate", async () => {
  const web = (replicas: number, container: JsonObject = {}) =>
    deployment("web", replicas, { container: { resources: { limits: { memory: "1024Mi" } }, ...container } });
  const { send, clock } = await make.startMemoryCluster([...nodes, web(3), service("web")]);
  const plan = (object: Manifest, accepted: readonly string[] = [], wrap = forbidding(/dryRun|secrets/)) =>
    planChange(
      { kind: "apply", namespace: "default", objects: [object] },
      { send: wrap(send), clock, runs: 1, accepted },
    );

  test("makes no remark on what does not change", async () => {
    expect(await plan(web(3))).toMatchObject({ consequences: [], objects: [], notSimulated: [] });
  });

  test("passes what is accepted, and nothing else", async () => {
    const name = "scaled-down:default/deployment/web";
    const report = await plan(web(2, { args: ["--new"] }), [name]);
    expect([report.grade, exitCodeOf(report), exitCodeOf(report, "unknown")]).toEqual(["degraded", 0, 3]);
    expect(sectionsOf(report)[0]?.title).toBe("Less capacity or protection (accepted)");
    const worse = await plan(web(0), [name]);
    expect([exitCodeOf(worse), worse.notSimulated.at(-1)?.message]).toEqual([
      2,
      `${name} is accepted, and does not occur.`,
    ]);
    expect(worse.consequences.find(({ object }) => object?.kind === "Service")?.causes).toMatchObject([
      { kind: "Deployment" },
    ]);
  });

  test("is usable with the permissions of one namespace", async () => {
    const own = forbidding(/^\/(?:api\/v1|apis\/[^/]+\/v[^/]+)\/[a-z]+\?/);
    const report = await plan(web(4), [], own);
    expect([
      exitCodeOf(report),
      exitCodeOf(report, "outage"),
      exitCodeOf(await plan(web(4), ["room-not-known"], own)),
    ]).toEqual([3, 0, 0]);
  });
});

test("a claim that no container mounts any more is abandoned, although the pod still lists it", async () => {
  const { pod = {}, container = {} } = make.mounting({ persistentVolumeClaim: { claimName: "files" } });
  const plan = await planner([
    ...nodes,
    make.storageClass("disk"),
    make.claim("files", "disk"),
    deployment("files", 1, { pod, container }),
    make.statefulSet("db", 1, "disk", { container }),
  ]);
  const harmsOf = async (object: Manifest) =>
    (await plan({ apply: [object] })).consequences
      .filter(({ grade }) => grade === "outage")
      .map(({ reason }) => reason);
  expect(await harmsOf(deployment("files", 1, { pod }))).toEqual(["claim-abandoned"]);
  expect(await harmsOf(make.statefulSet("db", 1, "disk"))).toEqual(["claim-abandoned"]);
  const elsewhere = { volumeMounts: [{ name: "data", mountPath: "/srv" }] };
  expect(await harmsOf(deployment("files", 1, { pod, container: elsewhere }))).toEqual([]);
});
