// Filters that depend on one node only: its name, spec.unschedulable, labels, taints and host ports.
import { hasLabels, nodeMatchesTerm, type NodeSelectorTerm, tolerates, untolerated } from "@keelson/api";
import type { PodInfo } from "../cluster/pod-info.ts";
import type { NodeView } from "../cluster/node-state.ts";
import { reject, type FilterPlugin } from "../framework.ts";

type NodeChoice = Pick<PodInfo, "nodeSelector" | "requiredNodeTerms">;

/** `spec.nodeName` names the only node. */
export const nodeName: FilterPlugin = {
  name: "NodeName",
  helpedBy: ["node-added"],
  ofNode: ({ nodeName: wanted }) => {
    if (wanted === "") return undefined;
    const rejection = reject("NodeName", "node(s) didn't match the requested node name", false);
    return (node) => (node.name === wanted ? undefined : rejection);
  },
};

/** `kubectl cordon`. */
export const nodeUnschedulable: FilterPlugin = {
  name: "NodeUnschedulable",
  helpedBy: ["node-added", "node-changed", "pod-changed"],
  ofNode: ({ tolerations }) => {
    const taint = { key: "node.kubernetes.io/unschedulable", effect: "NoSchedule" };
    const rejection = reject("NodeUnschedulable", "node(s) were unschedulable", false);
    const tolerated = tolerations.some((toleration) => tolerates(toleration, taint));
    return (node) => (node.node.spec?.unschedulable === true && !tolerated ? rejection : undefined);
  },
};

/** Keeps a pod away from kubelets of a release that cannot run it. */
export const nodeDeclaredFeatures: FilterPlugin = {
  name: "NodeDeclaredFeatures",
  helpedBy: ["node-added", "node-changed"],
  ofNode: ({ features }) => {
    if (features === undefined) return undefined;
    const rejection = reject("NodeDeclaredFeatures", "node(s) didn't match Pod's required features", false);
    return ({ node }) =>
      features.every((name) => node.status?.declaredFeatures?.includes(name)) ? undefined : rejection;
  },
};

/** As upstream, the message does not name the taint: a pod's author may not be allowed to read nodes. */
const tainted = reject("TaintToleration", "node(s) had untolerated taint(s)", false);

export const taintToleration: FilterPlugin = {
  name: "TaintToleration",
  helpedBy: ["node-added", "node-changed", "pod-changed"],
  ofNode:
    ({ tolerations }) =>
    (node) => {
      if (node.taints.length === 0) return undefined;
      return untolerated(node.taints, tolerations, ["NoSchedule", "NoExecute"]) === undefined ? undefined : tainted;
    },
};

/** The pod's node affinity names other nodes. */
export const elsewhere = reject("NodeAffinity", "node(s) didn't satisfy plugin(s) [NodeAffinity]", false);

const notEnforced = reject("NodeAffinity", "node(s) didn't match scheduler-enforced node affinity", false);

/** `spec.nodeSelector` and required node affinity. `added` are the terms that the profile requires of every pod. */
export function nodeAffinity(added: readonly NodeSelectorTerm[] | undefined): FilterPlugin {
  return {
    name: "NodeAffinity",
    helpedBy: ["node-added", "node-changed"],
    ofNode: (pod) => {
      if ((added ?? pod.nodeSelector ?? pod.requiredNodeTerms) === undefined) return undefined;
      const rejection = reject("NodeAffinity", "node(s) didn't match Pod's node affinity/selector", false);
      const named = namedNodes(pod);
      return (node) => {
        if (named !== undefined && !named.has(node.name)) return elsewhere;
        if (added?.some((term) => nodeMatchesTerm(node.node, term)) === false) return notEnforced;
        return matchesNodeAffinity(pod, node) ? undefined : rejection;
      };
    },
  };
}

/** True when selector and required affinity of the pod allow the node. */
export function matchesNodeAffinity({ nodeSelector, requiredNodeTerms }: NodeChoice, node: NodeView): boolean {
  if (nodeSelector !== undefined && !hasLabels(node.labels, nodeSelector)) return false;
  return requiredNodeTerms === undefined || requiredNodeTerms.some((term) => nodeMatchesTerm(node.node, term));
}

/** The single node that the pod is pinned to, as DaemonSet pods are, if `filters` mind node affinity. */
export function onlyNode(pod: NodeChoice, filters: readonly FilterPlugin[]): string | undefined {
  const named = namedNodes(pod);
  return named?.size === 1 && filters.some(({ name }) => name === "NodeAffinity") ? [...named][0] : undefined;
}

/** The nodes named by `matchFields`; undefined unless every term names nodes. */
function namedNodes(pod: NodeChoice): ReadonlySet<string> | undefined {
  if (pod.requiredNodeTerms === undefined || pod.requiredNodeTerms.length === 0) return undefined;
  const names = new Set<string>();
  for (const term of pod.requiredNodeTerms) {
    const byName = (term.matchFields ?? []).find((field) => field.key === "metadata.name" && field.operator === "In");
    if (byName === undefined) return undefined;
    for (const name of byName.values ?? []) names.add(name);
  }
  return names;
}

export const nodePorts: FilterPlugin = {
  name: "NodePorts",
  helpedBy: ["node-added", "pod-removed"],
  ofNode: ({ hostPorts }) => {
    if (hostPorts.length === 0) return undefined;
    const rejection = reject("NodePorts", "node(s) didn't have free ports for the requested pod ports", true);
    return (node) => (hostPorts.every((port) => node.portIsFree(port)) ? undefined : rejection);
  },
};
