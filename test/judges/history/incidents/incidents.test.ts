// Proves `why` on a few incidents. `main.ts` runs many.
import type { UndoPlan } from "@keelson/undo";
import type { Explanation } from "@keelson/why";
import { expect, test } from "vitest";
import { askHistory } from "../../../../services/apiserver/src/testing/history-client.ts";
import { withCluster } from "../cluster.ts";
import { deployment, manifest, service, webhook } from "./application.ts";
import { type Incident, runIncident } from "./incident.ts";
import { Operator } from "./operator.ts";
import { flatten } from "./outcome.ts";

const plain: Omit<Incident, "harm"> = {
  workload: "Deployment",
  features: [],
  hasReadinessProbe: false,
  exitsOnError: true,
  explainsExit: false,
  before: [],
  after: ["pod-deleted"],
};

test.each<[Partial<Incident> & Pick<Incident, "harm">, string, string]>([
  [{ harm: "pool-label-removed", after: ["node-label", "pod-deleted"] }, "named", "Unschedulable"],
  [{ harm: "egress-denied", after: ["log-level"] }, "ranked first", "ContainerExited"],
])(
  "%j: the culprit is %s",
  async (incident, outcome, reason) => {
    const result = await runIncident(1, { ...plain, ...incident });
    const judged = flatten(result.waits).find(({ change, suspects }) => change !== undefined || suspects.length > 0);
    expect([result.outcome, judged?.reason]).toEqual([outcome, reason]);
  },
  120_000,
);

test.each([
  [
    "database-selector-typo",
    { reason: "SelectsNoPod", change: { fields: ["spec.selector.app"] }, evidence: { kind: "selector" } },
  ],
  // A pod may listen on a port that it does not declare, so this one is not proved.
  [
    "database-protocol-wrong",
    { reason: "ProtocolMismatch", suspects: [{ change: { fields: ["spec.ports[main].protocol"] } }] },
  ],
])(
  "a ready front end leads through a ready server to the back end, and to the change behind %s",
  async (harm, root) => {
    const { waits } = await runIncident(1, { ...plain, ignoresDatabase: true, asksFrontEnd: true, harm, after: [] });
    expect(flatten(waits).map(({ object }) => object)).toEqual(["deployment/front", "deployment/web", "service/db"]);
    expect(flatten(waits).at(-1)).toMatchObject(root);
  },
  120_000,
);

test("a crash loop is blamed on its command and not on who deleted a pod, and dates from its beginning", async () => {
  const lingerMs = 6 * 60_000;
  const { waits, culprit, askedMs } = await runIncident(1, { ...plain, harm: "unknown-flag", lingerMs });
  const crash = flatten(waits).at(-1);
  expect(crash).toMatchObject({ reason: "ContainerExited", suspects: [{ change: { user: culprit } }] });
  const minutes = (askedMs - (crash?.sinceMs ?? 0)) / 60_000;
  expect(Math.floor(minutes)).toBe(6);
}, 120_000);

test("a blip some time before neither hides the culprit nor dates the failure, and an added setting is a weak suspect", async () => {
  const blip = { hasReadinessProbe: true, exitsOnError: false, blipBeforeMs: 20_000 };
  const incident = { ...plain, ...blip, harm: "binding-deleted", before: ["new-setting"], after: [] };
  const { waits, culprit, askedMs } = await runIncident(1, incident);
  const { suspects = [], sinceMs = 0 } = flatten(waits).find(({ reason }) => reason === "ContainerNotReady") ?? {};
  expect(suspects[0]).toMatchObject({ change: { user: culprit }, isWeak: false });
  expect(suspects.slice(1).filter(({ isWeak }) => isWeak !== true)).toEqual([]);
  expect(askedMs - sinceMs).toBeLessThan(blip.blipBeforeMs);
}, 120_000);

test("a rotated Secret is suspected of a pod that still has the old value", async () => {
  const rotation = { harm: "password-rotated-without-restart", hasReadinessProbe: true, exitsOnError: false };
  const { waits, culprit } = await runIncident(1, { ...plain, ...rotation, after: ["log-level"] });
  expect(flatten(waits).flatMap(({ suspects }) => suspects)[0]).toMatchObject({
    change: { user: culprit, object: "secret/credentials" },
    text: expect.stringContaining("still has the value from before this change"),
  });
}, 120_000);

test("the pod of a volume whose Node was deleted is traced to that deletion", async () => {
  const { waits, culprit } = await runIncident(1, { ...plain, harm: "volume-node-deleted", features: ["storage"] });
  expect(flatten(waits).flatMap(({ change }) => change ?? [])[0]).toMatchObject({
    user: culprit,
    type: "delete",
    ref: { resource: "nodes" },
  });
}, 120_000);

