// Decides which workers run a DNS server besides the control planes, with the formula and the settings of upstream's
// cluster-proportional-autoscaler. The choice depends on nothing that a node can set to get chosen before others.
import { isJsonObject, type Node, parseJson, quantityMilliValue, quantityOf } from "@keelson/api";
import { standbyLabel } from "../api/role-labels.ts";
import { decodeReport, reportAnnotation } from "../status/machine-report.ts";

/** On a Node whose machine is to run a DNS server. */
export const dnsAnnotation = "keelson.dev/run-dns";

/** Zero turns a parameter off. */
export type Scaling = {
  readonly coresPerReplica: number;
  readonly nodesPerReplica: number;
  readonly min: number;
  readonly max: number;
};

export const defaultScaling: Scaling = { coresPerReplica: 256, nodesPerReplica: 16, min: 0, max: 0 };

/** The data of the ConfigMap `kube-dns-autoscaler`, or what is wrong with it. */
export function parseScaling(data: Readonly<Record<string, string>>): Scaling | string {
  const { linear = "{}", ...others } = data;
  const parsed = parseJson(linear);
  if (!parsed.ok || !isJsonObject(parsed.value)) return "linear must be a JSON object";
  const { preventSinglePointFailure = false, includeUnschedulableNodes = true, ...numbers } = parsed.value;
  const [unknown] = [
    ...Object.keys(others),
    ...Object.keys(numbers).filter((name) => !Object.hasOwn(defaultScaling, name)),
  ];
  if (unknown !== undefined) return `${unknown} is not supported`;
  if (includeUnschedulableNodes !== true) return "includeUnschedulableNodes must be true";
  if (typeof preventSinglePointFailure !== "boolean") return "preventSinglePointFailure must be true or false";
  const [invalid] = Object.entries(numbers).find(([, value]) => typeof value !== "number" || value < 0) ?? [];
  if (invalid !== undefined) return `${invalid} must be a number, 0 or greater`;
  const scaling = { ...defaultScaling, ...numbers };
  return { ...scaling, min: Math.max(scaling.min, preventSinglePointFailure ? 2 : 0) };
}

/** `version`: this release. Workers of another may not know the annotation. */
export function chooseWorkers(nodes: readonly Node[], scaling: Scaling, version: string): readonly Node[] {
  const per = (amount: number, each: number): number => (each === 0 ? 0 : Math.ceil(amount / each));
  const cores =
    nodes.reduce((sum, { status }) => sum + quantityMilliValue(quantityOf(status?.allocatable?.["cpu"])), 0) / 1_000;
  const needed = Math.max(per(cores, scaling.coresPerReplica), per(nodes.length, scaling.nodesPerReplica), scaling.min);
  const ready = nodes
    .filter(({ status }) => status?.conditions?.some(({ type, status: value }) => type === "Ready" && value === "True"))
    .map((node) => ({ node, report: decodeReport(node.metadata.annotations?.[reportAnnotation] ?? "") }));
  const controlPlanes = ready.filter(
    ({ node, report }) => report?.role === "control-plane" && node.metadata.labels?.[standbyLabel] === undefined,
  ).length;
  return ready
    .filter(
      ({ node, report }) =>
        report?.role === "worker" && report.version === version && node.spec?.unschedulable !== true,
    )
    .map(({ node }) => node)
    .sort((a, b) => ((a.metadata.uid ?? "") < (b.metadata.uid ?? "") ? -1 : 1))
    .slice(0, Math.max(0, Math.min(needed, scaling.max || Infinity) - Math.max(1, controlPlanes)));
}
