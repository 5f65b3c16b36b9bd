// Renders the chart of a HelmRelease or an Application with the user's `helm template`, from the sources that the user allows.
import { readdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { type JsonObject, listAt, objectsAt } from "@keelson/api";
import { AppError, documentText, must } from "@keelson/base";
import type { ManifestObject } from "@keelson/control/manifests";
import type { ChartRequest, Charts, PublishedChart, RenderedChart, Send, Unrendered } from "@keelson/plan";
import { buildKustomization, invalid, overrideFile, readInput } from "../manifest-files.ts";
import { type Environment, runProgram, temporaryFolder } from "../programs.ts";
import { rejectEscapingLinks } from "./chart-files.ts";
import { type ChartSource, parseChartSource, pathWithin, sourceFor, withoutSuffix } from "./chart-sources.ts";
import { capabilityFlags, splitTemplateOutput } from "./template.ts";

type Renderer = {
  readonly sources: readonly ChartSource[];
  readonly env: Environment;
  readonly capabilities: () => Promise<readonly string[]>;
};

/** `allowed` are the values of `--chart-source`. */
export async function chartsFrom(
  allowed: readonly string[],
  { send, env }: { readonly send: Send; readonly env: Environment },
): Promise<Charts> {
  const sources = await Promise.all(allowed.map(parseChartSource));
  let flags: Promise<readonly string[]> | undefined;
  const renderer = { sources, env, capabilities: () => (flags ??= capabilityFlags(send)) };
  const used = new Set<ChartSource | undefined>();
  const use = (url: string): ChartSource | undefined => {
    const source = sourceFor(sources, url);
    used.add(source);
    return source;
  };
  return {
    isLocal: (url) => use(url)?.folder !== undefined,
    hasFolders: sources.some(({ folder }) => folder !== undefined),
    render: async (request) => {
      for (const part of [request.chart, ...request.values]) if ("url" in part) use(part.url);
      return whyNotAllowed(sources, request) ?? renderChart(renderer, request).catch(asUnrendered);
    },
    readFolder: ({ url, path }) =>
      readFolder(must(use(url)?.folder, "the repository is local"), path).catch(asUnrendered),
    unused: () =>
      sources.filter((one) => !used.has(one)).map(({ url, folder }) => ({ url, isLocal: folder !== undefined })),
  };
}

/** Argo CD's files of overrides are the only hidden ones that are read, and a link in their place is not followed. */
async function readFolder(root: string, path: string): Promise<ReadonlyMap<string, string>> {
  const folder = await pathWithin(root, path);
  const entries =
    folder === undefined ? undefined : await readdir(folder, { withFileTypes: true }).catch(() => undefined);
  if (entries === undefined) throw invalid(`the folder of --chart-source has no folder ${path}`);
  const files = new Map<string, string>();
  for (const entry of entries.filter((one) => !one.isDirectory())) {
    const isOverride = overrideFile.test(entry.name);
    if (isOverride && !entry.isFile()) throw invalid(`${join(path, entry.name)} is not a regular file`);
    const bytes = isOverride ? await readInput(join(entry.parentPath, entry.name)) : new Uint8Array();
    files.set(entry.name, documentText(bytes) ?? "\0");
  }
  return files;
}

function whyNotAllowed(sources: readonly ChartSource[], { chart, values }: ChartRequest): Unrendered | undefined {
  for (const part of [chart, ...values]) {
    if ("inline" in part) continue;
    const source = sourceFor(sources, part.url);
    if ("path" in part && source?.folder === undefined)
      return { problem: `--chart-source gives no folder for ${part.url}` };
    if (source === undefined) return { problem: `--chart-source does not allow ${part.url}` };
  }
  return undefined;
}

function asUnrendered(error: unknown): Unrendered {
  if (error instanceof AppError && error.code === "plan.invalid") return { problem: error.message, hasFailed: true };
  throw error;
}

async function renderChart(renderer: Renderer, request: ChartRequest): Promise<RenderedChart> {
  const { chart, release, namespace, isUpgrade, postRenderers } = request;
  await using cleanup = new AsyncDisposableStack();
  const folder = sourceFor(renderer.sources, chart.url)?.folder;
  const path =
    folder === undefined
      ? await download(renderer, chart as PublishedChart, await temporaryFolder(cleanup))
      : await localChart(folder, chart);
  const flags = [
    `--namespace=${namespace}`,
    "--include-crds",
    ...(isUpgrade ? ["--is-upgrade"] : []),
    // A local chart may be the pull request's own, and helm would fetch whatever its schema refers to.
    ...(folder === undefined ? [] : ["--skip-schema-validation"]),
    ...(await renderer.capabilities()),
    ...(await valueFlags(renderer, request, await temporaryFolder(cleanup))),
  ];
  const rendered = await splitTemplateOutput(await runHelm(renderer, ["template", ...flags, "--", release, path]));
  let { objects } = rendered;
  for (const postRenderer of postRenderers) objects = await postRendered(objects, postRenderer, renderer.env);
  return { ...rendered, objects };
}

async function runHelm({ env }: Renderer, words: readonly string[]): Promise<string> {
  const outcome = await runProgram("helm", words, { ...env, KUBECONFIG: "/dev/null", HELM_DEBUG: "false" });
  if (!outcome.ok) throw invalid(`helm: ${outcome.message}`);
  return outcome.output;
}

/** Helm would take a name such as `https://…` or `../other` for an address. */
async function download(renderer: Renderer, { url, name, version }: PublishedChart, folder: string): Promise<string> {
  if (!/^\w[\w.-]*(?:\/\w[\w.-]*)*$/.test(name)) throw invalid(`"${name}" is not the name of a chart`);
  const allowed = sourceFor(renderer.sources, url)?.url ?? "";
  // Of an address, only what was compared with the allowed one is used.
  const reference = url.startsWith("oci://")
    ? ["--", `${withoutSuffix(url)}/${name}`]
    : [`--repo=${allowed}`, "--", name];
  await runHelm(renderer, ["pull", `--destination=${folder}`, `--version=${version}`, ...reference]);
  const [archive = ""] = await readdir(folder);
  return join(folder, archive);
}

/** A folder that stands for a Helm repository holds the archives that `helm pull` and `helm package` write. */
async function localChart(folder: string, chart: ChartRequest["chart"]): Promise<string> {
  const name = "path" in chart ? chart.path : `${chart.name}-${chart.version}.tgz`;
  const path = await pathWithin(folder, name);
  if (path === undefined) throw invalid(`the folder for ${chart.url} has no ${name}`);
  await rejectEscapingLinks({ action: "install", args: [path], flags: [] });
  return path;
}

/** Helm splits `--values` at commas and fetches each part that is a URL. So it gets copies, under names that are not a stranger's. */
async function valueFlags(
  { sources }: Renderer,
  { values, parameters }: ChartRequest,
  scratch: string,
): Promise<readonly string[]> {
  const flags: string[] = [];
  for (const part of values) {
    const copy = join(scratch, `values-${flags.length}.yaml`);
    if ("inline" in part) await writeFile(copy, JSON.stringify(part.inline));
    else {
      const path = await pathWithin(
        must(sourceFor(sources, part.url)?.folder, "the source of values has a folder"),
        part.path,
      );
      if (path === undefined && part.isOptional) continue;
      if (path === undefined) throw invalid(`the folder for ${part.url} has no ${part.path}`);
      await writeFile(copy, await readInput(path));
    }
    flags.push(`--values=${copy}`);
  }
  // As for Argo CD, a comma separates only the items of a list in braces.
  const escaped = (value: string): string =>
    /^\{.*\}$/s.test(value) ? value : value.replaceAll(/(?<!\\),/g, String.raw`\,`);
  return [
    ...flags,
    ...parameters.map(({ name, value, isString }) => `--set${isString ? "-string" : ""}=${name}=${escaped(value)}`),
  ];
}

/** Kustomize gets only inline patches and images, so that it has no file or address to read. */
async function postRendered(
  objects: readonly ManifestObject[],
  postRenderer: JsonObject,
  env: Environment,
): Promise<readonly ManifestObject[]> {
  const stray = Object.keys(postRenderer).find((field) => field !== "patches" && field !== "images");
  if (stray !== undefined) throw invalid(`the post-renderer's ${stray} is not supported`);
  await using cleanup = new AsyncDisposableStack();
  const folder = await temporaryFolder(cleanup);
  const patches = objectsAt(postRenderer, "patches").map(({ patch, target }) => ({ patch, target }));
  await writeFile(join(folder, "chart.yaml"), objects.map((one) => JSON.stringify(one)).join("\n---\n"));
  await writeFile(
    join(folder, "kustomization.yaml"),
    JSON.stringify({ resources: ["chart.yaml"], patches, images: listAt(postRenderer, "images") }),
  );
  return (await buildKustomization(folder, env, { isLenient: true })).objects;
}
