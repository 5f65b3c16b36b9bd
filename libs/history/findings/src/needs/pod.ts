// A pod needs a node that works. `scheduling.ts` explains one that has no node, and `container.ts` one that has.
import { conditionOf, fieldAt, textAt } from "@keelson/api";
import { builtinRef, displayName } from "../cluster/object-ref.ts";
import { containerStatusesOf, isFinished, isPodHealthy, isReady } from "../cluster/pods.ts";
import { createdMs, timeAt } from "../cluster/times.ts";
import type { Rule } from "../rule.ts";
import { containerProblem } from "./container.ts";
import { lostNodeAdvice } from "./lost-node.ts";
import { lacksOnlyNetwork } from "./node.ts";
import { relapseProblems } from "./run.ts";
import { schedulingProblem } from "./scheduling.ts";

/** The problem of one pod. */
export const podOwnProblems: Rule = (context, pod) => {
  const { ref, object } = pod;
  if (isPodHealthy(object))
    return isFinished(object)
      ? []
      : containerStatusesOf(object).flatMap((status) => relapseProblems(context, pod, status));
  if (textAt(object, "status", "phase") === "") {
    context.doubt(ref, `${displayName(ref)} has no status`);
    return [];
  }
  const sinceMs = timeAt(conditionOf(object, "Ready"), "lastTransitionTime");
  const nodeRef = builtinRef("nodes", "", textAt(object, "spec", "nodeName"));
  if (isFinished(object))
    return [{ ...containerProblem(context, pod), sinceMs, endedMs: sinceMs ?? createdMs(object) }];
  if (nodeRef.name === "") return [{ ...schedulingProblem(context, pod), advice: lostNodeAdvice(context, pod) }];
  const node = context.cluster.get(nodeRef);
  const isOnHost = fieldAt(object, "spec", "hostNetwork") === true;
  if (node !== undefined && !isReady(node.object) && !(isOnHost && lacksOnlyNetwork(node)))
    return [
      {
        ref,
        reason: "OnUnreadyNode",
        summary: "is on a node that is not ready",
        advice: lostNodeAdvice(context, pod),
        causes: context.examine(node),
      },
    ];
  return [{ ...containerProblem(context, pod), sinceMs }];
};
