// A node needs its kubelet, its container runtime, its network plug-in, and free memory and disk.
import { conditionOf, fieldAt, type JsonValue, listAt, textAt } from "@keelson/api";
import { warningsOf } from "../cluster/events.ts";
import { builtinRef, type Found, type ObjectRef } from "../cluster/object-ref.ts";
import { createdMs, timeAt } from "../cluster/times.ts";
import { reactionGraceMs, startGraceMs } from "../limits.ts";
import { type Context, isYoung, type Problem, type Rule } from "../rule.ts";
import { isExpired } from "./control-plane.ts";
import { leftoverTaint } from "./lost-node.ts";
import { networkAgentProblems } from "./network-agents.ts";
import { unreachableNode } from "./node-links.ts";

/** The conditions that are bad when true: the kubelet's, and those that the node problem detector adds. */
const badCondition = /Pressure$|Unavailable$|Deadlock$|^Readonly|Problem$|Unhealthy$|^Frequent/;
const runtimeError =
  /container runtime (?:is down|status check)|PLEG is not healthy|(?:containerd|crio|docker\w*)\.sock/i;
const networkError =
  /network (?:plugin|is not ready|not ready)|NetworkPluginNotReady|\bcni\b|failed to set ?up network/i;

/** The problems of a node. */
export const nodeProblems: Rule = (context, node) => {
  const { ref, object } = node;
  const ready = conditionOf(object, "Ready");
  if (textAt(ready, "status") !== "True") {
    const detail = textAt(ready, "message") || "its kubelet has not reported yet";
    const sinceMs = timeAt(ready, "lastTransitionTime");
    // A node that joins is not ready until its network plug-in runs.
    if (
      textAt(ready, "status") !== "Unknown" &&
      !runtimeError.test(detail) &&
      isYoung(context, createdMs(object), startGraceMs)
    )
      return [{ ref, reason: "NodeNotReady", summary: "is not ready", severity: "progressing", detail, sinceMs }];
    const causes = unreadyCauses(context, node, ready).map((cause) => ({ ...cause, sinceMs }));
    return [{ ref, reason: "NodeNotReady", summary: "is not ready", detail, sinceMs, causes }];
  }
  const problems = listAt(object, "status", "conditions")
    .filter((condition) => badCondition.test(textAt(condition, "type")) && textAt(condition, "status") === "True")
    .map((condition): Problem => {
      const part = textAt(condition, "type");
      const words = { summary: `reports ${part}`, detail: textAt(condition, "message") };
      const reason = part.endsWith("Pressure") ? "NodeUnderPressure" : "ConditionUnmet";
      const causes = part === "NetworkUnavailable" ? networkAgentProblems(context, ref.name) : [];
      return {
        ref,
        reason,
        part,
        severity: "failing",
        causes,
        ...words,
        sinceMs: timeAt(condition, "lastTransitionTime"),
      };
    });
  problems.push(...unreachableNode(context, node), ...leftoverTaint(node));
  if (fieldAt(object, "spec", "unschedulable") !== true) return problems;
  const field = { ref, path: "spec.unschedulable", value: "true" };
  return [...problems, { ref, reason: "Cordoned", summary: "is cordoned", severity: "intended", field }];
};

function unreadyCauses(context: Context, node: Found, ready: JsonValue | undefined): readonly Problem[] {
  const { ref } = node;
  if (textAt(ready, "status") !== "Unknown") return nodeFaultIn(context, ref, textAt(ready, "message"));
  // A kubelet that loses its runtime says so in Events, and may then exit and stop reporting.
  const heardMs = timeAt(ready, "lastHeartbeatTime") ?? 0;
  const lastWords = warningsOf(context.cluster, node).find(
    ({ message, atMs = 0 }) => runtimeError.test(message) && atMs > heardMs - reactionGraceMs,
  );
  if (lastWords !== undefined) return nodeFaultIn(context, ref, lastWords.message);
  return [stoppedKubelet(ref)];
}

/** The fault of a node's runtime or network plug-in that a kubelet's message shows, if any. */
export function nodeFaultIn(context: Context, ref: ObjectRef, detail: string): readonly Problem[] {
  if (runtimeError.test(detail))
    return [{ ref, reason: "RuntimeDown", summary: "has a container runtime that does not answer", detail }];
  if (!networkError.test(detail)) return [];
  const causes = networkAgentProblems(context, ref.name);
  return [
    {
      ref,
      severity: "failing",
      reason: "NetworkPluginFailed",
      summary: "has a network plug-in that does not work",
      detail,
      causes,
    },
  ];
}

/** Why a node that looks ready has not begun to start a pod: its kubelet is gone, or has lost its runtime. */
export function silentKubelet(context: Context, pod: Found): readonly Problem[] {
  const { cluster } = context;
  const ref = builtinRef("nodes", "", textAt(pod.object, "spec", "nodeName"));
  const node = cluster.get(ref);
  if (node === undefined || isYoung(context, createdMs(pod.object), reactionGraceMs)) return [];
  const lease = cluster.get(builtinRef("leases.coordination.k8s.io", "kube-node-lease", ref.name));
  if (lease !== undefined && isExpired(context, lease)) return [stoppedKubelet(ref)];
  const recent = warningsOf(cluster, node).find(
    ({ message, atMs }) => runtimeError.test(message) && isYoung(context, atMs, startGraceMs),
  );
  return nodeFaultIn(context, ref, recent?.message ?? "");
}

function stoppedKubelet(ref: ObjectRef): Problem {
  const detail = "the kubelet has stopped, or its machine is down or cut off";
  return { ref, reason: "KubeletStopped", summary: "has a kubelet that no longer reports", detail };
}

/** Whether a node lacks only its network plug-in, so that its kubelet still runs the pods in the host's network. */
export function lacksOnlyNetwork({ object }: Found): boolean {
  const message = textAt(conditionOf(object, "Ready"), "message");
  return networkError.test(message) && !runtimeError.test(message);
}
