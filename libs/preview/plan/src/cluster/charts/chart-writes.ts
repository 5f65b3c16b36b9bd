// Adds to a change what Flux and Argo CD then write, if it changes the chart or the values of a HelmRelease or an Application.
// An application that a chart contains is rendered in turn. One whose local source cannot be rendered is not known.
import { objectAt, textAt } from "@keelson/api";
import { AppError } from "@keelson/base";
import type { Change } from "../../change.ts";
import { renderedApplicationsMax } from "../../limits.ts";
import { refOf } from "../../names.ts";
import type { Caveat } from "../../report.ts";
import { nameOf } from "../../wording.ts";
import { subjectKey, type Write } from "../dry-runs.ts";
import type { GitOpsController } from "../tools/application.ts";
import { argoCd } from "../tools/argo-cd.ts";
import { fluxKustomizations } from "../tools/flux.ts";
import { fluxHelmReleases } from "../tools/helm-release.ts";
import { servedType, type ToolCluster, type ToolWrites } from "../tools/tool.ts";
import { applicationOutcome, repositoriesIn } from "./argo-cd-charts.ts";
import type { Charts, Unrendered } from "./chart.ts";
import { helmReleaseOutcome } from "./flux-charts.ts";
import { inputsOf, sourceGroup, sourceOf } from "./flux-sources.ts";
import { type ChartOutcome, editOf, futureOf, type Outlook } from "./outlook.ts";

const noCharts: Charts = {
  isLocal: () => false,
  render: async ({ chart }) => ({ problem: `keelson plan needs --chart-source for ${chart.url}` }),
};

/** `rendered` has the `subjectKey` of each application that was rendered, and of each source all of whose releases were. */
export async function withChartWrites(
  cluster: ToolCluster,
  own: ToolWrites,
  { charts = noCharts, change }: { readonly charts?: Charts | undefined; readonly change: Change },
): Promise<ToolWrites & { readonly rendered: ReadonlySet<string> }> {
  const written = new Map(own.writes.filter(isMade).map((one) => [subjectKey(one), one]));
  const outlook: Outlook = { cluster, charts, written };
  const writes = [...own.writes];
  const caveats = [...own.caveats];
  const rendered = new Set<string>();
  const unrendered = new Set<string>();
  const dependent = await dependentReleases(outlook);
  // The loop also visits the objects that it adds.
  const queue = [...written.values(), ...(dependent ?? [])];
  for (const write of queue) {
    const isRelease = isOf(fluxHelmReleases, write);
    if (write.wanted === undefined) continue;
    // The input already is the source of an application that manages itself.
    if (isSyncedBy(change, write) && editOf(outlook, { ...write, ...write.type }) === undefined) continue;
    if (rendered.size > renderedApplicationsMax)
      throw new AppError("plan.invalid", `the change has more than ${renderedApplicationsMax} applications to render`);
    const outcome = await outcomeOf(outlook, write);
    if (outcome === undefined) continue;
    for (const one of (outcome.writes ?? []).filter(isMade)) {
      if (!written.has(subjectKey(one))) queue.push(one);
      written.set(subjectKey(one), one);
    }
    // Several releases may each ask for the same new namespace.
    const namespaces = new Set(writes.filter(({ type }) => type.kind === "Namespace").map(subjectKey));
    writes.push(...(outcome.writes ?? []).filter((one) => one.live !== undefined || !namespaces.has(subjectKey(one))));
    caveats.push(...(outcome.caveats ?? []), ...(outcome.unrendered ? [caveatFor(write, outcome.unrendered)] : []));
    const sources =
      isRelease && dependent !== undefined ? inputsOf(write).flatMap((one) => editOf(outlook, one) ?? []) : [];
    for (const one of [write, ...sources]) (outcome.unrendered ? unrendered : rendered).add(subjectKey(one));
  }
  // What has changed in a folder that nothing has read is not in the plan.
  for (const { url, isLocal } of charts.unused?.() ?? []) {
    const message = `--chart-source ${url} was not used: the input ${isLocal ? "has no application with" : "changes no chart from"} that address.`;
    caveats.push({ topic: "input", message, isUnknown: isLocal });
  }
  return { writes, caveats, rendered: new Set([...rendered].filter((key) => !unrendered.has(key))) };
}

/** The dry run of an object fails with 404 if an earlier write creates its namespace. */
function isMade({ refusal }: Write): boolean {
  return refusal === undefined || refusal.code === 404;
}

function isSyncedBy(change: Change, write: Write): boolean {
  if (change.kind !== "sync" || !isOf(change.tool === "flux" ? fluxKustomizations : argoCd, write)) return false;
  return change.application.namespace === write.namespace && change.application.name === write.name;
}

/** Returns undefined for an object that is no application, and for one whose sources stay as they are. */
async function outcomeOf(outlook: Outlook, write: Write): Promise<ChartOutcome | undefined> {
  const { charts } = outlook;
  if (isOf(fluxHelmReleases, write)) return helmReleaseOutcome(outlook, write);
  if (isOf(argoCd, write)) return applicationOutcome(outlook, write);
  const unrendered = (problem: string): ChartOutcome => ({ unrendered: { problem } });
  const isTemplate = isOf({ ...argoCd, kind: "ApplicationSet" }, write);
  if (isTemplate && repositoriesIn(objectAt(write.wanted, "spec")).some(charts.isLocal))
    return unrendered("the template of an ApplicationSet is not supported");
  if (!isOf(fluxKustomizations, write) || charts.hasFolders !== true) return undefined;
  const source = await futureOf(outlook, sourceOf(write));
  const mayBeLocal = source === "unreadable" || (source !== "missing" && charts.isLocal(textAt(source, "spec", "url")));
  return mayBeLocal ? unrendered(`plan its files with --flux ${write.namespace}/${write.name}`) : undefined;
}

function isOf({ group, kind }: GitOpsController, { type }: Write): boolean {
  return type.group === group && type.kind === kind;
}

/** Returns the HelmReleases outside the change whose source or values it edits, or undefined if they cannot be listed. */
async function dependentReleases(outlook: Outlook): Promise<readonly Write[] | undefined> {
  const { cluster, written } = outlook;
  const mayBeInput = ({ type, namespace, name }: Write): boolean =>
    (type.group === sourceGroup || type.kind === "ConfigMap") &&
    editOf(outlook, { ...type, namespace, name }) !== undefined;
  const type = written.values().some(mayBeInput) ? servedType(cluster.discovery, fluxHelmReleases) : undefined;
  if (type === undefined) return [];
  return (await cluster.list(type, { isWhole: true }))
    ?.map((one) => ({ ...one, wanted: one.live }))
    .filter((one) => !written.has(subjectKey(one)) && inputsOf(one).some((input) => editOf(outlook, input)));
}

function caveatFor(write: Write, { problem, hasFailed = false }: Unrendered): Caveat {
  const message = `The source of ${nameOf(refOf(write.type, { metadata: write }))} was not rendered: ${problem}.`;
  return { topic: hasFailed ? "incomplete" : "input", message, isUnknown: true };
}
