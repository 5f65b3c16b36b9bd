// Finds a cluster's node autoscaler, and the groups of nodes that it can grow: those in cluster-autoscaler's status, or
// Karpenter's NodePools.
import {
  type JsonObject,
  type KubeObject,
  type Node,
  numberAt,
  objectAt,
  objectsAt,
  parseYaml,
  type Pod,
  quantityOf,
  quantityValue,
  stringAt,
  textAt,
} from "@keelson/api";
import { isReady } from "@keelson/controllers";
import type { Snapshot } from "./snapshot.ts";

/** Nodes of one sort, of which an autoscaler can make more. */
export type NodeGroup = {
  readonly autoscaler: "cluster-autoscaler" | "Karpenter";
  readonly name: string;
  /** The nodes that it has. A new one is like one of them. */
  readonly members: readonly Node[];
  /** The nodes that may still be added, or for Karpenter the CPU cores. It is infinite if no limit is known. */
  readonly room: number;
  /** The template of a Karpenter NodePool, from which it also makes nodes that are unlike its members. */
  readonly template?: JsonObject;
};

/** The labels in which clouds name a node's group. Nodes without one are grouped by their instance type. */
const groupLabels = [
  "eks.amazonaws.com/nodegroup",
  "alpha.eksctl.io/nodegroup-name",
  "cloud.google.com/gke-nodepool",
  "kubernetes.azure.com/agentpool",
  "kops.k8s.io/instancegroup",
  "doks.digitalocean.com/node-pool",
  "hcloud/node-group",
  "node.kubernetes.io/instance-type",
];

const poolLabel = "karpenter.sh/nodepool";

/** Returns no groups if the cluster shows no sign of an autoscaler. */
export function nodeGroupsOf({ collections }: Snapshot): readonly NodeGroup[] {
  const all = (resource: string): readonly KubeObject[] => [...(collections.get(resource)?.objects.values() ?? [])];
  const nodes = all("nodes") as readonly Node[];
  const pools = all("nodepools.karpenter.sh").map((pool) => groupOfPool(pool, nodes));
  const status = all("configmaps").find(({ metadata }) => metadata.name === "cluster-autoscaler-status");
  const isRunning = (all("pods") as readonly Pod[]).some(
    (pod) => pod.spec?.containers.some(({ image = "" }) => image.includes("/cluster-autoscaler:")) && isReady(pod),
  );
  if (status === undefined && !isRunning) return pools;
  const sizes = sizesIn(stringAt(status, "data", "status"));
  const candidates = nodes.filter(
    ({ metadata: { labels = {} } }) => !(poolLabel in labels) && !("node-role.kubernetes.io/control-plane" in labels),
  );
  const byName = Map.groupBy(
    candidates,
    ({ metadata }) => groupLabels.map((label) => metadata.labels?.[label]).find(Boolean) ?? "default",
  );
  const groups = [...byName].map(([name, members]): NodeGroup => {
    // The status has the cloud's name for a group, of which the label is a part. If it is not, any of the groups may be meant.
    const own = sizes.filter((size) => size.name.includes(name));
    const room =
      sizes.length === 0 ? Infinity : (own.length > 0 ? own : sizes).reduce((sum, size) => sum + size.room, 0);
    return { autoscaler: "cluster-autoscaler", name, members, room };
  });
  return [...pools, ...groups];
}

function groupOfPool(pool: KubeObject, nodes: readonly Node[]): NodeGroup {
  const { name = "" } = pool.metadata;
  const cores = (text: string): number => Number(quantityValue(quantityOf(text)));
  const limit = textAt(pool, "spec", "limits", "cpu");
  return {
    autoscaler: "Karpenter",
    name,
    members: nodes.filter(({ metadata }) => metadata.labels?.[poolLabel] === name),
    room: limit === "" ? Infinity : cores(limit) - cores(textAt(pool, "status", "resources", "cpu") || "0"),
    template: objectAt(pool, "spec", "template"),
  };
}

/** The status is YAML since cluster-autoscaler 1.30, and was text before. */
function sizesIn(status: string): readonly { readonly name: string; readonly room: number }[] {
  const parsed = parseYaml(status);
  const groups = objectsAt(parsed.ok ? (parsed.value as JsonObject) : undefined, "nodeGroups").map((group) => ({
    name: stringAt(group, "name"),
    room: (numberAt(group, "health", "maxSize") ?? 0) - (numberAt(group, "health", "cloudProviderTarget") ?? 0),
  }));
  if (groups.length > 0) return groups;
  const lines = status.matchAll(/Name: +(\S+)\n.*cloudProviderTarget=(\d+) \(minSize=\d+, maxSize=(\d+)\)/g);
  return [...lines].map(([, name = "", target, max]) => ({ name, room: Number(max) - Number(target) }));
}
