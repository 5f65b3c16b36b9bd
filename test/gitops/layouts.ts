// Applications whose sources differ in how Argo CD detects and overrides them. One commit changes every source and no
// Application. Each plan must name the objects that the real controller then changes, or say that it does not know.
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { type JsonObject, stringsAt, textAt } from "@keelson/api";
import type { Report } from "@keelson/plan/report";
import { manifest, patched, within } from "@keelson/plan/testing";
import { stringify } from "yaml";
import { eventually } from "../e2e/local-cluster.ts";
import { differences, observe } from "../helm/facts.ts";
import { type Environment, type Outcome, stepMsMax } from "./environment.ts";
import { gitUrl, serveSources } from "./sources.ts";
import { expectedFacts } from "./syncs.ts";
import { application, argoCd } from "./tools.ts";

type Files = Readonly<Record<string, string>>;

/** The folder, the Application and the destination all have the layout's `name`. */
type Layout = {
  readonly name: string;
  /** The files of the folder, and those that the commit writes. */
  readonly files: Files;
  readonly edits: Files;
  readonly source?: JsonObject;
  readonly spec?: JsonObject;
  /** The address that `--chart-source` gives. */
  readonly url?: string;
  /** A kubectl command that changes the cluster before the commit. */
  readonly byHand?: string;
};

const settings = (mode: string): string => stringify(manifest("v1 ConfigMap", "settings", { data: { mode } }));
const claim = stringify(
  manifest("v1 PersistentVolumeClaim", "data", {
    spec: { storageClassName: "disk", accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } },
  }),
);
const chart = (name = "app"): Files => ({
  "Chart.yaml": `{apiVersion: v2, name: ${name}, version: 1.0.0}`,
  "values.yaml": "claim: true",
  "templates/settings.yaml": settings("a"),
  "templates/claim.yaml": `{{ if .Values.claim }}\n${claim}{{ end }}`,
});
const plain: Files = { "settings.yaml": settings("a"), "claim.yaml": claim };
const dropping: Files = { "values.yaml": "claim: false" };
const editing: Files = { "templates/settings.yaml": settings("b") };
const override = (value: boolean): string => `helm: {parameters: [{name: claim, value: "${value}"}]}`;

const layouts: readonly Layout[] = [
  { name: "path-only", files: chart(), edits: dropping },
  { name: "ssh-address", files: chart(), edits: dropping, url: gitUrl.replace(/^http:..([^:]+):\d+./, "git@$1:") },
  { name: "other-address", files: chart(), edits: dropping, url: "https://git.invalid/deploy" },
  { name: "override", files: chart(), edits: { ".argocd-source.yaml": override(false) } },
  {
    name: "own-override",
    files: chart(),
    edits: { ...editing, ".argocd-source.yaml": override(false), ".argocd-source-own-override.yaml": override(true) },
  },
  {
    name: "value-file",
    files: { ...chart(), "prod.yaml": "{}" },
    edits: { "prod.yaml": "claim: false" },
    source: { helm: { valueFiles: ["prod.yaml"] } },
  },
  {
    name: "two-sources",
    files: { ...chart(), "prod.yaml": "{}" },
    edits: { "prod.yaml": "claim: false" },
    spec: {
      source: null,
      sources: [
        {
          repoURL: gitUrl,
          targetRevision: "main",
          path: "two-sources",
          helm: { valueFiles: ["$values/two-sources/prod.yaml"] },
        },
        { repoURL: gitUrl, targetRevision: "main", ref: "values" },
      ],
    },
  },
  { name: "named-crds", files: chart("crds"), edits: editing, source: { helm: { skipCrds: true } } },
  {
    name: "chart-and-kustomization",
    files: { ...chart(), ...plain, "kustomization.yaml": "resources: [settings.yaml, claim.yaml]" },
    edits: { "kustomization.yaml": "resources: [settings.yaml]" },
  },
  {
    name: "helm-before-kustomization",
    files: { ...chart(), ...plain, "kustomization.yaml": "resources: [settings.yaml, claim.yaml]" },
    edits: dropping,
    source: { helm: { releaseName: "shop" } },
  },
  { name: "directory", files: plain, edits: { "claim.yaml": "" } },
  {
    name: "forced-in-cluster",
    files: chart(),
    edits: editing,
    byHand: "annotate pvc/data argocd.argoproj.io/sync-options=Force=true,Replace=true",
  },
  {
    name: "server-side",
    files: chart(),
    edits: editing,
    spec: {
      syncPolicy: { syncOptions: ["CreateNamespace=true", "ServerSideApply=true", "Force=true", "Replace=true"] },
    },
  },
];

