// Proves which writes a plan expects of kubectl's pruning, Helm, Argo CD and Flux. `test/helm` compares Helm's with the real ones.
import { Readable } from "node:stream";
import { type JsonObject, lastAppliedAnnotation } from "@keelson/api";
import { utf8 } from "@keelson/base";
import { describe, expect, test } from "vitest";
import { openDefinition } from "../../../testing/gitops.ts";
import {
  deployment,
  type Manifest,
  manifest,
  node,
  patched,
  startMemoryCluster,
  template,
} from "../../../testing/mod.ts";
import type { Change, HelmOperation } from "../../change.ts";
import { planChange } from "../../plan.ts";
import { type Send, write } from "../requests.ts";
import { readScenario } from "../scenario.ts";

const marked = (object: Manifest, annotations: JsonObject, labels: JsonObject = {}): Manifest =>
  patched(object, { metadata: { annotations, labels } });
const settings = (name: string, data: JsonObject = {}): Manifest => manifest("v1 ConfigMap", name, { data });
const claim = (name: string, storageClassName = "disk"): Manifest =>
  manifest("v1 PersistentVolumeClaim", name, {
    spec: { storageClassName, accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } },
  });
const job = (name: string): Manifest =>
  manifest("batch/v1 Job", name, { spec: { template: template(name, { pod: { restartPolicy: "Never" } }) } });

const keep = { "helm.sh/resource-policy": "keep" };
const ofRelease = (object: Manifest): Manifest =>
  marked(
    object,
    { "meta.helm.sh/release-name": "shop", "meta.helm.sh/release-namespace": "default" },
    { "app.kubernetes.io/managed-by": "Helm" },
  );
const ofFlux = (object: Manifest, name = "apps"): Manifest =>
  marked(object, {}, { "kustomize.toolkit.fluxcd.io/name": name, "kustomize.toolkit.fluxcd.io/namespace": "default" });
const applied = (object: Manifest, team: string): Manifest =>
  marked(object, { [lastAppliedAnnotation]: "{}" }, { team });

function application(name: string, spec: JsonObject, objects: readonly string[]): Manifest {
  const listed = objects
    .map((one) => one.split("/"))
    .map(([group, kind, own]) => ({ group, kind, name: own, namespace: "default" }));
  const destination = { server: "https://kubernetes.default.svc", namespace: "default" };
  const metadata = { finalizers: ["resources-finalizer.argocd.argoproj.io"] };
  return manifest("argoproj.io/v1 Application", name, {
    metadata,
    spec: { destination, ...spec },
    status: { resources: listed },
  });
}

function kustomization(name: string, spec: JsonObject): Manifest {
  const ids = ["flux-data__PersistentVolumeClaim", "flux-kept__ConfigMap", "flux-moved__ConfigMap"];
  const status = { inventory: { entries: ids.map((id) => ({ id: `default_${id}`, v: "v1" })) } };
  return manifest("kustomize.toolkit.fluxcd.io/v1 Kustomization", name, { spec, status });
}

const widget = (size: number): Manifest => manifest("example.com/v1 Widget", "widget", { spec: { size } });
const release = [
  settings("conf", { a: "1", b: "2" }),
  claim("data"),
  marked(claim("archive"), keep),
  claim("annotated"),
  widget(1),
];
const argoObjects = ["/ConfigMap/argo-conf", "/PersistentVolumeClaim/argo-data", "/ConfigMap/argo-kept"];

