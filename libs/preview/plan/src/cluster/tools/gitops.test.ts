// Proves the plans of what Flux and Argo CD do beyond an apply: takeovers, cascades, encrypted and substituted Secrets, and charts.
import { type JsonObject, objectAt, objectsAt, resources, textAt } from "@keelson/api";
import { describe, expect, test } from "vitest";
import { gitOpsBase, helmRelease, ociRepository, rawCharts } from "../../../testing/gitops.ts";
import * as make from "../../../testing/mod.ts";
import { deployment, type Manifest, manifest, patched } from "../../../testing/mod.ts";
import { forbidding } from "../../../testing/responses.ts";
import type { Change, Sync } from "../../change.ts";
import { planChange, type PlanOptions, scenarioOf } from "../../plan.ts";
import { verdictText } from "../../sections.ts";
import type { Charts } from "../charts/chart.ts";
import { write } from "../requests.ts";
import { readPath } from "../retries.ts";
import { optionsAnnotation } from "./argo-cd-settings.ts";
import { ofRelease } from "./helm.ts";
import { isDeletion } from "./tool.ts";

const claim = (name: string) => make.claim(name, "disk");
const fluxLabels = { "helm.toolkit.fluxcd.io/name": "shop", "helm.toolkit.fluxcd.io/namespace": "default" };
const released = (object: Manifest) =>
  patched(ofRelease(object, { release: "shop", namespace: "default" }) as Manifest, {
    metadata: { labels: fluxLabels },
  });
const shop = (image: string, container: JsonObject = { readinessProbe: { tcpSocket: { port: 80 } } }) =>
  deployment("shop", 1, { image, container });
const chartSource = (...objects: readonly Manifest[]) => ({
  repoURL: "charts.invalid",
  chart: "raw",
  targetRevision: "1.0.0",
  helm: { valuesObject: { objects } },
});

function application(name: string, syncOptions: readonly string[] = []): Manifest {
  const listed = [
    { kind: "PersistentVolumeClaim", namespace: "default", name: "argo" },
    { group: "apiextensions.k8s.io", kind: "CustomResourceDefinition", name: "widgets.example.com" },
  ];
  return manifest("argoproj.io/v1 Application", name, {
    metadata: { finalizers: ["resources-finalizer.argocd.argoproj.io"] },
    spec: {
      destination: { name: "in-cluster", namespace: "default" },
      source: chartSource(claim("argo")),
      syncPolicy: { automated: { prune: true }, syncOptions },
    },
    status: { resources: listed },
  });
}

const cluster = await make.startMemoryCluster([
  make.node("a", "east"),
  ...gitOpsBase,
  patched(make.storageClass("disk"), { volumeBindingMode: "Immediate" }),
  ...[released(claim("data")), helmRelease("shop", [shop("app:1"), claim("data")])],
  ...[
    claim("argo"),
    make.definition("Widget"),
    application("careful", ["Prune=false"]),
    manifest("argoproj.io/v1 ApplicationSet", "set"),
  ],
  manifest("v1 Secret", "variables", { stringData: { password: "hunter22" } }),
  manifest("kustomize.toolkit.fluxcd.io/v1 Kustomization", "apps", {
    spec: { postBuild: { substituteFrom: [{ kind: "Secret", name: "variables" }] } },
    status: { inventory: { entries: [{ id: "default_variables__Secret" }] } },
  }),
]);
const { send, clock } = cluster;
for (const [fieldManager, body] of [
  ["kubectl-client-side-apply", deployment("web", 6)],
  ["helm-controller", released(shop("app:1"))],
] as const)
  await write(
    send,
    { method: "POST", path: "/apis/apps/v1/namespaces/default/deployments", query: { fieldManager }, body },
    { isDryRun: false },
  );
const uid = textAt(
  (await readPath(send, "/apis/argoproj.io/v1/namespaces/default/applicationsets/set")).body,
  "metadata",
  "uid",
);
await cluster.create([
  patched(application("member"), {
    metadata: { ownerReferences: [{ apiVersion: "argoproj.io/v1", kind: "ApplicationSet", name: "set", uid }] },
  }),
]);

const least = { send: forbidding(/dryRun|secrets|storageversionmigrations/)(send) };
const plan = (change: Change, options: Partial<PlanOptions> = {}) =>
  planChange(change, { send, clock, runs: 1, charts: rawCharts, ...options });
const deletedBy = async (change: Change) =>
  (await scenarioOf(change, { send, clock, charts: rawCharts })).writes.filter(isDeletion).map(({ name }) => name);
const apply = (...objects: readonly Manifest[]): Change => ({ kind: "apply", namespace: "default", objects });

function sync(tool: "argocd" | "flux", name: string, ...plain: readonly Manifest[]): Change {
  const objects = plain.map((one) =>
    patched(one, { metadata: { labels: { "kustomize.toolkit.fluxcd.io/name": name } } }),
  );
  return { kind: "sync", tool, application: { namespace: "default", name }, objects, isPruneRequested: false };
}

