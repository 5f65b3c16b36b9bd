// Grades what the simulation saw happen: to pods, to the endpoints of Services, to nodes, and to the change's own writes.
import { objectsAt, type Pod, stringAt } from "@keelson/api";
import { counted } from "@keelson/base";
import { isActive, isReady } from "@keelson/controllers";
import { containersOf } from "@keelson/findings";
import { idOf, refOf } from "../../names.ts";
import { outageText, podText } from "../../wording.ts";
import type { Context, Difference, Rule } from "../rule.ts";

/** Returns the number of ready pods that are gone for good. A DaemonSet needs none on a node that is gone. */
function readyLoss({ ref, change, workload }: Difference<"pods">, { simulation, after }: Context): number {
  const { lostNodes } = simulation.scenario;
  const isOnGoneNode = ({ spec }: Pod): boolean =>
    lostNodes.has(spec?.nodeName ?? "") || after.get("nodes", "", spec?.nodeName ?? "") === undefined;
  const loss = change.readyBefore - change.readyAfter;
  if (ref.kind !== "DaemonSet" || loss <= 0) return loss;
  return loss - workload.before.filter((pod) => isActive(pod) && isReady(pod) && isOnGoneNode(pod)).length;
}

/** Returns whether the workload ends with just the ready pods that its manifest asks for. */
function isAsStated({ ref, change }: Difference<"pods">, { simulation }: Context): boolean {
  return simulation.replayed.some(
    ({ write }) =>
      write.statedReplicas === change.readyAfter && idOf(refOf(write.type, { metadata: write })) === idOf(ref),
  );
}

function lossText(one: Difference<"pods">, context: Context): string | false {
  const { readyBefore, readyAfter } = one.change;
  return (
    readyLoss(one, context) > 0 && readyAfter > 0 && `goes from ${readyBefore} to ${counted(readyAfter, "ready pod")}`
  );
}

function hasNoNewUnreadyPod({ workload }: Difference<"pods">, { simulation }: Context): boolean {
  const unready = (pods: readonly Pod[]): number =>
    pods.filter((pod) => isActive(pod) && !isReady(pod) && !simulation.scenario.lostNodes.has(pod.spec?.nodeName ?? ""))
      .length;
  return unready(workload.after) <= unready(workload.before);
}

/** Returns the path of data that replaced pods leave behind. Most local volumes hold scratch files, so the place decides. */
function discardedData({ ref, workload }: Difference<"pods">): string | undefined {
  const kept = new Set(workload.after.map(({ metadata }) => metadata.uid));
  const pod = workload.before.find((one) => isActive(one) && !kept.has(one.metadata.uid));
  if (pod === undefined || ref.kind === "Job") return undefined;
  const leavesNode =
    ref.kind !== "DaemonSet" && !workload.after.some(({ spec }) => spec?.nodeName === pod.spec?.nodeName);
  const volumes = (pod.spec?.volumes ?? []).filter(({ emptyDir, hostPath }) =>
    emptyDir ? emptyDir.medium !== "Memory" : hostPath && leavesNode,
  );
  return containersOf(pod)
    .flatMap((container) => objectsAt(container, "volumeMounts"))
    .filter(({ name, readOnly }) => readOnly !== true && volumes.some((volume) => volume.name === name))
    .map((mount) => stringAt(mount, "mountPath"))
    .find((path) => /(?:^|\/)(?:data|db|storage|uploads)(?:\/|$)|^\/var\/lib\//.test(path));
}

/** Returns what the control plane would be without the node, if it needs that. */
function quorumLossWithout({ ref }: Difference<"node">, { simulation }: Context): string | undefined {
  const { quorumLoss } = simulation.scenario;
  return quorumLoss?.nodes.includes(ref.name) === true ? quorumLoss.text : undefined;
}

/** The rules about what happened in the simulation. */
export const podRules: readonly Rule[] = [
  {
    name: "rejected",
    grade: "degraded",
    type: "rejected",
    claim: ({ rejection }) => rejection.message,
  },
  { name: "blocked", grade: "degraded", type: "blocked", claim: ({ blockage }) => blockage.message },
  {
    name: "pending",
    grade: "degraded",
    type: "pending",
    claim: ({ pending }) => `has ${counted(pending.pods, "Pending pod")}: ${pending.message}`,
  },
  {
    name: "no-endpoints",
    grade: "outage",
    type: "gap",
    claim: ({ outage }) => outage.isPermanent && outageText(outage),
  },
  {
    name: "endpoint-gap",
    grade: "brief-gap",
    type: "gap",
    claim: ({ outage }) => !outage.isPermanent && outageText(outage),
  },
  {
    name: "no-ready-pod",
    grade: "outage",
    type: "pods",
    claim: (one, context) =>
      readyLoss(one, context) > 0 &&
      one.change.readyAfter === 0 &&
      (one.ref.kind === "Pod"
        ? "has no controller, and does not come back"
        : `has no ready pod left of ${one.change.readyBefore}`),
  },
  {
    name: "fewer-ready-pods",
    grade: "degraded",
    type: "pods",
    claim: (one, context) => !isAsStated(one, context) && lossText(one, context),
  },
  {
    name: "scaled-down",
    grade: "degraded",
    type: "pods",
    claim: (one, context) => isAsStated(one, context) && lossText(one, context),
  },
  {
    name: "pods-ready",
    grade: "harmless",
    isProof: true,
    type: "pods",
    claim: (one, context) =>
      readyLoss(one, context) <= 0 &&
      hasNoNewUnreadyPod(one, context) &&
      discardedData(one) === undefined &&
      `keeps its capacity: ${podText(one.change)}`,
  },
  {
    name: "local-data-discarded",
    grade: "unknown",
    type: "pods",
    claim: (one) =>
      discardedData(one) !== undefined && `loses what its pods keep on their nodes at ${discardedData(one)}`,
  },
  {
    name: "control-plane-lost",
    grade: "outage",
    type: "node",
    claim: (one, context) => {
      const loss = quorumLossWithout(one, context);
      return one.event === "lost" && loss !== undefined && `is lost, and ${loss}. No pod is replaced`;
    },
  },
  {
    name: "control-plane-needs-node",
    grade: "unknown",
    type: "node",
    claim: (one, context) => {
      const loss = quorumLossWithout(one, context);
      return one.event === "drained" && loss !== undefined && `is drained, but must keep running. If it stops, ${loss}`;
    },
  },
  {
    name: "node-out-of-use",
    grade: "harmless",
    isProof: true,
    type: "node",
    claim: (one, context) => quorumLossWithout(one, context) === undefined && `is ${one.event}`,
  },
];
