// Turns the command line of `keelson plan` into the change that it describes. `helm/` does that for Helm.
import { readdir } from "node:fs/promises";
import { type JsonObject, objectAt, parseSelector, type Selector, selectorMatches, textAt } from "@keelson/api";
import type { Change, Prune, Target } from "@keelson/plan";
import { allowOnly, type PlanRun, usageError } from "./flags.ts";
import { buildKustomization, type Input, invalid, overrideFile, readManifests } from "./manifest-files.ts";

const inputFlags = ["filename", "recursive", "kustomize"] as const;

/** Reads the files that the command line names. Throws AppError `cli.usage` or `plan.invalid`. */
export async function changeOf(run: PlanRun): Promise<Change> {
  const { values, args } = run;
  if (values.all && values.selector !== undefined) throw usageError("--all cannot be combined with -l");
  const [verb = "apply", ...rest] = args;
  const hasInput = values.filename.length > 0 || values.kustomize !== undefined;
  if (values.all && values.selector !== undefined) throw usageError("give either --all or -l");
  if (values.selector !== undefined) selectorOf(values.selector);
  if (verb === "drain") return drainOf(run, rest);
  if (verb === "lose" && rest.length === 1) {
    allowOnly(values, "lose", []);
    return { kind: "lose", selector: rest[0] ?? "" };
  }
  if (verb === "delete" && !hasInput) return deletionOf(run, rest);
  if (!hasInput || rest.length > 0) throw usageError();
  if (verb === "apply") return (values.argocd ?? values.flux) === undefined ? applyOf(run) : syncOf(run);
  if (verb !== "delete") throw usageError();
  allowOnly(values, "delete", [...inputFlags, "selector", "namespace"]);
  return { kind: "delete-manifests", objects: (await selectedInput(run)).objects, ...namespaceOf(run) };
}

function drainOf({ values }: PlanRun, nodes: readonly string[]): Change {
  allowOnly(values, "drain", ["selector"]);
  if (values.selector === undefined && nodes.length > 0) return { kind: "drain", node: nodes };
  if (values.selector === undefined || nodes.length > 0)
    throw usageError("name the nodes to drain, or select them with -l");
  return { kind: "drain-selected", selector: values.selector };
}

function deletionOf(run: PlanRun, words: readonly string[]): Change {
  const { values } = run;
  allowOnly(values, "delete without -f", ["selector", "all", "namespace"]);
  const { namespace } = namespaceOf(run);
  if (values.selector === undefined && !values.all) return { kind: "delete", targets: targetsOf(words, namespace) };
  const [kinds = "/"] = words;
  if (words.length !== 1 || kinds.includes("/"))
    throw usageError("-l and --all take kinds without names, such as pvc,secret");
  return { kind: "delete-selected", resources: kinds.split(","), namespace, selector: values.selector ?? "" };
}

/** Takes `KIND/NAME…` or `KIND NAME…`. */
function targetsOf(words: readonly string[], namespace: string): readonly Target[] {
  const [first = "", ...names] = words;
  const pairs = first.includes("/")
    ? words.map((word) => word.split("/"))
    : names.map((name) => [first, ...name.split("/")]);
  if (pairs.length === 0 || pairs.some((pair) => pair.length !== 2 || pair.includes("")))
    throw usageError("name objects as KIND/NAME");
  return pairs.map(([resource = "", name = ""]) => ({ resource, namespace, name }));
}

async function applyOf(run: PlanRun): Promise<Change> {
  const { values } = run;
  if (values["force-conflicts"] && !values["server-side"]) throw usageError("--force-conflicts needs --server-side");
  if (values["allow-empty"]) throw usageError("--allow-empty needs --argocd or --flux");
  const prune = pruneOf(values);
  const serverSide = values["server-side"] ? { isForced: values["force-conflicts"] } : undefined;
  const input = await selectedInput(run);
  return { kind: "apply", ...input, ...namespaceOf(run), serverSide, fieldManager: values["field-manager"], prune };
}

