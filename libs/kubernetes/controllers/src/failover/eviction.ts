// Replaces the pods of a lost node that may safely run twice. It deletes them gracefully, as the end of their toleration
// would five minutes later: their owners replace them at once, and they stay terminating until the node returns.
import {
  type Action,
  failoverAnnotation,
  idlePlan,
  isNodeLost,
  keyOf,
  type Node,
  type ObjectKey,
  type ObjectView,
  type Plan,
  type PlanContext,
  type Pod,
  resources,
  unreachableReasons,
} from "@keelson/api";
import { othersRecheckMs } from "../limits.ts";
import { isNodeReady } from "../nodelifecycle/plan.ts";
import { eventAbout } from "../shared/events.ts";
import { isActive } from "../shared/pods.ts";
import { disruption, unreachableTaint } from "../tainteviction/controller.ts";
import { isMassFailure, withheld } from "./brake.ts";
import { mayRunTwice } from "./duplicable.ts";
import { canMove } from "./movable.ts";

/** Reconciles the pods of one Node. */
export function planLostNodeEviction(view: ObjectView, key: ObjectKey, context: PlanContext): Plan {
  const { nowMs } = context;
  const node = view.get(resources.nodes, key);
  // The taints come first, or the scheduler could put the replacements on the same node.
  if (node === undefined || !isNodeLost(node) || !isTainted(node)) return idlePlan();
  const duplicable = view
    .by(resources.pods, "node", key)
    .filter((pod) => isActive(pod) && !hasOwnFailover(pod) && mayRunTwice(view, pod));
  if (duplicable.length === 0) return idlePlan();
  const recheck = { wakeAtMs: nowMs + othersRecheckMs };
  if (isMassFailure(view, node, context.monoMs)) return { ...idlePlan(), ...withheld(node, "outage", context) };
  const others = view.list(resources.nodes).filter(isNodeReady);
  const pods = duplicable.filter((pod) => canMove(view, pod, others));
  if (pods.length === 0) return { ...idlePlan(), ...recheck };
  const cause = { reason: "DeletionByTaintManager", message: `Taint manager: deleting because node ${key} is lost` };
  return {
    steps: [pods.map((pod) => disruption(pod, nowMs, cause)), pods.map(removal)],
    why: `${key} is lost, and ${pods.length} of its pods may safely run twice`,
    ...recheck,
  };
}

/** A pod that asks for a fence says that it may not run twice, so it stays if it cannot be fenced. */
function hasOwnFailover({ metadata }: Pod): boolean {
  return metadata.annotations?.[failoverAnnotation] !== undefined;
}

function isTainted({ spec }: Node): boolean {
  return spec?.taints?.some(({ key, effect }) => key === unreachableTaint.key && effect === "NoExecute") === true;
}

function removal(pod: Pod): Action {
  const message = `Node ${pod.spec?.nodeName} is lost; replacing this pod, which may safely run twice`;
  const event = eventAbout(resources.pods, pod, { type: "Warning", reason: unreachableReasons.lost, message });
  return { verb: "delete", type: resources.pods, key: keyOf(pod), uid: pod.metadata.uid, event };
}
