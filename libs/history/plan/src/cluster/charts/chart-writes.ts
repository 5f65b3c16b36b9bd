// Adds to a change what Flux and Argo CD then write, if it changes the chart or the values of a HelmRelease or an Application.
// The applications that a chart itself contains are not rendered in turn, and so stay not known.
import { refOf } from "../../names.ts";
import type { Caveat } from "../../report.ts";
import { nameOf } from "../../wording.ts";
import { subjectKey, type Write } from "../dry-runs.ts";
import type { GitOpsController } from "../tools/application.ts";
import { argoCd } from "../tools/argo-cd.ts";
import { fluxHelmReleases } from "../tools/helm-release.ts";
import { servedType, type ToolCluster, type ToolWrites } from "../tools/tool.ts";
import { applicationOutcome } from "./argo-cd-charts.ts";
import type { Charts, Unrendered } from "./chart.ts";
import { helmReleaseOutcome } from "./flux-charts.ts";
import { inputsOf, sourceGroup } from "./flux-sources.ts";
import { editOf, type Outlook } from "./outlook.ts";

const noCharts: Charts = {
  isLocal: () => false,
  render: async ({ chart }) => ({ problem: `keelson plan needs --chart-source for ${chart.url}` }),
};

/** `rendered` has the `subjectKey` of each application that was rendered, and of each source all of whose releases were. */
export async function withChartWrites(
  cluster: ToolCluster,
  own: ToolWrites,
  charts = noCharts,
): Promise<ToolWrites & { readonly rendered: ReadonlySet<string> }> {
  // The dry run of an object fails with 404 if an earlier write creates its namespace.
  const made = own.writes.filter(({ refusal }) => refusal === undefined || refusal.code === 404);
  const outlook: Outlook = { cluster, charts, written: new Map(made.map((one) => [subjectKey(one), one])) };
  const writes = [...own.writes];
  const caveats = [...own.caveats];
  const rendered = new Set<string>();
  const unrendered = new Set<string>();
  const dependent = await dependentReleases(outlook);
  for (const write of [...outlook.written.values(), ...(dependent ?? [])]) {
    const isRelease = isOf(fluxHelmReleases, write);
    if (write.wanted === undefined || !(isRelease || isOf(argoCd, write))) continue;
    const outcome = await (isRelease ? helmReleaseOutcome : applicationOutcome)(outlook, write);
    if (outcome === undefined) continue;
    // Several releases may each ask for the same new namespace.
    const namespaces = new Set(writes.filter(({ type }) => type.kind === "Namespace").map(subjectKey));
    writes.push(...(outcome.writes ?? []).filter((one) => one.live !== undefined || !namespaces.has(subjectKey(one))));
    caveats.push(...(outcome.caveats ?? []), ...(outcome.unrendered ? [caveatFor(write, outcome.unrendered)] : []));
    const sources =
      isRelease && dependent !== undefined ? inputsOf(write).flatMap((one) => editOf(outlook, one) ?? []) : [];
    for (const one of [write, ...sources]) (outcome.unrendered ? unrendered : rendered).add(subjectKey(one));
  }
  return { writes, caveats, rendered: new Set([...rendered].filter((key) => !unrendered.has(key))) };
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
  const message = `The chart of ${nameOf(refOf(write.type, { metadata: write }))} was not rendered: ${problem}.`;
  return { topic: hasFailed ? "incomplete" : "input", message, isUnknown: true };
}
