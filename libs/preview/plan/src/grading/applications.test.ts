// Proves the limits of the rules about whole applications: beside each harmless change are those that differ in one respect, and are not.
import type { JsonObject } from "@keelson/api";
import { expect, test } from "vitest";
import * as app from "../../testing/applications.ts";
import * as make from "../../testing/mod.ts";
import { deployment, type Edit, type Manifest, manifest, patched, service } from "../../testing/mod.ts";
import type { Grade } from "../grades.ts";
import { planChange } from "../plan.ts";
import { verdictText } from "../sections.ts";

/** The reason is that of one consequence with the plan's grade. */
type Case = readonly [title: string, grade: Grade, reason: string, cluster: readonly Manifest[], edit: Edit];

async function planOn(objects: readonly Manifest[], edit: Edit) {
  const { send, clock } = await make.startMemoryCluster([make.node("a", "east"), ...objects]);
  return planChange(make.changeOf(edit, objects), { send, clock, runs: 1 });
}

async function check([, grade, reason, cluster, edit]: Case): Promise<void> {
  const report = await planOn(cluster, edit);
  const reasons = report.consequences.filter((one) => one.grade === report.grade).map((one) => one.reason);
  expect([report.grade, reasons], verdictText(report)).toEqual([grade, expect.arrayContaining([reason])]);
}

const server = deployment("server", 1, make.readingKey("generated", "key"));
const hooks = app.asHooks(app.secretMaker("--secret=generated"));
const generated = ["unknown", "object-may-be-generated"] as const;
const aggregatedApi = manifest("apiregistration.k8s.io/v1 APIService", "v1.example.org", {
  spec: {
    group: "example.org",
    version: "v1",
    groupPriorityMinimum: 1,
    versionPriority: 1,
    insecureSkipTLSVerify: true,
    service: { namespace: "default", name: "server", port: 80 },
  },
});
const guarding = (resource: string) => [server, service("server"), make.webhook("server", "default", { resource })];

test.for<Case>([
  [
    "an earlier hook, for a webhook that guards nothing yet",
    "harmless",
    "made-by-hook",
    [],
    { hooks, apply: guarding("limitranges") },
  ],
  ["an earlier hook, for a webhook on existing objects", ...generated, [], { hooks, apply: guarding("nodes") }],
  [
    "an earlier hook, for an aggregated API",
    ...generated,
    [],
    { hooks, apply: [server, service("server"), aggregatedApi] },
  ],
  ["an earlier hook, for a workload that exists", ...generated, [deployment("server", 1)], { hooks, apply: [server] }],
  [
    "an earlier hook, for the successor of a workload",
    ...generated,
    [deployment("old", 1)],
    { hooks, apply: [server], delete: [deployment("old", 1)] },
  ],
  [
    "a hook that is told another name",
    ...generated,
    [],
    { hooks: app.asHooks(app.secretMaker("--secret=generated-2")), apply: [server] },
  ],
  ["a Job that nothing waits for", ...generated, [], { apply: [...app.secretMaker("--secret=generated"), server] }],
])("a Secret that is left to %s is %s", check);

test("the verdict and the report name the assumption on which a harmless plan rests", async () => {
  const report = await planOn([], { hooks, apply: [server] });
  expect(verdictText(report)).toMatch(/^Harmless, if the new containers work and the assumptions below hold: /);
  expect(report.notSimulated.find(({ topic }) => topic === "assumption")?.message).toMatch(/hook.*secret\/generated/);
});

const [home, operator, instance] = [app.homeOf("Cache"), app.operatorOf("Cache"), app.instanceOf("Cache")];
const onAllNodes = { apiGroups: ["apps"], resources: ["daemonsets"], verbs: ["create"] };
const created = ["unknown", "custom-resource-created"] as const;
const deleted = ["unknown", "custom-resource-deleted"] as const;
const held = app.instanceOf("Cache", { finalizers: ["example.com/bucket"] });

test.for<Case>([
  ["comes with its operator", "harmless", "installed-with-operator", [], { apply: [...home, ...operator, instance] }],
  ["comes to an operator that runs", ...created, [...home, ...operator], { apply: [instance] }],
  ["comes without an operator", ...created, [], { apply: [...home, instance] }],
  [
    "comes with an operator of nodes",
    ...created,
    [],
    { apply: [...home, ...app.operatorOf("Cache", {}, onAllNodes), instance] },
  ],
  [
    "comes to where other pods run",
    ...created,
    make.namespaceWith("cache", deployment("web", 1)),
    { apply: [make.definition("Cache"), ...operator, instance] },
  ],
  [
    "goes with its operator",
    "harmless",
    "removed-with-operator",
    [...home, ...operator, instance],
    { delete: [...operator, instance] },
  ],
  ["goes alone", ...deleted, [...home, ...operator, instance], { delete: [instance] }],
  [
    "goes with its operator, and has a finalizer",
    "degraded",
    "new-problem",
    [...home, ...operator, held],
    { delete: [...operator, held] },
  ],
  [
    "goes with its operator, beside a claim",
    ...deleted,
    [...home, ...operator, instance, ...make.within("cache", make.claim("data", "disk"))],
    { delete: [...operator, instance] },
  ],
])("a custom resource that %s is %s", check);