describe.for([
  ["all", {}],
  ["the least", least],
] as const)("with %s permissions", ([, options]) => {
  test("Flux removes the replicas that kubectl has applied", async () => {
    const { consequences } = await plan(
      sync("flux", "apps", patched(deployment("web", 6), { spec: { replicas: null } })),
      options,
    );
    expect(consequences[0]).toMatchObject({ reason: "fewer-ready-pods", message: "goes from 6 to 1 ready pod" });
  });

  test("a substituted password is in no report", async () => {
    const env = [{ name: "URL", value: "https://db.invalid/?password=hunter22" }];
    const report = JSON.stringify(
      await plan(sync("flux", "apps", deployment("web", 6, { container: { env } })), options),
    );
    expect(report).toContain("env[URL]");
    expect(report).not.toContain("hunter22");
  });

  test("an encrypted Secret raises no alarm, whether it is old or comes with a new application", async () => {
    const encrypted = (name: string) => manifest("v1 Secret", name, { stringData: { password: "**SOPS**" } });
    expect((await plan(sync("flux", "apps", encrypted("variables")), options)).consequences).toEqual([]);
    const report = await plan(
      sync("flux", "new", encrypted("login"), deployment("new", 1, make.readingKey("login", "password"))),
      options,
    );
    expect(verdictText(report)).toMatch(/^Harmless/);
  });

  test("the values of a HelmRelease are graded by what its chart makes of them", async () => {
    const bumped = await plan(apply(helmRelease("shop", [shop("app:1.1"), claim("data")])), options);
    expect([verdictText(bumped), bumped.pods[0]?.restarted]).toEqual([expect.stringMatching(/^Harmless/), 1]);
    const { consequences } = await plan(apply(helmRelease("shop", [shop("app:1", {})])), options);
    expect(consequences.slice(0, 2).map(({ reason }) => reason)).toEqual(["volume-destroyed", "probe-removed"]);
  });
});

test("a chart is rendered when its source changes, and for an Application, but only if that is allowed", async () => {
  expect(await deletedBy(apply(ociRepository("raw", "2.0.0")))).toEqual(["data", "shop"]);
  expect(await deletedBy(apply(helmRelease("shop", [claim("data")], { releaseName: "other" })))).toEqual([
    "data",
    "shop",
  ]);
  expect(await deletedBy(apply(patched(application("member"), { spec: { source: chartSource() } })))).toEqual(["argo"]);
  expect(verdictText(await plan(apply(helmRelease("shop", [])), { charts: undefined }))).toMatch(
    /^Not known: .*--chart-source/,
  );
});

test.for([
  ["applicationset", "set"],
  ["helmrelease", "shop"],
] as const)("deleting a %s without an inventory loses the data of its claim", async ([resource, name]) => {
  expect((await plan({ kind: "delete", targets: [{ resource, namespace: "default", name }] }, least)).grade).toBe(
    "data-lost",
  );
});

test("Argo CD prunes no CRD, and follows Prune=false on an Application only since 3.4", async () => {
  const change = sync("argocd", "careful");
  expect(verdictText(await plan(change))).toMatch(/^Not known: The version of Argo CD/);
  const spec = (tag: string) => ({ containers: [{ name: "main", image: `argoproj/argocd:${tag}` }] });
  await cluster.create([
    manifest("v1 Pod", "argo", {
      metadata: { labels: { "app.kubernetes.io/name": "argocd-application-controller" } },
      spec: spec("v3.3.1"),
    }),
  ]);
  expect(await deletedBy(change)).toEqual(["argo"]);
  await cluster.client.patch(resources.pods, "default/argo", { spec: spec("v3.10.0") }, { type: "strategic" });
  expect(await deletedBy(change)).toEqual([]);
});

test("Argo CD marks an object that it adopts, and leaves its own unchanged", async () => {
  const change = { ...sync("argocd", "member"), objects: [claim("argo"), deployment("web", 6)] } as Change;
  expect((await plan(change)).objects).toMatchObject([
    { object: { name: "web" }, fields: [{ after: '"member:apps/Deployment:default/web"' }] },
  ]);
});

