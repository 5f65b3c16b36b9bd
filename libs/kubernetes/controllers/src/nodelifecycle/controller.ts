// Node lifecycle controller: reconciles on changes to a Node or its Lease, and when pods are bound to a NotReady node.
import { resources, trigger, type ControllerSpec } from "@keelson/api";
import { podsByNode } from "../shared/indexes.ts";
import { isReady } from "../shared/pods.ts";
import { isNodeReady, planNode, type NodeLifecycleOptions } from "./plan.ts";

export function nodeLifecycleController(options: NodeLifecycleOptions): ControllerSpec {
  return {
    name: "node-lifecycle",
    component: "node-controller",
    indexes: [podsByNode],
    triggers: [
      trigger(resources.nodes, (change) => [change.key]),
      // A renewal only moves the deadline, which the already scheduled reconcile will notice.
      trigger(resources.leases, (change) => {
        const { namespace, name = "" } = (change.object ?? change.previous).metadata;
        return namespace === "kube-node-lease" && change.kind !== "updated" ? [name] : [];
      }),
      trigger(resources.pods, (change, view) => {
        const node = change.object?.spec?.nodeName ?? "";
        const isRelevantChange =
          change.object !== undefined &&
          isReady(change.object) &&
          (change.previous === undefined || !isReady(change.previous));
        return isRelevantChange && node !== "" && !isNodeReady(view.get(resources.nodes, node)) ? [node] : [];
      }),
    ],
    plan: (view, key, context) => planNode(options, view, key, context),
  };
}
