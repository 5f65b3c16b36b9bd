// Decides which nodes should run a daemon pod, from the template's node selector, required affinity and tolerations,
// including the tolerations that daemon pods get automatically.
import {
  hasLabels,
  nodeMatchesTerm,
  untolerated,
  type DaemonSet,
  type Node,
  type PodSpec,
  type Toleration,
} from "@keelson/api";

/** The template's tolerations, and those for node problems, which daemon pods are often needed to fix. */
export function daemonTolerations(spec: PodSpec | undefined): readonly Toleration[] {
  const exists = (key: string, effect: string): Toleration => ({
    key: `node.kubernetes.io/${key}`,
    operator: "Exists",
    effect,
  });
  const automatic = [
    exists("not-ready", "NoExecute"),
    exists("unreachable", "NoExecute"),
    exists("disk-pressure", "NoSchedule"),
    exists("memory-pressure", "NoSchedule"),
    exists("pid-pressure", "NoSchedule"),
    exists("unschedulable", "NoSchedule"),
    ...(spec?.hostNetwork === true ? [exists("network-unavailable", "NoSchedule")] : []),
  ];
  // An automatic toleration replaces the template's own for the same taint, whose tolerationSeconds would evict the pod.
  const isSame = (a: Toleration, b: Toleration): boolean =>
    a.key === b.key && a.effect === b.effect && a.operator === b.operator;
  const own = (spec?.tolerations ?? []).map(
    (toleration) => automatic.find((one) => isSame(one, toleration)) ?? toleration,
  );
  return [...new Set([...own, ...automatic])];
}

export type Fit = {
  /** A daemon pod should be started on the node. */
  readonly start: boolean;
  /** An existing daemon pod may keep running. */
  readonly stay: boolean;
};

export function fitOf(set: DaemonSet, node: Node): Fit {
  const spec = set.spec?.template.spec;
  if (!matchesNode(spec, node)) return { start: false, stay: false };
  const tolerations = daemonTolerations(spec);
  const taints = node.spec?.taints ?? [];
  const stay = untolerated(taints, tolerations, ["NoExecute"]) === undefined;
  return { start: stay && untolerated(taints, tolerations, ["NoSchedule"]) === undefined, stay };
}

/** Whether the node has the name, the labels and the affinity that a pod asks for. */
export function matchesNode(spec: PodSpec | undefined, node: Node): boolean {
  const name = node.metadata.name ?? "";
  if ((spec?.nodeName ?? "") !== "" && spec?.nodeName !== name) return false;
  if (!hasLabels(node.metadata.labels, spec?.nodeSelector ?? {})) return false;
  const terms = spec?.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms;
  return terms === undefined || terms.some((term) => nodeMatchesTerm(node, term));
}