const cluster = await startMemoryCluster([
  ...[node("a", "east"), node("b", "west"), manifest("v1 Namespace", "other")],
  manifest("storage.k8s.io/v1 StorageClass", "disk", { provisioner: "csi.example.com" }),
  ...[
    openDefinition("example.com", "Widget"),
    openDefinition("argoproj.io", "Application"),
    openDefinition("kustomize.toolkit.fluxcd.io", "Kustomization"),
  ],
  ...[settings("conf", { a: "by hand", b: "2", c: "3" }), claim("data"), marked(claim("archive"), keep)].map(ofRelease),
  ...[marked(claim("annotated"), keep), widget(5)].map(ofRelease),
  ...[job("migrate"), settings("schema", { version: "1" }), claim("scratch")],
  ...[
    applied(settings("one"), "x"),
    applied(settings("two"), "x"),
    applied(settings("foreign"), "y"),
    marked(settings("created"), {}, { team: "x" }),
  ],
  applied(patched(settings("elsewhere"), { metadata: { namespace: "other" } }), "x"),
  applied(manifest("v1 ServiceAccount", "robot"), "x"),
  marked(settings("argo-conf"), { "argocd.argoproj.io/tracking-id": "shop:/ConfigMap:default/argo-conf" }),
  marked(claim("argo-data"), { "argocd.argoproj.io/tracking-id": "shop:/PersistentVolumeClaim:default/argo-data" }),
  marked(settings("argo-kept"), { "argocd.argoproj.io/sync-options": "Prune=false, Delete=false" }),
  application("shop", { syncPolicy: { automated: { prune: true } } }, argoObjects),
  application("manual", {}, argoObjects),
  application("root", {}, ["argoproj.io/Application/root", "argoproj.io/Application/shop"]),
  application("remote", { destination: { server: "https://elsewhere.invalid" } }, argoObjects),
  ...[ofFlux(claim("flux-data")), ofFlux(settings("flux-moved"), "another")],
  ofFlux(marked(settings("flux-kept"), { "kustomize.toolkit.fluxcd.io/prune": "disabled" })),
  kustomization("apps", { prune: true, force: true }),
  kustomization("patched", { prune: false, patches: [] }),
  deployment("web", 1),
]);
const access = { send: cluster.send, clock: cluster.clock, objectsMax: 1_000 };
const readOnly: Send = async (request) => {
  if (request.method === "GET") return cluster.send(request);
  const message = 'x is forbidden: User "ci" cannot patch resource "x"';
  const body = Readable.from([utf8(JSON.stringify({ message }))]);
  return { status: 403, headers: { "content-type": "application/json" }, body, cancel: () => undefined };
};
const forced = { "argocd.argoproj.io/sync-options": "Force=true" };

/** Returns a line for each write, and one for each caveat. */
async function writesOf(change: Change) {
  const { writes, caveats } = await readScenario(access, change);
  const lines = writes.map(({ name, live, wanted, refusal, isHook }) => {
    const verb =
      refusal === undefined ? (wanted === undefined ? "delete" : live === undefined ? "create" : "update") : "refuse";
    return `${verb} ${name}${isHook === true ? " (hook)" : ""}`;
  });
  return { lines, writes, caveats, remarks: caveats.map(({ message }) => message).join("\n") };
}

const helm = (fields: Partial<HelmOperation>): HelmOperation => ({
  ...{ kind: "helm", action: "upgrade", release: "shop", namespace: "default", method: "patch" },
  ...{ previous: [], objects: [], hooks: [], definitions: [], ...fields },
});
const apply = (...objects: readonly Manifest[]) => ({ kind: "apply", namespace: "default", objects }) as const;

