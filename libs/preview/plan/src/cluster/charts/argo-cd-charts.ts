// The sync of an Argo CD Application whose sources are Helm charts. Argo CD renders them with `helm template`, as a plan does.
import {
  childAt,
  jsonEqual,
  type JsonObject,
  type JsonValue,
  type KubeObject,
  mergePatch,
  objectAt,
  objectsAt,
  stringsAt,
  textAt,
} from "@keelson/api";
import type { ManifestObject } from "@keelson/control/manifests";
import type { Write } from "../dry-runs.ts";
import { type Application, isSet, otherFields } from "../tools/application.ts";
import { overrideFilesOf, sourcesOf } from "../tools/argo-cd-settings.ts";
import { argoCd } from "../tools/argo-cd.ts";
import { type ChartRequest, type Charts, parseValues, type Unrendered } from "./chart.ts";
import { type ChartOutcome, editOf, type Outlook } from "./outlook.ts";

const sourceFields = "repoURL chart path targetRevision helm ref name";
const helmFields = `releaseName values valuesObject valueFiles ignoreMissingValueFiles parameters skipCrds skipTests
  skipSchemaValidation passCredentials version`;

/** Returns undefined if the change leaves the Application's sources alone, or if none is a chart or in a local folder. */
export async function applicationOutcome(outlook: Outlook, write: Write): Promise<ChartOutcome | undefined> {
  const { cluster, charts } = outlook;
  const { type, namespace, name, live, wanted } = write;
  const application = { namespace, name, object: { ...(wanted as JsonObject), status: objectAt(live, "status") } };
  const sources = sourcesOf(application.object);
  const isLocal = repositoriesIn(objectAt(wanted, "spec")).filter(charts.isLocal).length > 0;
  const isEdited = editOf(outlook, { ...type, namespace, name }) !== undefined;
  const hasChart = sources.some((source) => (source["chart"] ?? source["helm"]) !== undefined);
  if (!isLocal && !(isEdited && hasChart)) return undefined;
  if (argoCd.isRemote(application)) return { unrendered: { problem: "it deploys to another cluster" } };
  if (objectAt(wanted, "spec")["sourceHydrator"]) return { unrendered: { problem: "sourceHydrator is not supported" } };
  if (live !== undefined && !jsonEqual(gitRevisionsOf(live), gitRevisionsOf(wanted)))
    return { unrendered: { problem: "it moves to another git revision, for which no local folder can stand" } };
  // A plug-in of the repo server can claim any source, and only the status shows that.
  const types = [textAt(live, "status", "sourceType"), ...stringsAt(live, "status", "sourceTypes")];
  if (types.includes("Plugin")) return { unrendered: { problem: "a plug-in of Argo CD renders it" } };
  const objects: ManifestObject[] = [];
  for (const stated of sources.filter((one) => isSet([one["chart"] ?? "", one["path"] ?? ""]) || !isSet(one["ref"]))) {
    const found = await asHelmSource(charts, application, stated);
    if ("problem" in found) return { unrendered: found };
    const request = requestOf(application, found.source);
    const rendered = "problem" in request ? request : await charts.render(request);
    if ("problem" in rendered) return { unrendered: rendered };
    const skipsCrds = objectAt(found.source, "helm")["skipCrds"] === true;
    objects.push(...(skipsCrds ? [] : rendered.definitions), ...rendered.objects);
  }
  return argoCd.sync(cluster, application, { objects, isPruneRequested: false });
}

/** Returns the addresses of all repositories in the spec of an Application or an ApplicationSet. */
export function repositoriesIn(value: JsonValue | undefined): readonly string[] {
  if (typeof value !== "object" || value === null) return [];
  return [textAt(value, "repoURL") || [], ...Object.values(value).map(repositoriesIn)].flat();
}

function gitRevisionsOf(application: KubeObject | undefined): readonly string[] {
  return sourcesOf(application as JsonObject | undefined)
    .filter((one) => !isSet(one["chart"]))
    .map((one) => `${textAt(one, "repoURL")} ${textAt(one, "targetRevision")}`);
}

/**
 * Returns the source with the overrides in its folder, if Argo CD renders it with Helm. The options of a tool choose that
 * tool. Without any, the files do, and a kustomization counts before a chart.
 */
async function asHelmSource(
  charts: Charts,
  application: Application,
  stated: JsonObject,
): Promise<{ readonly source: JsonObject } | Unrendered> {
  if (isSet(stated["chart"])) return { source: stated };
  const folder = { url: textAt(stated, "repoURL"), path: textAt(stated, "path") };
  const files = charts.isLocal(folder.url) ? await charts.readFolder?.(folder) : undefined;
  if (files === undefined) return { problem: `--chart-source gives no folder for ${folder.url}` };
  if ("problem" in files) return files;
  const [general = "", ...specific] = overrideFilesOf(application).map((file) => (files.has(file) ? file : ""));
  // Which of the two names counts depends on the namespace in which Argo CD runs.
  const home = textAt(application.object, "status", "controllerNamespace");
  if (home === "" && specific.some(Boolean))
    return { problem: `it is not known whether ${specific.find(Boolean)} applies` };
  let source = stated;
  for (const file of [general, specific[home === application.namespace ? 0 : 1] ?? ""].filter(Boolean)) {
    const parsed = parseValues(files.get(file) ?? "");
    if ("problem" in parsed) return { ...parsed, problem: `${file} is not a YAML map` };
    const { chart: _chart, path: _path, repoURL: _url, targetRevision: _revision, ...options } = parsed.inline;
    source = mergePatch(source, options) as JsonObject;
  }
  const hasKustomization = ["kustomization.yaml", "kustomization.yml", "Kustomization"].some((file) => files.has(file));
  const detected = hasKustomization ? "kustomize" : files.has("Chart.yaml") ? "helm" : "directory";
  const chosen = ["kustomize", "directory", "helm"].find((tool) => isSet(source[tool]));
  const tool = source["plugin"] ? "plugin" : (chosen ?? detected);
  const command = `--argocd ${application.namespace}/${application.name}`;
  return tool === "helm"
    ? { source }
    : { problem: `its source ${folder.path} is of the type ${tool}; plan that with ${command}` };
}

function requestOf({ name, object }: Application, source: JsonObject): ChartRequest | Unrendered {
  const helm = objectAt(source, "helm");
  const [stray] = [...otherFields(source, sourceFields), ...otherFields(helm, helmFields)];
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
    if (home === undefined || home["chart"] !== undefined || /[:*?[$]/.test(path))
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
