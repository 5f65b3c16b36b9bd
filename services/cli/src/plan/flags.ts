// The flags of `keelson plan`, and which of them each kind of change takes.
import { AppError } from "@keelson/base";
import { gateDefault, grades, runsMax } from "@keelson/plan/report";
import type { FlagSpec } from "@keelson/process";
import { namespaceFlag, type Run } from "../history/history-command.ts";

/** These flags say how any change is planned and reported. */
export const reportFlags = {
  "fail-on": {
    kind: "string",
    default: gateDefault,
    oneOf: grades.filter((grade) => grade !== "harmless"),
    help: "fail for this grade or a worse one: data-lost, outage, degraded, brief-gap or unknown",
  },
  accept: {
    kind: "list",
    default: [],
    help: "consequences that do not fail the plan, as REASON or REASON:[NAMESPACE/]KIND/NAME",
  },
  "accept-from": {
    kind: "string",
    default: undefined,
    help: "a file, such as a pull request's description, whose Plan-Accept: lines each accept one consequence",
  },
  "chart-source": {
    kind: "list",
    default: [],
    help: "render HelmReleases and Applications whose charts are at this URL; URL=FOLDER reads them from a folder",
  },
  output: {
    kind: "string",
    default: "text",
    oneOf: ["text", "json", "markdown"],
    help: "text, json, yaml, or markdown for a pull request (-o)",
  },
  runs: {
    kind: "int",
    default: 0,
    min: 0,
    max: runsMax,
    help: "simulations with different choices of the scheduler; 0 runs up to five, fewer for a large cluster",
  },
} as const satisfies FlagSpec;

/** These flags describe the change. */
const changeFlags = {
  filename: { kind: "list", default: [], help: "files or folders of manifests (-f); - is standard input" },
  recursive: { kind: "bool", default: false, help: "also read the subfolders (-R)" },
  kustomize: { kind: "string", default: undefined, help: "a Kustomize folder (-k), which kubectl builds" },
  selector: { kind: "string", default: undefined, help: "only the objects or nodes with these labels (-l)" },
  all: { kind: "bool", default: false, help: "in place of -l: all objects, for --prune or delete KIND" },
  prune: { kind: "bool", default: false, help: "also delete what was applied before and is now missing" },
  "prune-allowlist": { kind: "list", default: [], help: "with --prune: the kinds to look at, as GROUP/VERSION/KIND" },
  "server-side": { kind: "bool", default: false, help: "plan a server-side apply" },
  "force-conflicts": { kind: "bool", default: false, help: "with --server-side: take fields from other managers" },
  "field-manager": { kind: "string", default: undefined, help: "the field manager of the apply; default: kubectl's" },
  argocd: { kind: "string", default: undefined, help: "plan a sync of this Argo CD Application: [NAMESPACE/]NAME" },
  flux: { kind: "string", default: undefined, help: "plan a sync of this Flux Kustomization: [NAMESPACE/]NAME" },
  "allow-empty": { kind: "bool", default: false, help: "with --argocd or --flux: the input may have no objects" },
  ...namespaceFlag,
} as const satisfies FlagSpec;

/** These are all flags of the command, apart from those that choose the cluster. */
export const planFlags = { ...changeFlags, ...reportFlags } as const;

/** One run of the command. */
export type PlanRun = Run<typeof planFlags>;

/** The arguments of the command, as its help shows them. */
export const usage =
  "-f FILES | -k FOLDER | helm ACTION ARGS… | delete KIND/NAME… | delete -f FILES | drain NODE… | lose SELECTOR";

/** Returns the error for a wrong command line. */
export function usageError(...problems: readonly string[]): AppError {
  return new AppError("cli.usage", [...problems, `usage: keelson plan ${usage}`].join("; "));
}

type ChangeFlag = keyof typeof changeFlags;

/** Throws if a flag is set that is not among those that `change` takes, so that none is ignored. */
export function allowOnly(values: PlanRun["values"], change: string, allowed: readonly ChangeFlag[]): void {
  const isSet = (name: ChangeFlag): boolean =>
    [values[name]].flat().some((value) => value !== undefined && value !== false);
  const stray = (Object.keys(changeFlags) as ChangeFlag[]).find((name) => isSet(name) && !allowed.includes(name));
  if (stray !== undefined) throw usageError(`${change} does not take --${stray}`);
}
