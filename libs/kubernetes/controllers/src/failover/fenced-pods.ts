// Ends the pods of a fenced node, so that their owners replace them. They are named by UID, and the fence cannot be taken
// back, so these writes are right however late they arrive.
import {
  fenceLeaseOf,
  formatTime,
  idlePlan,
  keyOf,
  type Node,
  type ObjectView,
  type Plan,
  type PlanContext,
  type Pod,
  resources,
} from "@keelson/api";
import { forcedRemoval } from "../podgc/controller.ts";
import { eventAbout } from "../shared/events.ts";
import { isFinished } from "../shared/pods.ts";
import { unreachableTaint } from "../tainteviction/controller.ts";

/** The reason of the Events about a fence, and of the condition DisruptionTarget of the pods that it has stopped. */
export const fencedReason = "NodeFenced";

/** The pods whose traffic the node's kernel passes only under its lease. No other pod is ever taken for fenced. */
export function declaredPods(view: ObjectView, node: Node): readonly Pod[] {
  const uids = new Set(fenceLeaseOf(node)?.pods.map(({ uid }) => uid));
  return view.by(resources.pods, "node", keyOf(node)).filter(({ metadata }) => uids.has(metadata.uid ?? ""));
}

export function planFencedPods(view: ObjectView, node: Node, { nowMs }: PlanContext): Plan {
  const isTainted = node.spec?.taints?.some(({ key }) => key === unreachableTaint.key) === true;
  // The taint follows in a moment. Without it, the scheduler could put the replacements on the same node.
  if (!isTainted) return idlePlan();
  // What is left of the others is held by finalizers.
  const pods = declaredPods(view, node).filter(
    (pod) => !isFinished(pod) || pod.metadata.deletionGracePeriodSeconds !== 0,
  );
  if (pods.length === 0) return idlePlan();
  const message = `Node ${keyOf(node)} is fenced, so this pod has stopped`;
  const condition = {
    type: "DisruptionTarget",
    status: "True",
    reason: fencedReason,
    message,
    lastTransitionTime: formatTime(nowMs),
  };
  const actions = pods.flatMap((pod) => {
    const event = eventAbout(resources.pods, pod, { type: "Warning", reason: fencedReason, message });
    return forcedRemoval(pod, { conditions: [condition] })
      .flat()
      .map((action) => (action.verb === "delete" ? { ...action, event } : action));
  });
  return {
    steps: [actions.filter(({ verb }) => verb !== "delete"), actions.filter(({ verb }) => verb === "delete")],
    why: `${keyOf(node)} is fenced, so ${pods.length} of its pods have stopped`,
  };
}