describe("Helm", () => {
  test("an upgrade that drops a claim destroys its volume, unless the live claim says keep", async () => {
    const change = helm({ previous: release, objects: [settings("conf", { a: "1" }), widget(1)] });
    const { lines, writes, remarks } = await writesOf(change);
    expect(lines).toEqual(["update conf", "update widget", "delete data"]);
    expect(remarks).toContain(
      "leaves behind persistentvolumeclaim/annotated -n default, persistentvolumeclaim/archive",
    );
    // Helm's patch takes back an edit of a built-in object, but not that of a custom resource.
    expect(writes.map(({ wanted }) => wanted)).toMatchObject([
      { data: { a: "1", c: "3" } },
      { spec: { size: 5 } },
      undefined,
    ]);
    expect(writes[0]?.wanted).not.toHaveProperty("data.b");
    expect((await planChange(change, access)).volumes).toMatchObject([{ object: { name: "data" }, fate: "destroyed" }]);
  });

  test("a rollback of Helm 3 fails at an object that the upgrade has kept", async () => {
    const rollback = helm({ action: "rollback", objects: [marked(claim("archive"), keep)] });
    expect((await writesOf(rollback)).lines).toEqual(["update archive"]);
    expect((await writesOf({ ...rollback, rejectsLeftovers: true })).lines).toEqual(["refuse archive"]);
  });

  test("Helm 4.0 deletes an object whose apiVersion changes", async () => {
    const change = helm({
      previous: [{ ...widget(1), apiVersion: "example.com/v1beta1" }, claim("data")],
      objects: [widget(1), claim("data")],
    });
    expect((await writesOf(change)).lines).toEqual(["update widget", "update data"]);
    expect((await writesOf({ ...change, matchesByVersion: true })).lines).toEqual([
      "update widget",
      "update data",
      "delete widget",
    ]);
  });

  test("an uninstall keeps only what the stored manifest protects", async () => {
    const { lines } = await writesOf(helm({ action: "delete", previous: [...release, settings("gone")] }));
    expect(lines).toEqual(["delete data", "delete annotated", "delete conf", "delete widget"]);
  });

  test("hooks run by weight, and deleting one that holds data counts", async () => {
    const hook = (object: Manifest, events: string, more: JsonObject = {}) =>
      marked(object, { "helm.sh/hook": events, ...more });
    const hooks = [
      hook(job("migrate"), "pre-upgrade"),
      hook(settings("schema", { version: "2" }), "pre-install, Pre-Upgrade", { "helm.sh/hook-weight": "-1" }),
      hook(claim("scratch"), "post-upgrade"),
      hook(settings("passing"), "pre-upgrade,post-upgrade", { "helm.sh/hook-delete-policy": "hook-succeeded" }),
      hook(job("test"), "test"),
    ];
    const { lines, remarks } = await writesOf(helm({ hooks, objects: [settings("new")] }));
    expect(lines).toEqual([
      ...[
        "update schema",
        "delete migrate (hook)",
        "create migrate (hook)",
        "create passing (hook)",
        "delete passing (hook)",
      ],
      ...["create new", "create passing (hook)", "delete scratch", "create scratch", "delete passing (hook)"],
    ]);
    expect(remarks).toContain("is not simulated: job/migrate");
    const { snapshot } = await readScenario(access, helm({ hooks }));
    expect(snapshot.collections.get("configmaps")?.objects.has("default/passing")).toBe(false);
    const leftOver = hook(job("migrate"), "pre-upgrade", { "helm.sh/hook-delete-policy": "hook-failed" });
    expect((await writesOf(helm({ hooks: [leftOver] }))).lines).toEqual(["refuse migrate (hook)"]);
  });

  test("an install defines kinds first, and only a server-side one touches a definition that exists", async () => {
    const definitions = [openDefinition("example.com", "Widget"), openDefinition("example.com", "Gadget")];
    const install = { action: "install", definitions, objects: [manifest("example.com/v1 Gadget", "g")] } as const;
    const created = ["create gadgets.example.com", "create g"];
    expect((await writesOf(helm(install))).lines).toEqual(created);
    expect((await writesOf(helm({ ...install, method: "forced-apply" }))).lines).toEqual([
      "update widgets.example.com",
      ...created,
    ]);
    expect((await planChange(helm(install), access)).rejected).toEqual([]);
  });
});

