// The sync of an Argo CD Application whose sources are Helm charts. Argo CD renders them with `helm template`, as a plan does.
import {
  childAt,
  jsonEqual,
  type JsonObject,
  type KubeObject,
  objectAt,
  objectsAt,
  stringsAt,
  textAt,
} from "@keelson/api";
import type { ManifestObject } from "@keelson/control/manifests";
import type { Write } from "../dry-runs.ts";
import type { Application } from "../tools/application.ts";
import { argoCd } from "../tools/argo-cd.ts";
import { type ChartRequest, parseValues, type Unrendered } from "./chart.ts";
import { type ChartOutcome, editOf, type Outlook } from "./outlook.ts";

const sourceFields = ["repoURL", "chart", "path", "targetRevision", "helm", "ref", "name"];
const helmFields = [
  "releaseName",
  "values",
  "valuesObject",
  "valueFiles",
  "ignoreMissingValueFiles",
  "parameters",
  "skipCrds",
  "skipTests",
  "passCredentials",
  "version",
];

/** Returns undefined if the Application has no chart, or if the change leaves that alone. */
export async function applicationOutcome(outlook: Outlook, write: Write): Promise<ChartOutcome | undefined> {
  const { cluster, charts } = outlook;
  const { type, namespace, name, live, wanted } = write;
  const sources = sourcesOf(wanted);
  const isLocal = gitRevisionsOf(wanted).some(({ url }) => charts.isLocal(url));
  const isEdited = editOf(outlook, { ...type, namespace, name }) !== undefined;
  const hasChart = sources.some((source) => (source["chart"] ?? source["helm"]) !== undefined);
  if (!hasChart || !(isEdited || isLocal)) return undefined;
  const application = { namespace, name, object: { ...(wanted as JsonObject), status: objectAt(live, "status") } };
  if (argoCd.isRemote(application)) return { unrendered: { problem: "it deploys to another cluster" } };
  if (live !== undefined && !jsonEqual(gitRevisionsOf(live), gitRevisionsOf(wanted)))
    return { unrendered: { problem: "it moves to another git revision, for which no local folder can stand" } };
  const objects: ManifestObject[] = [];
  for (const source of sources.filter(
    (one) => (one["chart"] ?? one["path"] ?? one["helm"]) !== undefined || one["ref"] === undefined,
  )) {
    const request = requestOf(application, source);
    const rendered = "problem" in request ? request : await charts.render(request);
    if ("problem" in rendered) return { unrendered: rendered };
    objects.push(...(objectAt(source, "helm")["skipCrds"] === true ? [] : rendered.definitions), ...rendered.objects);
  }
  return argoCd.sync(cluster, application, { objects, isPruneRequested: false });
}

function sourcesOf(application: KubeObject | JsonObject | undefined): readonly JsonObject[] {
  const sources = objectsAt(application, "spec", "sources");
  return sources.length > 0 ? sources : [objectAt(application, "spec", "source")];
}

function gitRevisionsOf(
  application: KubeObject | undefined,
): readonly { readonly url: string; readonly revision: string }[] {
  return sourcesOf(application)
    .filter((one) => one["chart"] === undefined)
    .map((one) => ({ url: textAt(one, "repoURL"), revision: textAt(one, "targetRevision") }));
}

function requestOf({ name, object }: Application, source: JsonObject): ChartRequest | Unrendered {
  const helm = objectAt(source, "helm");
  const stray =
    Object.keys(source).find((field) => !sourceFields.includes(field)) ??
    Object.keys(helm).find((field) => !helmFields.includes(field));
  if (stray !== undefined) return { problem: `${stray} is not supported` };
  const url = textAt(source, "repoURL");
  // Argo CD writes an OCI registry without a scheme.
  const published = {
    url: url.includes("://") ? url : `oci://${url}`,
    name: textAt(source, "chart"),
    version: textAt(source, "targetRevision"),
  };
  const chart = published.name === "" ? { url, path: textAt(source, "path") } : published;
  const files = [];
  for (const file of stringsAt(helm, "valueFiles")) {
    const [, ref, path = file] = /^\$([\w-]+)\/(.*)$/.exec(file) ?? [];
    const home = ref === undefined ? source : sourcesOf(object).find((one) => one["ref"] === ref);
    if (home === undefined || home["chart"] !== undefined || /[:*$]/.test(path))
      return { problem: `the values in ${file} are not a file in a git repository` };
    const folder = ref === undefined && !path.startsWith("/") ? textAt(source, "path") : "";
    files.push({
      url: textAt(home, "repoURL"),
      path: `${folder}/${path}`,
      isOptional: helm["ignoreMissingValueFiles"] === true,
    });
  }
  const inline = childAt(helm, "valuesObject");
  const own = inline === undefined ? parseValues(textAt(helm, "values")) : { inline };
  if ("problem" in own) return own;
  const parameters = objectsAt(helm, "parameters").map((one) => ({
    name: textAt(one, "name"),
    value: textAt(one, "value"),
    isString: one["forceString"] === true,
  }));
  if (parameters.some(({ value }) => value.includes("$")))
    return { problem: "a parameter uses Argo CD's build environment" };
  const namespace = textAt(object, "spec", "destination", "namespace") || "default";
  return {
    chart,
    release: textAt(helm, "releaseName") || name,
    namespace,
    isUpgrade: false,
    values: [...files, own],
    parameters,
    postRenderers: [],
  };
}
