// The strategy of Node.
import { parseJson } from "../../decode/json-parser.ts";
import type { Node, NodeStatus, Taint } from "../../gen/core-v1.ts";
import { type Draft, isJsonObject, jsonEqual } from "../../object/json.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { ageOf, joined, nameOf, none, printer, unknown } from "../../tables/printer.ts";
import { cidrProblems, cidrWarnings } from "../../validation/addresses.ts";
import { labelKeyProblems, labelValueProblems } from "../../validation/names.ts";
import type { Problems } from "../../validation/problems.ts";
import { validateResourceAmount } from "../../validation/resources.ts";
import { roundToMilli } from "./resource-list.ts";

/** What Go clients read, and upstream writes, where a kubelet has not reported yet. */
const unreported = {
  daemonEndpoints: { kubeletEndpoint: { Port: 0 } },
  nodeInfo: {
    architecture: "",
    bootID: "",
    containerRuntimeVersion: "",
    kernelVersion: "",
    kubeProxyVersion: "",
    kubeletVersion: "",
    machineID: "",
    operatingSystem: "",
    osImage: "",
    systemUUID: "",
  },
} as const satisfies NodeStatus;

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
  defaults: defaultNode,
  initialStatus: ({ status }) => storedStatus(status, undefined),
  onCreate: ({ spec }) => void delete spec?.configSource,
  onUpdate({ spec }, old) {
    if (old.spec?.configSource === undefined) delete spec?.configSource;
  },
  onStatusUpdate: (node, old) => ({ ...node, status: storedStatus(node.status, old.status) }),
  validate: validateNode,
  validateUpdate: validateNodeUpdate,
  validateStatus: ({ status }, _old, problems) => validateResources(status, problems),
  warnings: ({ spec }) => [
    ...(spec?.externalID === undefined
      ? []
      : ["spec.externalID: this field is deprecated, and is unused by Kubernetes"]),
    ...(spec?.podCIDRs ?? []).flatMap((cidr, index) => cidrWarnings(cidr, `spec.podCIDRs[${index}]`)),
  ],
  hasStatusApart: true,
  printer: nodePrinter,
});

function defaultNode({ spec, status }: Draft<Node>): void {
  // `podCIDR` is the first of `podCIDRs`. If they disagree, the client knew only the older field.
  if (spec?.podCIDR !== undefined && spec.podCIDR !== spec.podCIDRs?.[0]) spec.podCIDRs = [spec.podCIDR];
  else if (spec?.podCIDRs?.[0]) spec.podCIDR = spec.podCIDRs[0];
  if (status?.capacity !== undefined) status.allocatable ??= { ...status.capacity };
  roundToMilli(status?.capacity, status?.allocatable);
}

/** Dynamic kubelet configuration was removed, so `config` is dropped unless the stored status has it. */
function storedStatus({ config, ...status }: NodeStatus = {}, old: NodeStatus | undefined): NodeStatus {
  return {
    ...unreported,
    ...status,
    ...(status.daemonEndpoints?.kubeletEndpoint === undefined ? { daemonEndpoints: unreported.daemonEndpoints } : {}),
    ...(config === undefined || old?.config === undefined ? {} : { config }),
  };
}

function validateNode({ metadata, spec, status }: Node, problems: Problems): void {
  // Upstream reports taints below `metadata`.
  validateTaints(spec?.taints, problems.at("metadata.taints"));
  validateSchedulerAnnotations(metadata.annotations ?? {}, problems.at("metadata.annotations"));
  validateResources(status, problems);
  const cidrs = spec?.podCIDRs ?? [];
  const at = problems.at("spec.podCIDRs");
  at.each(cidrs, (cidr, cidrAt) => cidrAt.optionalText(cidr, cidrProblems));
  if (new Set(cidrs.map((cidr) => cidr.includes(":"))).size < cidrs.length)
    at.invalid(cidrs, "may specify no more than one CIDR for each IP family");
}

function validateTaints(taints: readonly Taint[] | undefined, problems: Problems): void {
  const seen = new Set<string>();
  problems.each(taints, (taint, at) => {
    at.at("key").optionalText(taint.key, labelKeyProblems);
    at.at("value").optionalText(taint.value, labelValueProblems);
    at.at("effect").oneInOrder(taint.effect, effects);
    const pair = `${taint.key}:${taint.effect}`;
    if (seen.has(pair)) at.duplicate(taint, "taints must be unique by key and effect pair");
    seen.add(pair);
  });
}

/** Two annotations from before the scheduler had fields hold JSON. Nothing reads them any longer. */
function validateSchedulerAnnotations(annotations: Readonly<Record<string, string>>, problems: Problems): void {
  const check = (key: string, at: Problems, form: string, hasForm: (value: unknown) => boolean): void => {
    const text = annotations[key] ?? "";
    const parsed = text === "" ? undefined : parseJson(text);
    if (parsed !== undefined && !(parsed.ok && hasForm(parsed.value))) at.invalid(key, `must be a JSON ${form}`);
  };
  check("scheduler.alpha.kubernetes.io/taints", problems, "array", Array.isArray);
  check("scheduler.alpha.kubernetes.io/preferAvoidPods", problems.at("AvoidPods"), "object", isJsonObject);
}

function validateResources(status: NodeStatus | undefined, problems: Problems): void {
  for (const list of ["capacity", "allocatable"] as const)
    for (const [name, amount] of Object.entries(status?.[list] ?? {}))
      validateResourceAmount(name, amount, problems.at("status").at(list).at(name));
}

function validateNodeUpdate({ spec: now = {} }: Node, { spec: was = {} }: Node, problems: Problems): void {
  if (was.podCIDRs !== undefined && !jsonEqual(was.podCIDRs, now.podCIDRs))
    problems.at("spec.podCIDRs").forbidden('node updates may not change podCIDR except from "" to valid');
  if (was.providerID !== undefined && was.providerID !== now.providerID)
    problems.at("spec.providerID").forbidden('node updates may not change providerID except from "" to valid');
  if (was.externalID !== now.externalID) problems.at("spec.externalID").forbidden("may not be updated");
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