describe("kubectl", () => {
  test("prunes what it has applied, in the namespaces and kinds that it looks at", async () => {
    const change = apply(marked(settings("one"), {}, { team: "x" }));
    expect((await writesOf({ ...change, prune: { selector: "team=x" } })).lines).toEqual(["update one", "delete two"]);
    expect((await writesOf({ ...change, prune: { selector: "" } })).lines).toEqual([
      "update one",
      "delete foreign",
      "delete two",
    ]);
    const kinds = [{ group: "", kind: "ServiceAccount" }];
    expect((await writesOf({ ...change, prune: { selector: "team=x", kinds } })).lines).toEqual([
      "update one",
      "delete robot",
    ]);
  });

  test("deletes by label", async () => {
    const { lines } = await writesOf({
      kind: "delete-selected",
      resources: ["cm", "sa"],
      namespace: "default",
      selector: "team=x",
    });
    expect(lines).toEqual(["delete created", "delete one", "delete two", "delete robot"]);
  });

  test("a drain of two nodes cordons both", async () => {
    expect((await planChange({ kind: "drain", node: "a" }, access)).pending).toEqual([]);
    for (const change of [
      { kind: "drain", node: ["a", "node/b"] },
      { kind: "drain-selected", selector: "kubernetes.io/hostname" },
    ] as const)
      expect((await planChange(change, { ...access, runs: 1 })).pending).toContainEqual(
        expect.objectContaining({ object: expect.objectContaining({ name: "web" }) }),
      );
  });

  test("plain input that belongs to a release or an application names what it lacks", async () => {
    const part = apply(settings("conf", { a: "by hand" }));
    expect((await writesOf(part)).caveats).toMatchObject([{ topic: "input", isUnknown: true }]);
    const whole = await writesOf({ ...part, isFromHelm: true });
    expect(whole.caveats).toMatchObject([{ topic: "incomplete" }]);
    expect(whole.remarks).toMatch(
      /Helm release shop in default\. Its removals are not seen.*persistentvolumeclaim\/data/,
    );
    const renamed = marked(
      settings("renamed"),
      {},
      { "app.kubernetes.io/managed-by": "Helm", "app.kubernetes.io/instance": "shop" },
    );
    expect((await writesOf(apply(renamed))).remarks).toContain("persistentvolumeclaim/data");
    expect((await writesOf(apply(settings("argo-conf")))).remarks).toMatch(/--argocd shop.*argo-data/);
    expect((await writesOf(apply(settings("flux-kept")))).remarks).toMatch(/--flux default\/apps.*flux-data/);
    expect((await writesOf(apply(settings("one")))).caveats).toEqual([]);
  });
});

describe("GitOps", () => {
  const sync = (tool: "argocd" | "flux", name: string, ...objects: readonly Manifest[]) =>
    ({ kind: "sync", tool, application: { namespace: "default", name }, objects, isPruneRequested: false }) as const;
  const remove = (resource: string, name: string): Change => ({
    kind: "delete",
    targets: [{ resource, namespace: "default", name }],
  });

  test("Argo CD prunes by the application's policy, and keeps its tracking", async () => {
    const hook = marked(job("check"), { "argocd.argoproj.io/hook": "PostSync" });
    const { lines, writes } = await writesOf(sync("argocd", "shop", hook, settings("argo-conf")));
    expect(lines).toEqual(["update argo-conf", "delete argo-data", "create check (hook)"]);
    expect(writes[0]?.wanted?.metadata.annotations?.[lastAppliedAnnotation]).toContain("tracking-id");
    const manual = sync("argocd", "manual", settings("argo-conf"));
    expect(await writesOf(manual)).toMatchObject({ lines: ["update argo-conf"], caveats: [{ isUnknown: true }] });
    expect((await writesOf({ ...manual, isPruneRequested: true })).lines).toContain("delete argo-data");
    await expect(writesOf(sync("argocd", "remote"))).rejects.toThrow("another cluster");
    await expect(writesOf(sync("argocd", "none"))).rejects.toThrow("does not exist");
  });

  test("Flux prunes what is still its own, and with force recreates a claim", async () => {
    expect((await writesOf(sync("flux", "apps"))).lines).toEqual(["delete flux-data"]);
    expect((await writesOf(sync("flux", "apps", claim("flux-data", "fast")))).lines).toEqual([
      "delete flux-data",
      "create flux-data",
    ]);
    const encrypted = manifest("v1 ConfigMap", "s", { sops: {} });
    expect(await writesOf(sync("flux", "patched", encrypted))).toMatchObject({
      lines: [],
      caveats: [{ topic: "incomplete" }, { isUnknown: true }, {}],
    });
  });

  test.each([
    ["Flux", sync("flux", "apps", claim("flux-data", "fast")), true],
    ["Argo CD", sync("argocd", "manual", marked(claim("argo-data", "fast"), forced)), true],
    ["Flux, with a valid edit", sync("flux", "apps", marked(claim("flux-data"), { a: "b" })), false],
  ])("without dry runs, the copy tells whether force recreates a claim: %s", async (_, change, isRecreated) => {
    const report = await planChange(change, { ...access, send: readOnly });
    expect(report.rejected).toEqual([]);
    expect(report.objects.map(({ action }) => action).toSorted()).toEqual(
      isRecreated ? ["created", "deleted"] : ["updated"],
    );
  });

  test("deleting an application deletes its objects, through applications of applications", async () => {
    expect((await writesOf(remove("application", "root"))).lines).toEqual([
      "delete argo-conf",
      "delete argo-data",
      "delete shop",
      "delete root",
    ]);
    expect((await writesOf(remove("kustomization", "apps"))).lines).toEqual(["delete flux-data", "delete apps"]);
    expect((await writesOf(remove("kustomization", "patched"))).lines).toEqual(["delete patched"]);
    expect(await writesOf(remove("application", "remote"))).toMatchObject({
      lines: ["delete remote"],
      caveats: [{ isUnknown: true }],
    });
  });
});