function pruneOf(values: PlanRun["values"]): Prune | undefined {
  const { prune, all, selector, "prune-allowlist": allowlist } = values;
  if (!prune && (all || allowlist.length > 0)) throw usageError("--all and --prune-allowlist need --prune");
  if (!prune) return undefined;
  if (!all && selector === undefined) throw usageError("--prune needs -l or --all");
  if (values["server-side"]) throw usageError("kubectl does not prune with --server-side");
  const kinds = allowlist.map((text) => {
    const [, group, kind] = /^([^/]*)\/[^/]+\/([^/]+)$/.exec(text) ?? [];
    if (group === undefined || kind === undefined)
      throw usageError(`--prune-allowlist takes GROUP/VERSION/KIND, such as core/v1/ConfigMap`);
    return { group: group === "core" ? "" : group, kind };
  });
  return { selector: selector ?? "", kinds: kinds.length > 0 ? kinds : undefined };
}

/** A command that fails in a pipe prints nothing, so an empty input is an error unless the user expects it. */
async function syncOf(run: PlanRun): Promise<Change> {
  const { values } = run;
  const tool = values.argocd === undefined ? "flux" : "argocd";
  allowOnly(values, `--${tool}`, [...inputFlags, tool, "prune", "allow-empty"]);
  const [, namespace = tool === "flux" ? "flux-system" : "argocd", name] =
    /^(?:([^/]+)\/)?([^/]+)$/.exec(values[tool] ?? "") ?? [];
  if (name === undefined) throw usageError(`--${tool} takes NAME or NAMESPACE/NAME`);
  const { objects } = await readInputOf(run, { isLenient: tool === "argocd" });
  if (objects.length === 0 && !values["allow-empty"])
    throw invalid(
      "the input has no objects. If its rendering did not fail, and the application is to lose them all, add --allow-empty",
    );
  const folder = await folderOf(values);
  return { kind: "sync", tool, application: { namespace, name }, objects, isPruneRequested: values.prune, folder };
}

async function folderOf({
  kustomize,
  filename,
  recursive,
}: PlanRun["values"]): Promise<Extract<Change, { kind: "sync" }>["folder"]> {
  const lists = await Promise.all([kustomize ?? filename].flat().map((path) => readdir(path).catch(() => undefined)));
  if (lists.every((names) => names === undefined)) return undefined;
  const overrides = lists.flatMap((names = []) => names.filter((name) => overrideFile.test(name)));
  return { tool: kustomize === undefined ? "directory" : "kustomize", isRecursive: recursive, overrides };
}

function namespaceOf({ values, connection }: PlanRun): {
  readonly namespace: string;
  readonly isNamespaceFixed: boolean;
} {
  return { namespace: values.namespace ?? connection.namespace, isNamespaceFixed: values.namespace !== undefined };
}

function readInputOf({ values, context }: PlanRun, { isLenient = false } = {}): Promise<Input> {
  const { filename, kustomize, recursive } = values;
  if (kustomize === undefined) return readManifests(filename, { isRecursive: recursive, isLenient });
  if (filename.length > 0 || recursive) throw usageError("-k cannot be combined with -f or -R");
  return buildKustomization(kustomize, context.env, { isLenient });
}

/** Reads the input, and keeps the objects that `-l` selects. As for kubectl, it is an error if none is left. */
async function selectedInput(run: PlanRun): Promise<Input> {
  const { filename, kustomize, selector = "" } = run.values;
  const input = await readInputOf(run);
  const source = kustomize ?? filename.join(", ");
  if (input.objects.length === 0)
    throw invalid(`no objects in ${source}; in a folder, files end in .yaml, .yml or .json, and subfolders need -R`);
  const parsed = selectorOf(selector);
  const objects = input.objects.filter((object) => selectorMatches(parsed, labelsOf(object as JsonObject)));
  if (objects.length === 0) throw invalid(`no object in ${source} has the labels ${selector}`);
  return { ...input, objects };
}

function labelsOf(object: JsonObject): Readonly<Record<string, string>> {
  const labels = objectAt(object, "metadata", "labels");
  return Object.fromEntries(Object.keys(labels).map((name) => [name, textAt(labels, name)]));
}

function selectorOf(text: string): Selector {
  const parsed = parseSelector(text);
  if (!parsed.ok) throw usageError(`-l: ${parsed.message}`);
  return parsed.selector;
}
