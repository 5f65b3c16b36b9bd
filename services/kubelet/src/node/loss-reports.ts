// The kubelet's part in confirming the loss of a node. As a witness, it reports in its Lease which nodes its proxy cannot
// reach. As a suspect, it answers the control plane by renewing that Lease at once.
import { type Node, resources, unreachableConditionOf, unreachableReasons } from "@keelson/api";
import type { Avoidance } from "@keelson/avoided-nodes";
import type { Informers } from "@keelson/control";

export type LossReports = {
  /** The nodes to report as unreachable; undefined while the proxy does not probe. */
  readonly unreachableNodes: () => readonly string[] | undefined;
  /** Whether the control plane waits for this kubelet to answer. */
  readonly isSuspected: () => boolean;
  /** `listener` runs whenever either may have changed. */
  readonly onChange: (listener: () => void) => void;
};

export type LossReportsWorld = {
  readonly avoidance: Avoidance;
  readonly informers: Informers;
  readonly nodeName: string;
  /** Called when the control plane has overwritten the node's status with Unknown. */
  readonly onTakenForSilent: () => void;
};

/** Call it before the informers start. */
export function followLossReports({ avoidance, informers, nodeName, onTakenForSilent }: LossReportsWorld): LossReports {
  const nodes = informers.of<Node>(resources.nodes, { fieldSelector: `metadata.name=${nodeName}` });
  nodes.onChange(({ object }) => {
    const ready = object?.status?.conditions?.find(({ type }) => type === "Ready");
    if (ready?.status === "Unknown") onTakenForSilent();
  });
  return {
    unreachableNodes: () => avoidance.witnessed,
    isSuspected: () => unreachableConditionOf(nodes.get(nodeName))?.reason === unreachableReasons.suspected,
    onChange: (listener) => {
      avoidance.onChange(listener);
      nodes.onChange(listener);
    },
  };
}