test("no value of a Secret reaches the report, wherever the change repeats it", async () => {
  const password = 'hun"ter-22';
  const env = [
    { name: "URL", value: `db://${password}@db` },
    { name: "LONG", value: `${"x".repeat(170)}${password.repeat(5)}` },
  ];
  const objects = [
    manifest("v1 Secret", "db", { stringData: { password, long: password.repeat(5) } }),
    deployment("web", 1, { container: { env } }),
    marked(settings("rejected"), {}, { copy: password }),
  ];
  const pin = manifest("v1 Secret", "pin", { stringData: { pin: 4711 } });
  const report = await planChange({ ...apply(...objects, pin), serverSide: { isForced: true } }, access);
  expect(report.rejected.map(({ object }) => object.name)).toEqual(["rejected", "pin"]);
  expect(JSON.stringify(report)).not.toMatch(/ter-22|4711/);
});

test("without the right to a dry run, a server-side apply still removes dropped fields and meets conflicts", async () => {
  const probed = deployment("probed", 0, { container: { readinessProbe: { tcpSocket: { port: 80 } } } });
  const custom = manifest("example.com/v1 Widget", "applied", { spec: { size: 1, backups: true } });
  for (const [path, body] of [
    ["/apis/apps/v1/namespaces/default/deployments/probed", probed],
    ["/apis/example.com/v1/namespaces/default/widgets/applied", custom],
  ] as const) {
    const contentType = "application/apply-patch+yaml";
    await write(
      cluster.send,
      { method: "PATCH", path, query: { fieldManager: "kubectl" }, body, contentType },
      { isDryRun: false },
    );
  }
  const objects = [deployment("probed", 0), patched(custom, { spec: { backups: null } }), deployment("web", 3)];
  const outcomes = async (send: Send) => {
    const { writes } = await readScenario(
      { ...access, send },
      { ...apply(...objects), serverSide: { isForced: false } },
    );
    return writes.map(({ wanted, refusal }) => refusal ?? (wanted as JsonObject)["spec"]);
  };
  const estimated = await outcomes(readOnly);
  expect(estimated).toEqual(await outcomes(cluster.send));
  expect(JSON.stringify(estimated)).not.toMatch(/readinessProbe|backups/);
  expect(estimated[2]).toMatchObject({ code: 409 });
});

test("an admitted patch that removes a key of a Secret is a change", async () => {
  await cluster.create([manifest("v1 Secret", "keys", { stringData: { a: "hunter22", b: "hunter23" } })], 0);
  const target = { resource: "secrets", namespace: "default", name: "keys" };
  const report = await planChange({ kind: "admitted", writes: [{ target, patch: { data: { a: null } } }] }, access);
  expect(report.objects).toMatchObject([{ action: "updated", fields: [{ path: "data.a" }] }]);
  expect(JSON.stringify(report)).not.toMatch(/hunter|aHVudGVy/);
});