const proxyHome = manifest("v1 Namespace", "proxy");
const site = [deployment("web", 1), service("web")];
const removal = (objects: readonly Manifest[], ...others: readonly Manifest[]) =>
  ["outage", "exposed-service-deleted", [proxyHome, ...others, ...objects], { delete: objects }] as const;

test.for<Case>([
  ["its install", "harmless", "first-default-class-created", [], { apply: [proxyHome, ...app.proxy()] }],
  [
    "its install beside an Ingress without a class",
    "unknown",
    "default-class-created",
    [...site, make.ingress("web", ["a.example.com"])],
    { apply: [proxyHome, ...app.proxy()] },
  ],
  [
    "its removal without routes",
    "harmless",
    "idle-proxy-deleted",
    [proxyHome, ...site, ...app.proxy()],
    { delete: app.proxy() },
  ],
  ["its removal with an Ingress", ...removal(app.proxy(), ...site, make.ingress("web", ["a.example.com"]))],
  [
    "its removal with a default backend",
    ...removal(app.proxy({ container: { args: ["--backend=default/web"] } }), ...site),
  ],
  [
    "its removal with a mounted file",
    ...removal(
      app.proxy(make.mounting({ configMap: { name: "routes" } })),
      ...make.within("proxy", manifest("v1 ConfigMap", "routes")),
    ),
  ],
  ["its removal with a port that is not HTTP's", ...removal(app.proxy({}, 5432))],
  [
    "the removal of its Service alone",
    "outage",
    "exposed-service-deleted",
    [proxyHome, ...app.proxy()],
    { delete: app.proxy().slice(-1) },
  ],
])("of an ingress controller, %s is %s", check);

const version = (image: string, container: JsonObject) => deployment("web", 1, { image, container });
const running = [version("app:1.0", { args: ["serve", "--size=1"] })];
const further = { args: ["serve", "--size=1", "--idle=9s"], env: [{ name: "MODE", value: "new" }] };
const upgrade = (...apply: readonly Manifest[]): Edit => ({ apply, isVersionOnly: true });
const settings = ["unknown", "settings-changed", running] as const;
const tokens = { apiGroups: [""], resources: ["serviceaccounts/token"], verbs: ["create"] };
const entitled = [...home, ...app.operatorOf("Cache", {}, tokens)];
const newOperator = app.operatorOf("Cache", { image: "app:1.1" });
const pairHome = [manifest("v1 Namespace", "pair"), ...app.pair()];
const { client, monitors } = app.cacheRules;
const policy = app.cachePolicy({ ingress: [client, monitors] });
const mayDeny = ["unknown", "network-policy-may-deny"] as const;
const exposed = pairHome.map((one) => (one.kind === "Service" ? patched(one, { spec: { type: "NodePort" } }) : one));

test.for<Case>([
  ["adds settings to a new image", "harmless", "setting-of-new-version", running, upgrade(version("app:1.1", further))],
  ["adds settings, with other values", ...settings, { apply: [version("app:1.1", further)] }],
  ["adds settings to the old image", ...settings, upgrade(version("app:1.0", further))],
  ["changes an option", ...settings, upgrade(version("app:1.1", { args: ["serve", "--size=1", "--size=2"] }))],
  ["takes a right from an idle operator", "harmless", "rights-outgrown", entitled, upgrade(...newOperator)],
  [
    "takes a right from an operator with objects",
    "unknown",
    "rights-may-be-missed",
    [...entitled, instance],
    upgrade(...newOperator),
  ],
  ["takes a right from the old image", "unknown", "rights-may-be-missed", entitled, upgrade(...operator)],
  ["isolates its own cache", "harmless", "policy-of-new-version", pairHome, upgrade(policy)],
  ["isolates it, with other values", ...mayDeny, pairHome, { apply: [policy] }],
  [
    "isolates it beside a stranger",
    ...mayDeny,
    [...pairHome, ...make.within("pair", deployment("other", 1))],
    upgrade(policy),
  ],
  ["isolates it from monitors", ...mayDeny, pairHome, upgrade(app.cachePolicy({ ingress: [client] }))],
  ["isolates it from clients outside", ...mayDeny, exposed, upgrade(policy)],
  [
    "also limits what it calls",
    ...mayDeny,
    pairHome,
    upgrade(app.cachePolicy({ ingress: [client, monitors], policyTypes: ["Ingress", "Egress"] })),
  ],
])("a version of a chart that %s is %s", check);

const twoPorts = deployment("web", 1, {
  container: { ports: [{ name: "http", containerPort: 80 }, { containerPort: 81 }] },
});
const targeting = (targetPort: number) => ({
  apply: [patched(service("web"), { spec: { ports: [{ port: 80, targetPort }] } })],
});

test.for<Case>([
  ["the same port", "harmless", "port-renamed", [twoPorts, service("web")], targeting(80)],
  ["another port", "unknown", "not-understood", [twoPorts, service("web")], targeting(81)],
])("a target that goes from a name to the number of %s is %s", check);
