// The strategy of Node.
import type { Node } from "../../gen/core-v1.ts";
import { jsonEqual } from "../../object/json.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { ageOf, joined, nameOf, none, printer, unknown } from "../../tables/printer.ts";
import { labelKeyProblems, labelValueProblems } from "../../validation/names.ts";
import type { Problems } from "../../validation/problems.ts";
import { isCidr } from "../../values/ip-address.ts";

const effects = ["NoSchedule", "PreferNoSchedule", "NoExecute"];

const nodePrinter = printer<Node>(
  [
    "Name",
    "Status",
    "Roles",
    "Age",
    "Version",
    "Internal-IP+",
    "External-IP+",
    "OS-Image+",
    "Kernel-Version+",
    "Container-Runtime+",
  ],
  (node, nowMs) => {
    const info = node.status?.nodeInfo;
    const address = (type: string): string =>
      node.status?.addresses?.find((entry) => entry.type === type)?.address ?? none;
    const architecture = info?.architecture ?? "";
    return [
      nameOf(node),
      nodeStatus(node),
      joined(nodeRoles(node)),
      ageOf(node, nowMs),
      info?.kubeletVersion ?? "",
      address("InternalIP"),
      address("ExternalIP"),
      info?.osImage || unknown,
      `${info?.kernelVersion || unknown}${architecture === "" ? "" : ` (${architecture})`}`,
      info?.containerRuntimeVersion || unknown,
    ];
  },
);

export const nodeStrategy = defineStrategy<Node>({
  defaults({ status }) {
    if (status?.capacity !== undefined) status.allocatable ??= { ...status.capacity };
  },
  initialStatus: (node) => node.status ?? {},
  validate: validateNode,
  validateUpdate: validateNodeUpdate,
  hasStatusApart: true,
  statusMayChangeLabels: true,
  printer: nodePrinter,
});

function validateNode({ spec }: Node, problems: Problems): void {
  const seen = new Set<string>();
  for (const [index, taint] of (spec?.taints ?? []).entries()) {
    const at = problems.at("spec").at("taints").index(index);
    at.at("key").invalidAll(taint.key, labelKeyProblems(taint.key));
    at.at("value").invalidAll(taint.value ?? "", labelValueProblems(taint.value ?? ""));
    at.at("effect").oneOf(taint.effect, effects);
    const pair = `${taint.key}:${taint.effect}`;
    if (seen.has(pair)) at.duplicate(taint);
    seen.add(pair);
  }
  for (const [index, cidr] of (spec?.podCIDRs ?? []).entries())
    if (!isCidr(cidr))
      problems
        .at("spec")
        .at("podCIDRs")
        .index(index)
        .invalid(cidr, "must be a valid CIDR value, (e.g. 10.9.8.0/24 or 2001:db8::/64)");
}

function validateNodeUpdate(node: Node, old: Node, problems: Problems): void {
  const was = old.spec?.podCIDRs ?? [];
  if (was.length > 0 && !jsonEqual(was, node.spec?.podCIDRs ?? []))
    problems.at("spec").at("podCIDRs").forbidden('node updates may not change podCIDR except from "" to valid');
  const provider = old.spec?.providerID ?? "";
  if (provider !== "" && provider !== (node.spec?.providerID ?? ""))
    problems.at("spec").at("providerID").forbidden('node updates may not change providerID except from "" to valid');
}

function nodeStatus(node: Node): string {
  const ready = node.status?.conditions?.find((condition) => condition.type === "Ready");
  const words = [ready === undefined ? "Unknown" : ready.status === "True" ? "Ready" : "NotReady"];
  if (node.spec?.unschedulable === true) words.push("SchedulingDisabled");
  return words.join(",");
}

function nodeRoles(node: Node): string[] {
  const roles = new Set<string>();
  for (const [label, value] of Object.entries(node.metadata.labels ?? {})) {
    const role = label.startsWith("node-role.kubernetes.io/")
      ? label.slice("node-role.kubernetes.io/".length)
      : label === "kubernetes.io/role"
        ? value
        : "";
    if (role !== "") roles.add(role);
  }
  return [...roles].sort();
}