/** Plans each layout as `keelson plan -f APPLICATION --chart-source URL=FOLDER`, and compares. */
export async function* compareLayouts(environment: Environment): AsyncGenerator<Outcome> {
  const { upstream } = environment;
  using sources = await serveSources(environment.directory);
  const tree = dirname(sources.write(within("default", manifest("v1 ConfigMap", "first"))));
  const commit = (filesOf: (layout: Layout) => Files): string => {
    for (const layout of layouts)
      for (const [path, text] of Object.entries(filesOf(layout))) {
        mkdirSync(dirname(join(tree, layout.name, path)), { recursive: true });
        writeFileSync(join(tree, layout.name, path), text);
      }
    return sources.commit();
  };
  const first = commit(({ files }) => files);
  await argoCd.start(environment);
  await environment.apply(layouts.map(applicationOf));
  await synced(environment, first);
  for (const { name, byHand } of layouts)
    if (byHand !== undefined) await environment.kubectl(`-n=${name}`, ...byHand.split(" "));

  const before = await observe(upstream.client);
  // Argo CD looks for a new commit only every few minutes, or when it is told to.
  const second = commit(({ edits }) => edits);
  const reports = new Map<Layout, Report>();
  for (const layout of layouts) {
    const flags = ["-f", environment.fileOf([applicationOf(layout)]), `--chart-source=${layout.url ?? gitUrl}=${tree}`];
    reports.set(layout, await environment.keelson<Report>("plan", ...flags, "--runs=1"));
  }
  await environment.kubectl("annotate", "-n=argocd", "applications", "--all", "argocd.argoproj.io/refresh=normal");
  await synced(environment, second);
  const after = await observe(upstream.client);
  for (const [{ name }, report] of reports) {
    const isOwn = (fact: string): boolean => fact.includes(` ${name}/`);
    const happened = differences(before, after).filter(isOwn).toSorted();
    const expected = expectedFacts(report).filter(isOwn).toSorted();
    const claimOf = (state: typeof before) => state.get(`PersistentVolumeClaim ${name}/data`)?.metadata.uid;
    const isLost = claimOf(before) !== claimOf(after);
    const isSame = happened.join() === expected.join() && isLost === (report.grade === "data-lost");
    const isDeclined = report.grade === "unknown" && expected.length === 0;
    const problems = isSame || isDeclined ? [] : [`predicted: ${expected.join(", ")}`];
    const title = `${name}: ${happened.join(", ")}; ${isSame ? "the same" : "not named"}, ${report.grade}`;
    yield { title, problems: happened.length === 0 ? ["the commit changed nothing"] : problems };
  }
}

function applicationOf({ name, source = {}, spec = {} }: Layout): ReturnType<typeof application> {
  const own = { repoURL: gitUrl, targetRevision: "main", path: name, ...source };
  return patched(application(name, { namespace: name, source: own }), { spec });
}

async function synced(environment: Environment, commit: string): Promise<void> {
  const isDone = (one: JsonObject): boolean => {
    const state = ["status", "operationState"];
    const revisions = [
      textAt(one, ...state, "syncResult", "revision"),
      ...stringsAt(one, ...state, "syncResult", "revisions"),
    ];
    return revisions.includes(commit) && /^(?:Succeeded|Failed)$/.test(textAt(one, ...state, "phase"));
  };
  const readAll = async () =>
    (await environment.list("argoproj.io/v1alpha1/applications")).filter(
      (one) => textAt(one, "metadata", "name") !== "root",
    );
  await eventually("Argo CD to sync", async () => (await readAll()).every(isDone), stepMsMax);
  await environment.upstream.rest();
}