test("a recording that starts after the failure says so, and blames nobody", async () => {
  const { waits } = await runIncident(1, {
    ...plain,
    harm: "unknown-flag",
    after: ["log-level"],
    isRecordedLate: true,
  });
  const crash = flatten(waits).find(({ reason }) => reason === "ContainerExited");
  expect(crash).toMatchObject({ suspects: [], unseen: { hasBegun: true } });
}, 120_000);

test("a Deployment that was created again is blamed for the field that differs, and the undo of that keeps it", async () => {
  const { change, plan } = await withCluster({ seed: "replaced", nodes: 1 }, async (cluster) => {
    const as = (user: string): Operator => new Operator(cluster, user, "Deployment");
    await as("ada").create(manifest("Namespace", "shop"), deployment("web"));
    await cluster.settle();
    await as("bob")
      .replacing()
      .patchPod({ nodeSelector: { pool: "gone" } });
    await cluster.settle();
    const { waits } = await askHistory<Explanation>(cluster.api, "diagnoses?namespace=shop&object=deployment/web");
    const [cause] = flatten(waits).flatMap((wait) => wait.change ?? []);
    return { change: cause, plan: await askHistory<UndoPlan>(cluster.api, `undoplans?revision=${cause?.revision}`) };
  });
  expect(change).toMatchObject({
    user: "bob",
    did: "created it again, and set nodeSelector.pool to gone",
    fields: ["spec.template.spec.nodeSelector.pool"],
  });
  expect(plan.steps).toMatchObject([{ object: "deployment/web", action: "update" }]);
  expect(plan.steps[0]?.preview.after).not.toHaveProperty("spec.template.spec.nodeSelector");
}, 120_000);

test("a workload whose pods join a Service is suspected of the requests that they get", async () => {
  const waits = await withCluster({ seed: "stray", nodes: 1 }, async (cluster) => {
    const as = (user: string): Operator => new Operator(cluster, user, "Deployment");
    const server = deployment("api", { container: { ports: [{ containerPort: 80 }] } });
    await as("ada").create(manifest("Namespace", "shop"), service("api", 80), server);
    await cluster.settle();
    const spec = { containers: [{ name: "main", image: "public.example/idle:1" }] };
    const labels = { app: "api", role: "worker" };
    const template = { metadata: { labels }, spec };
    await as("bob").create(manifest("Deployment", "worker", { spec: { selector: { matchLabels: labels }, template } }));
    await cluster.settle();
    return (await askHistory<Explanation>(cluster.api, "diagnoses?namespace=shop&object=service/api")).waits;
  });
  expect(waits).toMatchObject([{ reason: "PortNotServed", suspects: [{ change: { object: "deployment/worker" } }] }]);
}, 120_000);

test("an object that keeps its finalizer is traced to whoever removed the controller", async () => {
  const waits = await withCluster({ seed: "finalizer", nodes: 0 }, async (cluster) => {
    const as = (user: string): Operator => new Operator(cluster, user, "Deployment");
    const controller = deployment("backup", { spec: { serviceAccountName: "backup" } });
    await as("ada").create(manifest("Namespace", "shop"), controller, manifest("ConfigMap", "plan"));
    await as("system:serviceaccount:shop:backup").patch("ConfigMap", "plan", {
      metadata: { finalizers: ["example.com/backup"] },
    });
    await as("bob").delete("Deployment", "backup");
    await as("carol").delete("ConfigMap", "plan");
    return (await askHistory<Explanation>(cluster.api, "explanations?namespace=shop&object=configmap/plan")).waits;
  });
  expect(flatten(waits).map(({ reason, change }) => [reason, change?.user])).toEqual([
    ["Terminating", "carol"],
    ["Finalizer", "bob"],
  ]);
}, 120_000);

test("a webhook without a server is the cause, and not the creation of a workload that runs into it", async () => {
  const waits = await withCluster({ seed: "webhook", nodes: 0 }, async (cluster) => {
    const as = (user: string): Operator => new Operator(cluster, user, "Deployment");
    const clientConfig = { service: { namespace: "audit", name: "audit" } };
    const webhooks = [webhook("audit.example.com", "/", { clientConfig })];
    await as("ada").create(manifest("Namespace", "shop"));
    await as("bob").create(manifest("ValidatingWebhookConfiguration", "audit", { webhooks }));
    await cluster.settle();
    await as("carol").create(deployment("web"));
    await cluster.settle();
    return (await askHistory<Explanation>(cluster.api, "diagnoses?namespace=shop&object=deployment/web")).waits;
  });
  const named = flatten(waits).flatMap(({ change, suspects }) => change ?? suspects.map((suspect) => suspect.change));
  expect(new Set(named.map(({ user }) => user))).toEqual(new Set(["bob"]));
}, 120_000);
