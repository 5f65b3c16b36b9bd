// The scheduler's extension points, with upstream's plug-in names. Plug-ins are pure and of two kinds. Per-node
// plug-ins run once per equivalence class of pods, and again only after the node changes. Cross-node plug-ins are
// prepared for each pod and read counts that the view maintains.
import type { ClusterView } from "./cluster/cluster-view.ts";
import type { NodeView } from "./cluster/node-state.ts";
import type { PodInfo, PodNeeds } from "./cluster/pod-info.ts";

/** Why a filter rejected a node. */
export type Rejection = {
  readonly plugin: string;
  /** One message per cause, as shown by `kubectl describe pod`. */
  readonly reasons: readonly string[];
  /** False: removing other pods from the node would not help. */
  readonly resolvable: boolean;
  /** True if the rejection applies to every node; it is then reported once. */
  readonly isOfPod?: boolean | undefined;
  /** True if the pod would fit, but the resources are reserved for nominated pods. */
  readonly isForOthers?: boolean | undefined;
};

export type NodeFilter = (node: NodeView) => Rejection | undefined;
/** A filter that takes the node's slot. */
export type SlotFilter = (slot: number) => Rejection | undefined;

export type FilterPlugin = {
  readonly name: string;
  /** Cluster events after which a pod that this plug-in rejected should be retried. */
  readonly helpedBy: readonly ClusterEvent[];
} & (
  | {
      /** Undefined: nothing to check for such pods. */
      readonly ofNode: (needs: PodNeeds) => NodeFilter | undefined;
    }
  | { readonly ofCluster: (pod: PodInfo, view: ClusterView) => SlotFilter | undefined }
);

export type ScorePlugin = { readonly name: string; readonly weight: number } & (
  | {
      /** Returns undefined if the plug-in does not score such pods. */
      readonly ofNode: (needs: PodNeeds) => ((node: NodeView) => number) | undefined;
      /**
       * `as-is`: already 0 … 100. Otherwise raw values, normalized over the candidates, where most or least is best.
       */
      readonly scale: "as-is" | "most" | "least";
    }
  | {
      /** One score for each slot of `nodes`, in its order, 0 … 100. */
      readonly ofCluster: (pod: PodInfo, nodes: Int32Array, view: ClusterView) => Float64Array | undefined;
    }
);

/** What can make an unschedulable pod schedulable. */
export type ClusterEvent =
  | "node-added"
  | "node-changed"
  | "pod-removed"
  | "pod-placed"
  | "volume-changed"
  | "device-changed"
  | "pod-changed";

export function reject(plugin: string, reason: string, resolvable: boolean): Rejection {
  return { plugin, reasons: [reason], resolvable };
}