describe("a plan accounts for its whole input", async () => {
  const git = "https://git.invalid/deploy";
  const inGit = (name: string, source: JsonObject = {}, spec: JsonObject = {}): Manifest => {
    const own = application(name);
    const status = { resources: [{ kind: "PersistentVolumeClaim", namespace: "default", name: "argo" }] };
    const sources = { source: { repoURL: git, path: "app", ...source }, ...spec };
    return {
      ...own,
      spec: { ...objectAt(own, "spec"), ...sources },
      status: { ...status, controllerNamespace: "default" },
    } as Manifest;
  };
  const plain = inGit("plain");
  await cluster.create([
    plain,
    patched(claim("forced"), { metadata: { annotations: { [optionsAnnotation]: "Force=true,Replace=true" } } }),
  ]);
  /** The folder has these files. Its chart has only a ConfigMap, and the `objects` of its values. */
  const local = (files: Readonly<Record<string, string>>): Charts => ({
    isLocal: (url) => url === git,
    readFolder: async () => new Map(Object.entries(files)),
    render: async ({ values }) => ({
      definitions: [],
      objects: [
        manifest("v1 ConfigMap", "settings"),
        ...values.flatMap((one) => ("inline" in one ? (objectsAt(one.inline, "objects") as Manifest[]) : [])),
      ],
    }),
  });
  const chart = { "Chart.yaml": "" };
  const keeping = JSON.stringify({ helm: { valuesObject: { objects: [claim("argo")] } } });

  test.for<readonly [Readonly<Record<string, string>>, RegExp]>([
    [chart, /^Data lost/],
    [{ ...chart, ".argocd-source.yaml": keeping }, /^Harmless/],
    [{ ...chart, ".argocd-source-other.yaml": keeping }, /^Data lost/],
    [{ ...chart, ".argocd-source.yaml": keeping, ".argocd-source-plain.yaml": "helm: null" }, /^Data lost/],
    [{ ...chart, ".argocd-source.yaml": "helm: {kubeVersion: v1}" }, /^Not known: .*kubeVersion is not supported/],
    [{ ...chart, ".argocd-source.yaml": "plugin: {}" }, /^Not known: .*type plugin/],
    [{ ...chart, "kustomization.yaml": "" }, /^Not known: .*type kustomize; plan that with --argocd default\/plain/],
    [{ "all.yaml": "" }, /^Not known: .*type directory/],
  ])("an unchanged Application whose folder has %j", async ([files, verdict]) => {
    expect(verdictText(await plan(apply(plain), { charts: local(files) }))).toMatch(verdict);
  });

  test("an Application within a chart is rendered in turn, and an ApplicationSet is not known", async () => {
    const parent = inGit("parent", { helm: { valuesObject: { objects: [plain] } } });
    expect((await plan(apply(parent), { charts: local(chart) })).grade).toBe("data-lost");
    const set = manifest("argoproj.io/v1 ApplicationSet", "set", {
      spec: { template: { spec: objectAt(plain, "spec") } },
    });
    expect(JSON.stringify(await plan(apply(set), { charts: local(chart) }))).toContain("template of an ApplicationSet");
  });

  test.for([
    [true, /^Not known: --chart-source https:..typo.invalid was not used/],
    [false, /^Nothing changes/],
  ] as const)("an unused source is reported, and is not known if it is a folder: %s", async ([isLocal, verdict]) => {
    const charts = { ...rawCharts, unused: () => [{ url: "https://typo.invalid", isLocal }] };
    const report = await plan(apply(plain), { charts });
    expect(verdictText(report)).toMatch(verdict);
    expect(JSON.stringify(report.notSimulated)).toContain("typo.invalid");
  });

  test("Force and Replace count on the object in the cluster too", async () => {
    const change = { ...sync("argocd", "plain"), objects: [claim("argo"), claim("forced")] } as Change;
    expect((await plan(change)).grade).toBe("data-lost");
  });

  const kustomized = { tool: "kustomize", isRecursive: false, overrides: [] } as const;
  test.for<readonly [string, JsonObject, JsonObject, Sync["folder"]?]>([
    ["Prune=soon", {}, { syncPolicy: { syncOptions: ["PruneLast=true", "Prune=soon"] } }],
    ["hydration", {}, { hydration: "dry" }],
    ["managedNamespaceMetadata", {}, { syncPolicy: { managedNamespaceMetadata: { labels: { team: "a" } } } }],
    ["kustomize.namePrefix", { kustomize: { namePrefix: "a-" } }, {}, kustomized],
    [".argocd-source.yaml", {}, {}, { ...kustomized, overrides: [".argocd-source.yaml", ".argocd-source-x.yaml"] }],
    ["directory.exclude", { directory: { exclude: "a*" } }, {}, { ...kustomized, tool: "directory" }],
  ])("a sync does not follow %s, and says so", async ([setting, source, spec, folder]) => {
    const name = `with${setting.toLowerCase().replaceAll(/\W/g, "")}`;
    await cluster.create([inGit(name, source, spec)]);
    const change = { ...sync("argocd", name), objects: [claim("argo")], folder } as Change;
    expect(verdictText(await plan(change))).toBe(
      `Not known: The sync of default/${name} may differ, because the plan does not follow ${setting}.`,
    );
  });

  test("the settings of Flux that are not followed are named", async () => {
    await cluster.create([
      manifest("kustomize.toolkit.fluxcd.io/v1 Kustomization", "paused", { spec: { suspend: true } }),
    ]);
    expect(verdictText(await plan(sync("flux", "paused", manifest("v1 ConfigMap", "a"))))).toMatch(/follow suspend/);
    const release = helmRelease("shop", [], { upgrade: { disableTakeOwnership: true } });
    expect(verdictText(await plan(apply(release)))).toMatch(/^Not known: .*disableTakeOwnership/);
  });
});
