// Describes a Node: its resources and how much of them is requested, its taints, its system and its pods.
import {
  type JsonObject,
  listAt,
  objectAt,
  type Pod,
  quantityMilliValue,
  quantityOf,
  quantityValue,
  textAt,
} from "@keelson/api";
import { amountsOfPod, type ResourceAmounts } from "@keelson/pods";
import { type Describer, type Detail, type Fact, facts, flatten, link, table } from "./detail.ts";

export const node: Describer = {
  covers: [
    "spec.taints",
    ...["addresses", "capacity", "allocatable", "nodeInfo", "images", "runtimeHandlers"].map(
      (name) => `status.${name}`,
    ),
  ],
  related: ({ name }) => ({
    resource: "pods",
    query: { fieldSelector: `spec.nodeName=${name},status.phase!=Succeeded,status.phase!=Failed` },
  }),
  describe: ({ object, related }) => {
    const pods = related?.map((pod) => ({ pod, amounts: amountsOfPod(pod as unknown as Pod) }));
    const addresses = listAt(object, "status", "addresses").map((one): Fact => [
      textAt(one, "type"),
      textAt(one, "address"),
    ]);
    const taints = listAt(object, "spec", "taints").map((taint) =>
      ["key", "value", "effect"].map((field) => textAt(taint, field)),
    );
    const rows = (pods ?? []).map(({ pod, amounts }) => [
      link("pods", textAt(pod, "metadata", "namespace"), textAt(pod, "metadata", "name")),
      textAt(pod, "metadata", "namespace"),
      ...[amounts.cpuRequest, amounts.cpuLimit].map((amount) => (amount === 0 ? "" : cores(amount))),
      ...[amounts.memoryRequestBytes, amounts.memoryLimitBytes].map((amount) => (amount === 0 ? "" : size(amount))),
    ]);
    return [
      ...resourcesOf(
        object,
        pods?.map(({ amounts }) => amounts),
      ),
      ...table("Taints", ["Key", "Value", "Effect"], taints),
      ...table("Pods", ["Name", "Namespace", "CPU request", "CPU limit", "Memory request", "Memory limit"], rows),
      ...facts("System", [...addresses, ...flatten(objectAt(object, "status", "nodeInfo"))]),
    ];
  },
};

/** Without `pods`, it does not claim that nothing is requested. */
function resourcesOf(object: JsonObject, pods: readonly ResourceAmounts[] | undefined): readonly Detail[] {
  const sum = (field: keyof ResourceAmounts): number => (pods ?? []).reduce((total, pod) => total + pod[field], 0);
  const totals: ReadonlyMap<string, readonly number[]> = new Map([
    ["cpu", [sum("cpuRequest"), sum("cpuLimit")]],
    ["memory", [sum("memoryRequestBytes"), sum("memoryLimitBytes")]],
    ["pods", [pods?.length ?? 0]],
  ]);
  const present = Object.entries(objectAt(object, "status", "capacity")).filter(([, amount]) => amount !== "0");
  const rows = present.map(([name]) => {
    const format = name === "cpu" ? cores : /^(?:memory|ephemeral-storage|hugepages-)/.test(name) ? size : String;
    const [capacity = 0, allocatable = 0] = ["capacity", "allocatable"].map((part) =>
      (name === "cpu" ? quantityMilliValue : quantityValue)(quantityOf(textAt(object, "status", part, name))),
    );
    const share = (amount: number | undefined): string =>
      amount === undefined || pods === undefined || allocatable === 0
        ? ""
        : `${format(amount)} (${Math.floor((100 * amount) / allocatable)}%)`;
    const [requests, limits] = totals.get(name) ?? [];
    return [name, format(capacity), format(allocatable), share(requests), share(limits)];
  });
  return table("Resources", ["Resource", "Capacity", "Allocatable", "Requests", "Limits"], rows);
}

function cores(millicores: number): string {
  return millicores % 1_000 === 0 ? String(millicores / 1_000) : `${millicores}m`;
}

function size(bytes: number): string {
  const power = Math.max(0, Math.min(4, Math.floor(Math.log2(bytes) / 10)));
  return `${Number((bytes / 1024 ** power).toFixed(1))}${["", "Ki", "Mi", "Gi", "Ti"][power]}`;
}
